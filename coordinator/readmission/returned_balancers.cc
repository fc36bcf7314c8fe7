#include "coordinator/readmission/returned_balancers.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/lb_action.h"
#include "coordinator/hold/lease_renewal.h"
#include "coordinator/hold/timing.h"
#include "coordinator/readmission/held_servers.h"
#include "coordinator/route/route_steps.h"
#include "coordinator/route/who_is_left.h"

namespace jettyfleet {
namespace {

// A server that is ready later on has been made so on purpose.
constexpr absl::Duration kTimeToCatchUp = absl::Minutes(2);
// Only a load balancer that has been in use this much longer knows better. If it came later, it may have missed the end
// of the drain instead. After a restart of the coordinator, all of them return at about the same time.
constexpr absl::Duration kHeadStart = absl::Seconds(10);
constexpr absl::Duration kShortestLeaseWorthCopying = absl::Seconds(10);

// Returns the lease by which `route drain` keeps the server out, or null.
const v1::LeaseFact* LeaseOfRouteDrain(const ServerRef& server, absl::Time now) {
  const v1::LeaseFact* const lease = server.Lease(kServerLease);
  if (lease == nullptr || !IsRouteChange(lease->operation_id())) return nullptr;
  const bool is_in_force = FromProto(lease->ends_at()) > now + kShortestLeaseWorthCopying;
  return is_in_force && server.IsPutInto(v1::LbServerFact::ADMIN_STATE_MAINT) ? lease : nullptr;
}

void CopyDrain(const ServerRef& server, const v1::LeaseFact& lease, absl::Time returned_at, HoldContext* context) {
  const std::string purpose = absl::StrCat("copy-drain/", server.Name());
  const Request& request = context->RequestFor(purpose);
  const absl::Time since = std::max(returned_at, request.ended_at);
  context->Poll(*server.lb, Reach::Fact::kLbServers, kServerPoll, since);
  if (!server.SeenSince(since) || !server.IsPutInto(v1::LbServerFact::ADMIN_STATE_READY)) return;
  const bool was_copied = request.ended_at >= returned_at && request.attempts.failures == 0;
  if (was_copied || request.attempts.is_pending || !context->IsDue(NextAttemptAt(request.attempts))) return;
  if (!CheckLeft(context->view, server, absl::InfinitePast()).ok()) return;
  const std::string lease_id = ServerLeaseId(lease.operation_id(), context->view, server);
  v1::Action action = SetServerAction({.backend = server.backend,
                                       .server = server.server,
                                       .state = v1::LbServerFact::ADMIN_STATE_MAINT,
                                       .lease_id = lease_id,
                                       .lease = FromProto(lease.ends_at()) - context->now});
  action.set_operation_id(lease.operation_id());
  context->Send({.purpose = purpose,
                 .host = server.host,
                 .subject = lease_id,
                 .action = std::move(action),
                 .why = absl::StrCat(server.host, " has returned while ", server.node, " is drained")},
                kLbActionTimeout);
}

}  // namespace

void DrainOnReturnedBalancers(HoldContext* context) {
  if (context->view.load_balancers.size() < 2) return;
  const std::vector<ServerRef> servers = ServersOf(context->view);
  std::map<std::string, absl::Time> in_use_since;
  for (const ServerRef& server : servers) {
    if (server.fact == nullptr || !server.fact->error().empty()) continue;
    in_use_since[server.Name()] = context->HoldsSince(absl::StrCat("in-use/", server.Name()));
  }
  if (!context->holder.empty()) return;
  for (const ServerRef& drained : servers) {
    const v1::LeaseFact* const lease = LeaseOfRouteDrain(drained, context->now);
    if (lease == nullptr || !in_use_since.contains(drained.Name())) continue;
    for (const ServerRef& server : servers) {
      const auto since = in_use_since.find(server.Name());
      if (server.node != drained.node || since == in_use_since.end()) continue;
      const bool has_just_returned = since->second >= in_use_since.at(drained.Name()) + kHeadStart &&
                                     context->now < since->second + kTimeToCatchUp;
      if (has_just_returned) CopyDrain(server, *lease, since->second, context);
    }
  }
}

}  // namespace jettyfleet
