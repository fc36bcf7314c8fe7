#include "coordinator/rolling/steps/allow_release.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/node/release_rule.h"
#include "coordinator/rolling/rollout/releases.h"

namespace jettyfleet {
namespace {

// The agent refuses a rule that would stop an instance. This fails with the name of a node that was absent when the
// nodes were planned and has an instance now. It returns Done if there is no such node.
StepResult CheckForReturnedNode(const IssuedAction& refused, StepContext* context) {
  if (context->op.absent_nodes.empty() || context->dc == nullptr || context->resource == nullptr) {
    return StepResult::Done();
  }
  const absl::Time deadline = refused.ended_at + kMarkPatience;
  if (context->dc->fresh.cluster < refused.ended_at && context->now < deadline) {
    context->Ask(*context->dc, Reach::Fact::kCluster, kGatePoll, refused.ended_at);
    context->WakeAt(deadline);
    return StepResult::Waiting("the DC to report where instances run").Until(deadline);
  }
  for (const std::string& node : context->op.absent_nodes) {
    if (!HoldsInstance(context->dc->report.cluster(), *context->resource, node)) continue;
    return StepResult::Failed(
        v1::RESULT_CODE_CLUSTER_CHANGED,
        absl::StrCat("Pacemaker started ", context->resource->name(), " on node ", node,
                     " while the release was being prepared for the other nodes (", refused.result.message(), ")",
                     context->op.spec.rollout().is_automatic() ? "" : "; run the command again"));
  }
  return StepResult::Done();
}

StepResult AllowOldAndNewRelease(StepContext* context) {
  // The step is not checked again once the first node has begun, because the nodes' release attributes then change one
  // by one.
  if (!context->op.visits.empty()) return StepResult::Done();
  const std::string purpose = AdmitPurpose(context->op);
  const IssuedAction* const write = context->op.LastAttempt(purpose);
  if (write != nullptr && write->Answered(v1::ActionResult::OUTCOME_REFUSED)) {
    RETURN_UNLESS_DONE(CheckForReturnedNode(*write, context));
  }
  return AddContextToCibWriteFailure(
      "the location rule that restricts which release may run",
      EnsureReleaseRuleUpdated(purpose, /*node=*/"", MarksBeforeFirstNode(*context), context));
}

}  // namespace

const OperationStep kAllowReleaseStep = {
    .name = "allow release",
    .run = AllowOldAndNewRelease,
};

}  // namespace jettyfleet
