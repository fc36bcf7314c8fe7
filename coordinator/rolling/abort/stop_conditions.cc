#include "coordinator/rolling/abort/stop_conditions.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/result_codes.h"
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

// Returns true if a failure of the entire site, such as that of a database, can lead to a stop with this code.
bool MayFollowFromSiteProblem(v1::ResultCode code) {
  switch (CauseOf(code)) {
    case v1::StopRequested::CAUSE_GATE:
    case v1::StopRequested::CAUSE_CLUSTER:
    case v1::StopRequested::CAUSE_AUDIT:
    case v1::StopRequested::CAUSE_SMOKE_TEST:
    case v1::StopRequested::CAUSE_ACTION_FAILED:
      return code != v1::RESULT_CODE_UNHEALTHY_DURING_BAKE;
    default:
      return code == v1::RESULT_CODE_DEADLINE_MISSED;
  }
}

// Returns a disturbance during the start of a node that has not been returned to its clients since, or null.
const SiteDisturbance* DisturbanceOfStart(const std::string& node, const StepContext& context) {
  for (const NodeRun* const run : context.op.UnderWay()) {
    const bool has_started = run->entered.contains(v1::NODE_STEP_RESTORE);
    if (run->node != node || !has_started || run->HasReached(v1::NODE_STEP_LB_READY)) continue;
    const absl::Time began = run->Entered(v1::NODE_STEP_RESTORE);
    const absl::Time ended =
        run->HasReached(v1::NODE_STEP_HTTP_READY) ? run->Reached(v1::NODE_STEP_HTTP_READY) : context.now;
    for (const SiteDisturbance& disturbance : context.input.traffic.site_disturbances) {
      if (disturbance.since <= ended && disturbance.until >= began) return &disturbance;
    }
  }
  return nullptr;
}

}  // namespace

v1::StopRequested MakeOperationStop(const std::string& node, v1::ResultCode code, std::string reason,
                                    const StepContext& context) {
  const TrafficView& traffic = context.input.traffic;
  const SiteDisturbance* const of_start = DisturbanceOfStart(node, context);
  const bool is_inconclusive =
      (traffic.site_problem.has_value() || of_start != nullptr) && MayFollowFromSiteProblem(code);
  if (is_inconclusive && code != v1::RESULT_CODE_SITE_PROBLEM && context.op.Touched()) {
    absl::StrAppend(&reason, "; the entire site had a problem ",
                    traffic.site_problem.has_value() ? "at the time: " + traffic.site_problem->symptom
                                                     : "while the node started: " + of_start->symptom);
  }
  v1::StopRequested stop = MakeStop(code, std::move(reason));
  stop.set_node(node);
  stop.set_during_site_problem(is_inconclusive);
  for (const v1::RealTrafficReport& report : traffic.real_traffic) {
    if (report.code() == code) stop.add_worse_nodes(report.node());
  }
  return stop;
}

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
  if (const v1::RealTrafficReport* const worse = FindWorseNode(operation, context.input.traffic)) {
    return StepResult::Failed(worse->code(),
                              absl::StrCat(worse->resource(), worse->resource().empty() ? "" : ": ", worse->reason()));
  }
  return FailIfProblem(v1::RESULT_CODE_BUDGET_EXCEEDED,
                       OverspentBudget(operation, context.view.description, context.input.traffic).value_or(""));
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
  if (!takes_capacity || context.now < context.input.traffic.failing_peers_excused_until) return StepResult::Done();
  return FailIfProblem(v1::RESULT_CODE_CLUSTER_CHANGED, CapacityProblem(operation, context.view, run));
}

}  // namespace jettyfleet
