#include "coordinator/rolling/abort/stop_conditions.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/result_codes.h"
#include "common/stop_rules.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/rolling/abort/action_problems.h"
#include "coordinator/rolling/abort/cluster_problems.h"
#include "coordinator/rolling/abort/consequence.h"
#include "coordinator/rolling/alerts/alert_rules.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/model/trouble_elsewhere.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/traffic/budget.h"

namespace jettyfleet {
namespace {

// Returns a failure with `problem` as its reason, or Done if `problem` is empty.
StepResult FailIfProblem(v1::ResultCode code, const std::string& problem) {
  return problem.empty() ? StepResult::Done() : StepResult::Failed(code, problem);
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

// Fails if Pacemaker has recorded a failed action of an application on a node since that node's change.
StepResult CheckChangedNode(const NodeRun& run, const StepContext& context) {
  for (const Application& application : ApplicationsOn(context.op, context.view, run)) {
    const auto failures = FailuresSinceChange(context.op, context.view, run, *application.resource);
    if (failures.empty()) continue;
    const bool has_served =
        run.entered.contains(v1::NODE_STEP_LB_READY) && SeenOf(run, application).HasReached(v1::NODE_STEP_HTTP_READY);
    return StepResult::Failed(has_served ? v1::RESULT_CODE_UNHEALTHY_DURING_BAKE : v1::RESULT_CODE_START_FAILED,
                              DescribeFailure(*failures.front()))
        .WithNode(run.node);
  }
  return StepResult::Done();
}

// A rollout returns the node to its clients and waits for the trouble to end. Any other operation stops.
StepResult PostponeOrFail(const NodeRun& run, const std::string& problem, StepContext* context) {
  if (problem.empty() || run.HasReached(v1::NODE_STEP_POSTPONED)) return StepResult::Done();
  if (MayPostpone(context->op, run)) return context->RecordPostponement(run.node, problem);
  return StepResult::Failed(v1::RESULT_CODE_CLUSTER_CHANGED, problem);
}

// Returns true if peers that fail their health check get a moment to recover. They get none if a load balancer has
// noticed too and the drained node could serve in their place.
bool AreFailingPeersExcused(const NodeRun& run, const StepContext& context) {
  if (context.now >= context.input.traffic.failing_peers_excused_until) return false;
  if (context.resource == nullptr) return true;
  const Peers all = CountPeers(context.view, *context.resource, {});
  return !all.healthy.contains(run.node) || all.broken.empty();
}

StepResult CheckCluster(const NodeRun& run, StepContext* context) {
  const Operation& operation = context->op;
  if (IsNodeUnderRepair(operation, run.node)) {
    return FailIfProblem(v1::RESULT_CODE_CLUSTER_CHANGED, RepairedNodeProblem(context->view, run));
  }
  const ClusterProblems problems = FindClusterProblems(operation, context->view, run);
  RETURN_UNLESS_DONE(FailIfProblem(v1::RESULT_CODE_CLUSTER_CHANGED, problems.fatal));
  // Once the node's instance is being stopped, it is back soonest by going on.
  const bool goes_on = operation.policy.changes_nodes &&
                       absl::c_any_of(operation.UnderWay(),
                                      [&](const NodeRun* member) { return !ActAttempts(operation, *member).empty(); });
  return goes_on ? StepResult::Done() : PostponeOrFail(run, problems.elsewhere, context);
}

}  // namespace

v1::StopRequested MakeOperationStop(const std::string& node, v1::ResultCode code, std::string reason,
                                    const StepContext& context) {
  const TrafficView& traffic = context.input.traffic;
  const SiteDisturbance* const of_start = DisturbanceOfStart(node, context);
  // During a rollback, the release that is being removed may be the site's problem.
  const bool is_inconclusive = (traffic.site_problem.has_value() || of_start != nullptr) &&
                               StopRuleOf(code).may_follow_from_site_problem &&
                               context.op.policy.release != Policy::Release::kPrevious;
  if (is_inconclusive && code != v1::RESULT_CODE_SITE_PROBLEM && context.op.Touched()) {
    absl::StrAppend(&reason, "; the entire site had a problem ",
                    traffic.site_problem.has_value() ? "at the time: " + traffic.site_problem->symptom
                                                     : "while the node started: " + of_start->symptom);
  }
  v1::StopRequested stop = MakeStop(code, std::move(reason));
  stop.set_node(node);
  stop.set_during_site_problem(is_inconclusive);
  for (const v1::RealTrafficReport& report : traffic.real_traffic) {
    if (report.code() == code && !absl::c_linear_search(stop.worse_nodes(), report.node())) {
      stop.add_worse_nodes(report.node());
    }
  }
  *stop.mutable_consequence() = DecideConsequence(stop, context.op, context.view, traffic, context.now);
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
  if (operation.policy.changes_nodes) {
    for (const NodeRun& run : operation.visits) RETURN_UNLESS_DONE(CheckChangedNode(run, context));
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

StepResult CheckNodeStopConditions(const NodeRun& run, StepContext* context) {
  const Operation& operation = context->op;
  // While the node is in GATE, the precheck looks for cluster problems itself and has its own messages.
  if (run.step < v1::NODE_STEP_BASELINE) return StepResult::Done();
  RETURN_UNLESS_DONE(CheckCluster(run, context));
  if (run.step < v1::NODE_STEP_DRAIN) return StepResult::Done();
  RETURN_UNLESS_DONE(FailIfProblem(v1::RESULT_CODE_CLUSTER_CHANGED, ClockProblem(operation)));
  RETURN_UNLESS_DONE(FailIfProblem(v1::RESULT_CODE_ACTION_FAILED, FailedActionProblem(operation, run)));
  // `min_serving` is not enforced for a node that is being repaired or gets a missed release, because it was not
  // counted as serving. A node cannot be returned while its patch night's task runs.
  const bool can_give_way = !IsNodeUnderRepair(operation, run.node) && operation.policy.affects_clients &&
                            run.step <= v1::NODE_STEP_LEAVE &&
                            !(operation.policy.changes_nodes && TaskBegan(operation, run.node));
  if (!can_give_way || AreFailingPeersExcused(run, *context)) return StepResult::Done();
  return PostponeOrFail(run, CapacityProblem(operation, context->view, run), context);
}

}  // namespace jettyfleet
