#include "coordinator/rolling/steps/inject_fault.h"

#include <algorithm>
#include <string>

#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/fault/fault_effect.h"
#include "coordinator/rolling/fault/fault_means.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/gate_check.h"
#include "coordinator/rolling/node/transition_retry.h"

namespace jettyfleet {
namespace {

StepResult SendFault(const NodeRun& run, StepContext* context) {
  const Operation& operation = context->op;
  RETURN_UNLESS_DONE(CheckFaultCapabilities(run, context));
  absl::Time since = operation.Since(run, v1::NODE_STEP_ACT);
  if (const IssuedAction* const last = operation.LastAttempt(ActPurpose(operation, run))) {
    since = std::max(since, last->ended_at);
  }
  // The full safety checks of the precheck are repeated, because the node was not drained and still serves.
  RETURN_UNLESS_DONE(AwaitOpenGate(run, GateScope::kBeforeVisit, since, context));
  const HostView* const agent = ChooseFaultAgent(run, *context);
  if (context->resource == nullptr || context->dc == nullptr || agent == nullptr) {
    return StepResult::Waiting("an agent that can inject the fault");
  }
  if (context->dc->host == run.node && !run.HasReached(v1::NODE_STEP_IS_DC)) {
    return context->RecordMilestone(run.node, v1::NODE_STEP_IS_DC);
  }
  const v1::Action fault = FaultFor(run, *context->resource, operation);
  return context->Send(agent->host, run.node, ActPurpose(operation, run), fault,
                       fault.has_fence_node() ? kFenceActionTimeout : kFaultActionTimeout);
}

StepResult InjectFault(const NodeRun& run, StepContext* context) {
  const std::string purpose = ActPurpose(context->op, run);
  const HostView* const host = ConnectedNode(context->view, run.node);
  const bool is_spent = WasUnrepeatableFaultAttempted(run, *context);
  // A retry normally waits for a new report from the node. There is no such wait if the node is disconnected, or if the
  // fault must not be retried.
  const absl::Time observed_at = host == nullptr || is_spent ? context->now : host->fresh.units;
  const Goal goal =
      JudgeGoalAcrossTransitions(context->op, purpose, observed_at, is_spent || IsFaultInjected(run, *context));
  if (goal == Goal::kMet) return StepResult::Done();
  if (goal == Goal::kGaveUp) return NoAnswer(context->op, purpose);
  if (host == nullptr) return StepResult::Waiting("the node's agent to connect");
  if (goal == Goal::kIssue) return SendFault(run, context);
  context->Ask(*host, Reach::Fact::kUnits, kUnitPoll, context->op.ShownSince(purpose));
  return StepResult::Waiting("the fault to be confirmed");
}

}  // namespace

const Step kInjectFaultStep = {
    .name = "inject fault",
    .state = v1::NODE_STEP_ACT,
    .run = InjectFault,
    .deadline = &kLeaveDeadline,
    .advances_alone = true,
};

}  // namespace jettyfleet
