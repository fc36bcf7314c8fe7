#include "coordinator/hold/drain_verification.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/arrivals.h"
#include "coordinator/hold/timing.h"

namespace jettyfleet {
namespace {

// One of these pauses is enough if no request at all has arrived since the servers went into maintenance. The short one
// is for a load balancer that counts its requests itself.
constexpr absl::Duration kShortFirstPause = absl::Milliseconds(300);
constexpr absl::Duration kFirstPause = absl::Seconds(2);
constexpr absl::Duration kLaterPause = absl::Seconds(3);
constexpr absl::Duration kDrainFailsAfter = absl::Seconds(8);
// An agent that has not answered for this long is not waited for.
constexpr absl::Duration kArrivalsTimeout = absl::Seconds(15);

DrainVerdict::State JudgePauses(const std::set<absl::Duration>& ages, absl::Duration watched_for,
                                absl::Duration drained_for, absl::Duration first_pause) {
  const absl::Duration window = std::min({watched_for, drained_for, kDrainFailsAfter});
  const absl::Duration quiet_for = ages.empty() ? watched_for : std::min(*ages.begin(), watched_for);
  if (quiet_for >= std::clamp(window, first_pause, kLaterPause)) return DrainVerdict::kVerified;
  absl::Duration newer;
  for (const absl::Duration age : ages) {
    if (age >= window) break;
    if (age - std::exchange(newer, age) >= kLaterPause) return DrainVerdict::kVerified;
  }
  if (window - newer >= kLaterPause) return DrainVerdict::kVerified;
  return window < kDrainFailsAfter ? DrainVerdict::kUndecided : DrainVerdict::kFailed;
}

std::string ExplainFailedDrain(const LeasedServer& server, const NodeArrivals& arrivals, bool has_new_connections) {
  const std::string what =
      absl::StrCat("the drain of ", server.node, " has failed: ", server.resource->name(), " still gets requests from ",
                   arrivals.busiest_peer.empty() ? "many addresses" : arrivals.busiest_peer);
  if (has_new_connections) {
    return absl::StrCat(
        what, " on new connections, although ", server.Name(),
        " is out of service. Check that the description names every load balancer and backend that sends traffic to "
        "this node. If the requests do not come from a load balancer, list the load balancers' addresses as 'sources'");
  }
  return absl::StrCat(what, " on connections that were open before ", server.Name(),
                      " went out of service. First check that the description names every load balancer. If it does, "
                      "limit how long connections are kept alive, or let a drill or rollout cut them with "
                      "--budget-cut-connections");
}

DrainVerdict VerifyServer(const LeasedServer& server, KeptConnections kept, absl::Time since, const Reach& reach) {
  if (server.fact->change_pending()) return {DrainVerdict::kUndecided};
  const absl::Time recently = reach.now - kArrivalsTimeout;
  const std::optional<NodeArrivals> arrivals =
      ArrivalsAt(reach.view, server.resource->name(), server.node, std::max(since, recently));
  if (!arrivals.has_value()) {
    const bool may_answer = CanSeeArrivals(reach.view, server.node) && since > recently;
    return {may_answer ? DrainVerdict::kUndecided : DrainVerdict::kCannotBeVerified};
  }
  const auto judge = [&](const std::set<absl::Duration>& ages) {
    return JudgePauses(ages, arrivals->watched_for, arrivals->as_of - since,
                       server.kind().ReportsChecksAndTraffic() ? kShortFirstPause : kFirstPause);
  };
  const DrainVerdict::State by_connections = judge(arrivals->connection_ages);
  const DrainVerdict::State state = kept == KeptConnections::kCounted ? judge(arrivals->request_ages) : by_connections;
  if (state != DrainVerdict::kFailed) return {state};
  return {state, ExplainFailedDrain(server, *arrivals, by_connections == DrainVerdict::kFailed)};
}

}  // namespace

DrainVerdict VerifyDrain(const LbDrain& drain, KeptConnections kept, Reach* reach) {
  for (const LeasedServer& server : drain.servers) {
    // Such a load balancer closes its kept connections itself (CloseKeptConnections).
    if (server.fact->passes_connections_on()) kept = KeptConnections::kTolerated;
  }
  const absl::Time since = LastChangeOfServers(drain, reach->book);
  DrainVerdict worst;
  for (const LeasedServer& server : drain.servers) {
    DrainVerdict verdict = VerifyServer(server, kept, since, *reach);
    if (verdict.state > worst.state) worst = std::move(verdict);
  }
  if (worst.state == DrainVerdict::kUndecided) reach->WatchArrivals(drain.node, kLbPoll / 2, since);
  return worst;
}

}  // namespace jettyfleet
