#include "coordinator/rolling/steps/await_idle_after_repair.h"

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/recovery.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/steps/await_idle.h"

namespace jettyfleet {
namespace {

// Records the milestone REPAIRS_DONE, from which the error budget applies again. It is not recorded while any node that
// may get clients fails its health check, even one that the operation does not cover.
StepResult RecordEndOfRepairs(const NodeRun& run, StepContext* context) {
  if (!context->op.policy.has_error_budget || run.HasReached(v1::NODE_STEP_REPAIRS_DONE)) return StepResult::Done();
  if (context->dc == nullptr || context->resource == nullptr) return StepResult::Done();
  if (!CountPeers(context->view, *context->resource, {}).failing.empty()) return StepResult::Done();
  return context->RecordMilestone(run.node, v1::NODE_STEP_REPAIRS_DONE);
}

// Pacemaker reports a start before the application answers.
StepResult AwaitSpareNode(const NodeRun& run, const StepContext& context) {
  if (run.instance_went_to.empty() || context.resource == nullptr) return StepResult::Done();
  const HostView* const spare = ConnectedNode(context.view, run.instance_went_to);
  const bool serves = spare != nullptr && spare->fresh.http >= run.Reached(v1::NODE_STEP_CLUSTER_START) &&
                      HttpHealthy(*spare, *context.resource) == v1::ANSWER_YES;
  return serves
             ? StepResult::Done()
             : StepResult::Waiting(absl::StrCat("the instance on ", run.instance_went_to, " to pass its health check"));
}

StepResult AwaitIdleAfterRepair(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(TrackRecovery(run, context));
  RETURN_UNLESS_DONE(AwaitSpareNode(run, *context));
  if (AwaitsMoreRepairs(context->op, context->view)) return StepResult::Done();
  if (!IsClusterIdleAgain(run, *context)) return StepResult::Waiting("the cluster to be idle");
  return RecordEndOfRepairs(run, context);
}

}  // namespace

const Step kAwaitIdleAfterRepairStep = {
    .name = "await idle after repair",
    .state = v1::NODE_STEP_CLUSTER_IDLE,
    .run = AwaitIdleAfterRepair,
    .deadline = &kRecoveryDeadline,
};

}  // namespace jettyfleet
