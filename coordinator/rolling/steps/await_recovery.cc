#include "coordinator/rolling/steps/await_recovery.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/first_start.h"
#include "coordinator/rolling/node/recovery.h"
#include "coordinator/rolling/node/return_wait.h"

namespace jettyfleet {
namespace {

// Returns true if the node has reached `milestone`, or does not have to wait for it.
bool IsMilestoneReachedOrNotExpected(const NodeRun& run, v1::NodeStep milestone, const StepContext& context) {
  if (run.HasReached(milestone)) return true;
  // Pacemaker may notice a start two seconds after the instance answers. The step `await_idle` waits for that.
  if (milestone == v1::NODE_STEP_CLUSTER_START) return run.HasReached(v1::NODE_STEP_HTTP_READY);
  return !ExpectsInstanceBack(run, context);
}

StepResult AwaitRecovery(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(TrackRecovery(run, context));
  if (IsMilestoneReachedOrNotExpected(run, run.step, *context)) return StepResult::Done();
  RETURN_UNLESS_DONE(FollowFirstStart(run, context));
  const std::string log = DescribeStartingLog(run, /*lines=*/1, *context);
  if (log.empty() || !IsStillStarting(run, *context))
    return StepResult::Waiting(WaitsFor(context->op, context->view, run));
  return StepResult::Waiting(
      absl::StrCat(context->op.policy.release == Policy::Release::kNew ? "the new release" : "the application",
                   " to finish starting", log));
}

}  // namespace

const Step kAwaitRecoveryStep = {
    .name = "await recovery",
    .state = v1::NODE_STEP_CLUSTER_START,
    .last_state = v1::NODE_STEP_HTTP_READY,
    .run = AwaitRecovery,
    .deadline = &kRecoveryDeadline,
    .skips_state = IsMilestoneReachedOrNotExpected,
    .advances_alone = true,
};

}  // namespace jettyfleet
