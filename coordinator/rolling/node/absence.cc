#include "coordinator/rolling/node/absence.h"

#include <algorithm>
#include <vector>

#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {
namespace {

bool EndsInSilence(const v1::Action& action) {
  return action.evict_node().ends_in_silence() || action.standby_node().ends_in_silence() ||
         action.set_lb_server().ends_in_silence();
}

absl::Time HeardAgainAt(const Operation& operation, const Lease& lease, const ClusterView& view) {
  const auto& hosts = lease.in_cib() ? view.nodes : view.load_balancers;
  const auto host = hosts.find(lease.acts.back()->host);
  return host == hosts.end() ? operation.resumed_at : std::max(operation.resumed_at, host->second.connected_at);
}

}  // namespace

bool EndedInSilence(const Operation& operation, const Lease& lease, const ClusterView& view) {
  const IssuedAction& last = *lease.acts.back();
  if (!EndsInSilence(last.action) || !last.Answered(v1::ActionResult::OUTCOME_DONE)) return false;
  const absl::Time since = HeardAgainAt(operation, lease, view);
  if (last.of_past_visit || last.issued_at >= since) return false;
  // What is undone since is what else the visit held.
  if (lease.LastUndo() != nullptr && lease.LastUndo()->issued_at < since) return false;
  const HostView* const host = lease.in_cib() ? DcView(view) : ConnectedLoadBalancer(view, lease.host);
  if (host == nullptr) return false;
  if (!lease.in_cib()) return host->fresh.lb_servers >= since && !HoldsLease(*host, lease.id);
  return host->fresh.cib >= since && host->report.cib().error().empty() && FindCibEntry(*host, lease.id) == nullptr;
}

bool RanOutUnwatched(const Operation& operation, const Lease& lease, const ClusterView& view) {
  const IssuedAction& last = *lease.acts.back();
  // A fault that is over has shown what it was to show; what was taken out gently begins anew.
  if (operation.policy.injects_fault || lease.never_in_force || last.of_past_visit) return false;
  // A slow stop ends with it, whoever looks.
  if (lease.on_node()) return false;
  if (EndedInSilence(operation, lease, view)) return true;
  if (last.issued_at >= operation.resumed_at) return false;
  const absl::Duration needed =
      std::min(FromProto(operation.spec.step_deadline()), FromProto(operation.spec.lease()) / 2);
  return lease.earliest_end - kLeaseEndMargin < operation.resumed_at + needed;
}

bool HasLostHold(const Operation& operation, const NodeVisit& visit, const ClusterView& view) {
  const std::vector<Lease> leases = LeasesOf(operation);
  return std::any_of(leases.begin(), leases.end(), [&](const Lease& lease) {
    return lease.node == visit.node && RanOutUnwatched(operation, lease, view);
  });
}

bool IsHoldOver(const Operation& operation, const NodeVisit& visit, const ClusterView& view) {
  if (visit.HasReached(v1::NODE_STEP_POSTPONED)) return visit.step <= v1::NODE_STEP_LEAVE;
  const bool is_held = visit.step >= v1::NODE_STEP_DRAIN && visit.step <= v1::NODE_STEP_LEAVE;
  return is_held && !TaskBegan(operation, visit.node) && HasLostHold(operation, visit, view);
}

absl::Time HeardAgainAt(const Operation& operation, const NodeVisit& visit, const ClusterView& view) {
  absl::Time at = std::max(operation.resumed_at, visit.Reached(v1::NODE_STEP_POSTPONED));
  for (const Lease& lease : LeasesOf(operation)) {
    if (lease.node == visit.node && EndedInSilence(operation, lease, view)) {
      at = std::max(at, HeardAgainAt(operation, lease, view));
    }
  }
  return at;
}

}  // namespace jettyfleet
