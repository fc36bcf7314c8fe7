#include "coordinator/rolling/steps/allow_release.h"

#include <algorithm>
#include <string>

#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/node/release_rule.h"
#include "coordinator/rolling/rollout/releases.h"
#include "coordinator/rolling/steps/plan_nodes.h"

namespace jettyfleet {
namespace {

// A node that keeps coming and going must not keep the operation in its preparation for ever.
constexpr int kMostPlans = 4;

// The agent refuses a rule that would stop an instance. If a node that was absent when the nodes were planned has an
// instance now, this plans them again. It returns Done if there is no such node.
StepResult IncludeReturnedNode(const IssuedAction& refused, StepContext* context) {
  const Operation& operation = context->op;
  if (operation.absent_nodes.empty() || operation.plans >= kMostPlans || context->dc == nullptr ||
      context->resource == nullptr) {
    return StepResult::Done();
  }
  const v1::ClusterFact& fact = context->dc->report.cluster();
  const bool is_fresh = context->dc->fresh.cluster >= refused.ended_at;
  bool is_starting = false;
  for (const std::string& node : operation.absent_nodes) {
    if (is_fresh && StartedOn(fact, *context->resource).contains(node)) return RecordNodePlan(context);
    is_starting = is_starting || HoldsInstance(fact, *context->resource, node);
  }
  const absl::Time deadline =
      std::max(refused.ended_at, operation.resumed_at) + FromProto(operation.spec.gate_deadline());
  if (context->now >= deadline || (is_fresh && !is_starting && fact.idle() == v1::ANSWER_YES))
    return StepResult::Done();
  context->Ask(*context->dc, Reach::Fact::kCluster, kGatePoll, refused.ended_at);
  context->WakeAt(deadline);
  return StepResult::Waiting("the DC to report where instances run").Until(deadline);
}

StepResult AllowOldAndNewRelease(StepContext* context) {
  // The step is not checked again once the first node has begun, because the nodes' release attributes then change one
  // by one.
  if (!context->op.visits.empty()) return StepResult::Done();
  const std::string purpose = AdmitPurpose(context->op);
  const IssuedAction* const write = context->op.LastAttempt(purpose);
  if (write != nullptr && write->Answered(v1::ActionResult::OUTCOME_REFUSED)) {
    RETURN_UNLESS_DONE(IncludeReturnedNode(*write, context));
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
