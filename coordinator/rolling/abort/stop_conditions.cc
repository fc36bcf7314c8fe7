#include "coordinator/rolling/abort/stop_conditions.h"

#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/rolling/abort/action_problems.h"
#include "coordinator/rolling/abort/cluster_problems.h"
#include "coordinator/rolling/alerts/alert_rules.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/traffic/budget.h"

namespace jettyfleet {
namespace {

// Returns a failure with `problem` as its reason, or Done if `problem` is empty.
StepResult FailIfProblem(v1::ResultCode code, const std::string& problem) {
  return problem.empty() ? StepResult::Done() : StepResult::Failed(code, problem);
}

}  // namespace

StepResult CheckOperationStopConditions(const StepContext& context) {
  const Operation& operation = context.op;
  if (!context.input.aborted_by.empty()) {
    return StepResult::Failed(v1::RESULT_CODE_ABORTED_BY_OPERATOR,
                              absl::StrCat("aborted by ", context.input.aborted_by));
  }
  // The CIB and the resource are checked before the error budget, so that the operator is told the cause of failed
  // requests rather than their count.
  RETURN_UNLESS_DONE(FailIfProblem(v1::RESULT_CODE_CLUSTER_CHANGED, CibLeaseProblem(operation, context.view)));
  const bool is_past_gate =
      absl::c_any_of(operation.UnderWay(), [](const NodeRun* run) { return run->step >= v1::NODE_STEP_BASELINE; });
  if (is_past_gate) {
    RETURN_UNLESS_DONE(
        FailIfProblem(v1::RESULT_CODE_CLUSTER_CHANGED, DisabledProblem(context.view, operation.spec.resource())));
  }
  RETURN_UNLESS_DONE(
      FailIfProblem(v1::RESULT_CODE_ALERT_FIRED, NewAlertProblem(operation, context.view, context.input.stop_on)));
  // Requests that fail before the first gate count once it has opened, since the gate can often name their cause.
  if (operation.IsBeforeFirstBaseline() && !operation.Touched()) return StepResult::Done();
  return FailIfProblem(v1::RESULT_CODE_BUDGET_EXCEEDED, OverspentBudget(operation, context.input.traffic).value_or(""));
}

StepResult CheckNodeStopConditions(const NodeRun& run, const StepContext& context) {
  const Operation& operation = context.op;
  // While the node is in GATE, the precheck looks for cluster problems itself and has its own messages.
  if (run.step < v1::NODE_STEP_BASELINE) return StepResult::Done();
  const bool is_repair = IsNodeUnderRepair(operation, run.node);
  RETURN_UNLESS_DONE(
      FailIfProblem(v1::RESULT_CODE_CLUSTER_CHANGED, is_repair ? RepairedNodeProblem(operation, context.view, run)
                                                               : ClusterProblem(operation, context.view, run)));
  if (run.step < v1::NODE_STEP_DRAIN) return StepResult::Done();
  RETURN_UNLESS_DONE(FailIfProblem(v1::RESULT_CODE_CLUSTER_CHANGED, ClockProblem(operation)));
  RETURN_UNLESS_DONE(FailIfProblem(v1::RESULT_CODE_ACTION_FAILED, FailedActionProblem(operation, run)));
  // `min_serving` is not enforced for a node that is being repaired or gets a missed release, because it was not
  // counted as serving.
  const bool takes_capacity = !is_repair && operation.policy.affects_clients && run.step <= v1::NODE_STEP_LEAVE;
  if (!takes_capacity) return StepResult::Done();
  return FailIfProblem(v1::RESULT_CODE_CLUSTER_CHANGED, CapacityProblem(operation, context.view, run));
}

}  // namespace jettyfleet
