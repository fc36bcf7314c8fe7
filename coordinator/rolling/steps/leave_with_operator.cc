#include "coordinator/rolling/steps/leave_with_operator.h"

#include "coordinator/hold/leases.h"

namespace jettyfleet {
namespace {

StepResult EndLeasesOfHandedOverNode(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(PursueCibUndo(run.node, context));
  return PursueAddressUndo(run.node, context);
}

}  // namespace

const Step kLeaveWithOperatorStep = {
    .name = "leave with operator",
    .state = v1::NODE_STEP_RESTORE,
    .run = EndLeasesOfHandedOverNode,
};

}  // namespace jettyfleet
