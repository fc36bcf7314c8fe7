#include "coordinator/rolling/steps/allow_release.h"

#include "coordinator/rolling/node/release_rule.h"
#include "coordinator/rolling/rollout/releases.h"

namespace jettyfleet {
namespace {

StepResult AllowOldAndNewRelease(StepContext* context) {
  // The step is not checked again once the first node has begun, because the nodes' release attributes then change one
  // by one.
  if (!context->op.visits.empty()) return StepResult::Done();
  return AddContextToCibWriteFailure(
      "the location rule that restricts which release may run",
      EnsureReleaseRuleUpdated(AdmitPurpose(context->op), /*node=*/"", MarksBeforeFirstNode(*context), context));
}

}  // namespace

const OperationStep kAllowReleaseStep = {
    .name = "allow release",
    .run = AllowOldAndNewRelease,
};

}  // namespace jettyfleet
