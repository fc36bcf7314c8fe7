#include "coordinator/rolling/decide.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/hold/lock.h"
#include "coordinator/rolling/alerts/alert_steps.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/procedure/invariants.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/procedure/step_runner.h"
#include "coordinator/rolling/steps/begin_next_nodes.h"
#include "coordinator/rolling/steps/collect_answers.h"
#include "coordinator/rolling/steps/record_unit_failures.h"
#include "coordinator/rolling/steps/withdraw_held_nodes.h"
#include "coordinator/rolling/traffic_control.h"

namespace jettyfleet {
namespace {

StepResult ApplyPauseRequest(StepContext* context) {
  const std::optional<OperationInput::PauseRequest>& request = context->input.pause_request;
  const bool is_paused = !context->op.paused_by.empty();
  if (!request.has_value() || request->pause == is_paused) return StepResult::Done();
  // A request that is older than the latest pause is stale. An old "continue" must not end a later pause, such as the
  // one after the canaries.
  if (request->at < context->op.paused_at) return StepResult::Done();
  return request->pause ? context->RecordPause(request->by) : context->RecordEndOfPause(request->by);
}

constexpr OperationStep kApplyPauseRequestStep = {.name = "pause", .run = ApplyPauseRequest};

// Runs the operation's final `steps` and then ends it. The cluster's lock is renewed until they are done, so that no
// other operation begins meanwhile.
void RunFinalStepsAndEndOperation(const std::vector<const OperationStep*>& steps, StepRunner* runner,
                                  StepContext* context) {
  if (runner->Run(steps) && runner->Run(kAwaitUnitLogsStep)) return runner->EndOperation();
  if (!runner->decision_is_over()) KeepLockToTheEnd(context);
}

void AdvanceOperation(const Procedure& procedure, StepRunner* runner, StepContext* context) {
  const bool may_go_on = runner->Run(procedure.after_each_node) && runner->Run(kAwaitFinalAlertsStep);
  if (runner->decision_is_over()) return;
  if (may_go_on && context->op.AllVisited()) return RunFinalStepsAndEndOperation(procedure.completion, runner, context);
  // The cluster's lock is also held during a bake time or a pause, so that no other operation runs between two nodes.
  if (!runner->AcquireOrRenewLock() || !may_go_on || !runner->Run(procedure.preparation)) return;
  if (context->op.Current() != nullptr) return runner->AdvanceNodes();
  runner->Run(kBeginNextNodesStep);
}

void CleanUpStoppedOperation(const Procedure& procedure, StepRunner* runner, StepContext* context) {
  // The cleanup does not wait for the load balancers to answer the withdrawal, but the end of the operation does.
  const bool are_withdrawn = runner->Run(kWithdrawHeldNodesStep);
  if (runner->decision_is_over()) return;
  if (context->op.Current() != nullptr) {
    runner->CleanUpNodes();
  } else if (are_withdrawn) {
    return RunFinalStepsAndEndOperation(procedure.after_stop, runner, context);
  }
  if (!runner->decision_is_over()) KeepLockToTheEnd(context);
}

void RunChecksAndCurrentSteps(const Procedure& procedure, StepContext* context) {
  StepRunner runner(procedure, context);
  if (!runner.Run(kCollectAnswersStep)) return;
  const bool is_stopped = context->op.stop.has_value();
  if (!is_stopped && (!runner.EnforceStopConditions() || !runner.Run(kApplyPauseRequestStep))) return;
  if (!runner.Run(kRecordUnitFailuresStep) || (!is_stopped && !runner.Run(kRecordAlertsStep))) return;
  ControlTrafficProbe(context);
  PollClientErrors(context);
  if (is_stopped) {
    CleanUpStoppedOperation(procedure, &runner, context);
  } else {
    AdvanceOperation(procedure, &runner, context);
  }
  context->WakeAt(context->now + kLongestSleep);
}

}  // namespace

Decision Decide(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  return DecideWithProcedure(ProcedureOf(KindOf(operation.spec)), operation, view, input, now);
}

Decision DecideWithProcedure(const Procedure& procedure, const Operation& operation, const ClusterView& view,
                             const OperationInput& input, absl::Time now) {
  if (operation.id.empty() || operation.end.has_value()) return {};
  StepContext context(operation, view, input, now);
  RunChecksAndCurrentSteps(procedure, &context);
  Decision decision = context.Take();
  for (std::string& broken : BrokenInvariants(operation, decision)) {
    decision.broken_invariants.push_back(std::move(broken));
  }
  return decision;
}

}  // namespace jettyfleet
