#include "coordinator/rolling/steps/await_idle_after_repair.h"

#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/recovery.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/steps/await_idle.h"

namespace jettyfleet {
namespace {

StepResult AwaitIdleAfterRepair(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(TrackRecovery(run, context));
  return StepResult::DoneIf(AwaitsMoreRepairs(context->op, context->view) || IsClusterIdleAgain(run, *context),
                            "the cluster to be idle");
}

}  // namespace

const Step kAwaitIdleAfterRepairStep = {
    .name = "await idle after repair",
    .state = v1::NODE_STEP_CLUSTER_IDLE,
    .run = AwaitIdleAfterRepair,
    .deadline = &kRecoveryDeadline,
};

}  // namespace jettyfleet
