#include "coordinator/rolling/steps/await_held_back.h"

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/rollout/catch_up.h"
#include "coordinator/rolling/rollout/releases.h"

namespace jettyfleet {
namespace {

bool IsStoppedAndBlockedByReleaseRule(const NodeRun& run, absl::Time since, const StepContext& context) {
  const HostView* const host = ConnectedNode(context.view, run.node);
  if (context.resource == nullptr || context.dc == nullptr || host == nullptr || host->fresh.units < since)
    return false;
  const v1::ClusterFact& fact = context.dc->report.cluster();
  const v1::ClusterNodeFact* const member = FindMember(fact.nodes(), run.node);
  return member != nullptr && IsWhole(*member) && IsInstanceStopped(host, fact, *context.resource, run.node) &&
         IsHeldBack(context.op, context.view, run.node, since);
}

StepResult AwaitInstanceBlockedByReleaseRule(const NodeRun& run, StepContext* context) {
  const v1::DrillSpec& spec = context->op.spec;
  const absl::Time since = context->op.Since(run, v1::NODE_STEP_GATE);
  context->AskAllNodes(Reach::Fact::kCluster, kGatePoll, since);
  if (context->dc != nullptr) context->Ask(*context->dc, Reach::Fact::kCib, kGatePoll, since);
  if (const HostView* const host = ConnectedNode(context->view, run.node)) {
    context->Ask(*host, Reach::Fact::kUnits, kGatePoll, since);
  }
  if (IsStoppedAndBlockedByReleaseRule(run, since, *context))
    return StepResult::Done("the instance is stopped, and a location rule keeps it from starting");
  const absl::Time deadline = since + FromProto(spec.gate_deadline());
  context->WakeAt(deadline);
  if (context->now < deadline) {
    return StepResult::Waiting("the node's instance to be stopped and blocked by a location rule").Until(deadline);
  }
  return StepResult::Failed(
      v1::RESULT_CODE_NODE_UNAVAILABLE,
      absl::StrCat("node ", run.node,
                   " must be a cluster member, with its instance stopped and blocked by location rule ",
                   MarkOf(context->view.description, spec.resource(), spec.rollout().target())));
}

}  // namespace

const Step kAwaitHeldBackStep = {
    .name = "await held back",
    .state = v1::NODE_STEP_GATE,
    .run = AwaitInstanceBlockedByReleaseRule,
};

}  // namespace jettyfleet
