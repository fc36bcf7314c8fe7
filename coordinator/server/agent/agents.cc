#include "coordinator/server/agent/agents.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/limits/time_limits.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kPoll = absl::Milliseconds(20);

}  // namespace

bool Agents::Look(const ClusterView& view, const std::string& host, const std::string& id, const std::string& name,
                  v1::Action action, absl::Duration patience, Answered done) {
  action.set_id(absl::StrCat(id, "/", name));
  action.set_operation_id(id);
  action.set_epoch(view.epoch);
  *action.mutable_timeout() = ToProto(patience - absl::Seconds(1));
  return Ask(view.cluster, host, action, patience, std::move(done));
}

bool Agents::ObserveNodes(const ClusterView& view, absl::Time since) {
  bool waiting = false;
  for (const auto& [node, host] : view.nodes) {
    const Freshness& fresh = host.fresh;
    if (!host.connected || std::min({fresh.cluster, fresh.cib, fresh.units, fresh.http}) >= since) continue;
    waiting = true;
    v1::Observe observe;
    observe.set_cluster(true);
    observe.set_cib(true);
    observe.set_units(true);
    observe.set_http(true);
    Observe(view.cluster, node, observe);
  }
  return waiting;
}

bool Agents::ObserveBalancer(const std::string& cluster, const std::string& name, const HostView& host,
                             absl::Time since) {
  if (!host.connected || host.fresh.lb_servers >= since) return false;
  v1::Observe observe;
  observe.set_lb_servers(true);
  Observe(cluster, name, observe);
  return true;
}

bool Agents::ObserveArrivals(const ClusterView& view, absl::Time since) {
  bool waiting = false;
  for (const auto& [node, host] : view.nodes) {
    if (!host.connected || !host.reports_arrivals || host.fresh.arrivals >= since) continue;
    waiting = true;
    v1::Observe observe;
    observe.set_arrivals(true);
    Observe(view.cluster, node, observe);
  }
  return waiting;
}

void FreshLook::Wait(const std::string& cluster, absl::Time since, Done done) {
  // The clock may have been set back meanwhile.
  since = std::min(since, clock_.WallNow());
  bool waiting = agents_.ObserveNodes(*registry_.Find(cluster), since);
  for (const std::string& balancer : registry_.BalancersOf(cluster)) {
    const HostView* const host = registry_.FindBalancer(cluster, balancer);
    if (host != nullptr) waiting |= agents_.ObserveBalancer(cluster, balancer, *host, since);
  }
  const absl::Time deadline = since + InteractiveObservation(registry_.Find(cluster)->description);
  if (!waiting || clock_.WallNow() >= deadline) return done(since);
  core_.PostAfter(kPoll, [this, cluster, since, done = std::move(done)] { Wait(cluster, since, done); });
}

}  // namespace jettyfleet
