#include "coordinator/rolling/procedure/node_deadline.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/node/absence.h"

namespace jettyfleet {
namespace {

struct LeaseExpiry {
  absl::Time at = absl::InfiniteFuture();
  std::string lease_id;
};

// Returns true if the lease has to stay in force in the node's current state.
bool IsLeaseStillNeeded(const Lease& lease, const NodeRun& run, const StepContext& context) {
  if (lease.node != run.node || lease.never_in_force || lease.acts.back()->of_past_visit) return false;
  // Once the instance may start again, the eviction is over and only the leases at the load balancers are needed.
  if (!lease.at_balancer() && run.step > v1::NODE_STEP_LEAVE) return false;
  // A server's lease keeps clients away until the step `undrain` ends it.
  if (run.step == v1::NODE_STEP_LB_READY && !lease.undos.empty()) return false;
  // A slow-stop drill's freeze of the unit is meant to expire, because the unit can finish stopping only then.
  if (lease.on_node() && context.op.policy.slows_stop) return false;
  return !RanOutUnwatched(context.op, lease, context.view);
}

LeaseExpiry FirstLeaseExpiry(const NodeRun& run, const StepContext& context) {
  LeaseExpiry first;
  if (run.step > v1::NODE_STEP_LB_READY) return first;
  for (const Lease& lease : LeasesOf(context.op)) {
    const absl::Time at = lease.earliest_end - kLeaseEndMargin;
    if (at < first.at && IsLeaseStillNeeded(lease, run, context)) first = {at, lease.id};
  }
  return first;
}

}  // namespace

absl::Time NodeDeadlineAt(const NodeRun& run, const StepDeadline* deadline, const StepContext& context) {
  const absl::Time step_end = deadline == nullptr ? absl::InfiniteFuture() : deadline->at(run, context);
  return deadline != nullptr && deadline->outlasts_leases ? step_end
                                                          : std::min(step_end, FirstLeaseExpiry(run, context).at);
}

StepResult CheckNodeDeadline(const NodeRun& run, const StepDeadline* deadline, StepContext* context) {
  const absl::Time end = NodeDeadlineAt(run, deadline, *context);
  context->WakeAt(end);
  if (context->now < end) return StepResult::Done();
  const bool is_step_overdue = deadline != nullptr && deadline->at(run, *context) == end;
  const std::string why =
      is_step_overdue ? deadline->explain(run, *context)
                      : absl::StrCat("lease ", FirstLeaseExpiry(run, *context).lease_id, " was about to expire");
  return StepResult::Failed(v1::RESULT_CODE_DEADLINE_MISSED, absl::StrCat("node ", run.node, ": ", why));
}

}  // namespace jettyfleet
