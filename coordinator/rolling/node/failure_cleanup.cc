#include "coordinator/rolling/node/failure_cleanup.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/node/transition_retry.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

// Decides whether a `pcs resource cleanup` has to be sent now. Beyond JudgeGoal's retries, one that was refused during
// a Pacemaker transition is sent again when the cluster is idle, and a stopped operation keeps retrying.
Goal DecideWhetherToSendCleanup(const std::string& purpose, bool is_cleared, StepContext* context) {
  const HostView& dc = *context->dc;
  const Goal goal = dc.report.cluster().idle() == v1::ANSWER_YES
                        ? JudgeGoalAcrossTransitions(context->op, purpose, dc.fresh.cluster, is_cleared)
                        : JudgeGoal(context->op, purpose, dc.fresh.cluster, is_cleared);
  if (goal == Goal::kMet || goal == Goal::kIssue || !context->op.stop.has_value()) return goal;
  const IssuedAction* const last = context->op.LastAttempt(purpose);
  if (last == nullptr || !last->ended || dc.fresh.cluster < last->ended_at) return Goal::kWaiting;
  const absl::Time retry_at = last->ended_at + kUndoBackoff;
  context->WakeAt(retry_at);
  return context->now >= retry_at ? Goal::kIssue : Goal::kWaiting;
}

StepResult ClearFailuresOfPrimitive(const NodeRun& run, const std::string& primitive, bool is_cleared,
                                    StepContext* context) {
  const HostView& dc = *context->dc;
  const std::string purpose = PurposeOn(context->op, run.node, absl::StrCat("cleanup-", primitive));
  switch (DecideWhetherToSendCleanup(purpose, is_cleared, context)) {
    case Goal::kMet:
      return StepResult::Done();
    case Goal::kGaveUp:
      return StepResult::Failed(
          v1::RESULT_CODE_ACTION_FAILED,
          absl::StrCat("the agent on ", dc.host, " did not answer the request to clean up; run 'pcs resource cleanup ",
                       primitive, " node=", run.node, "'"));
    case Goal::kWaiting:
      context->Ask(dc, Reach::Fact::kCluster, kClusterPoll, context->op.ShownSince(purpose));
      return StepResult::Waiting("the failures to be cleared");
    case Goal::kIssue:
      break;
  }
  v1::Action action;
  action.mutable_cleanup_resource()->set_resource(primitive);
  action.mutable_cleanup_resource()->set_node(run.node);
  // A repair cleans up even during a Pacemaker transition, because failing instances may keep the cluster from ever
  // becoming idle.
  action.set_also_in_transition(IncludesRepairs(context->op));
  return context->Send(dc.host, run.node, purpose, action, kCibActionTimeout);
}

std::set<std::string> PrimitivesWithCleanupSent(const NodeRun& run, const Operation& operation) {
  std::set<std::string> primitives;
  for (const IssuedAction& action : operation.actions) {
    if (action.node == run.node && action.action.has_cleanup_resource()) {
      primitives.insert(action.action.cleanup_resource().resource());
    }
  }
  return primitives;
}

}  // namespace

StepResult ClearFailures(const NodeRun& run, const std::vector<const v1::FailureFact*>& failures,
                         StepContext* context) {
  std::set<std::string> failed;
  for (const v1::FailureFact* const failure : failures) failed.insert(PrimitiveOf(failure->resource()));
  std::set<std::string> primitives = PrimitivesWithCleanupSent(run, context->op);
  primitives.insert(failed.begin(), failed.end());
  for (const std::string& primitive : primitives) {
    RETURN_UNLESS_DONE(ClearFailuresOfPrimitive(run, primitive, !failed.contains(primitive), context));
  }
  return StepResult::Done();
}

StepResult ClearFaultFailures(const NodeRun& run, StepContext* context) {
  const Policy& policy = context->op.policy;
  if ((!policy.crashes_instance && !policy.may_fence) || !context->op.Touched(run.node)) return StepResult::Done();
  if (context->resource == nullptr || context->dc == nullptr) return StepResult::Waiting("a DC with quorum");
  // The precheck refuses a node that has failed actions, so the drill's fault has caused all that the node has now.
  const std::vector<const v1::FailureFact*> failures =
      OurFailures(context->op.policy, context->dc->report.cluster(), *context->resource, run.node);
  if (failures.empty() && PrimitivesWithCleanupSent(run, context->op).empty()) {
    // "No failures" is believed only from a DC report that was made after the node's recovery; an older one may not
    // show them yet.
    return StepResult::DoneIf(context->dc->fresh.cluster >= run.Entered(v1::NODE_STEP_CLUSTER_IDLE),
                              "a report from the DC");
  }
  return ClearFailures(run, failures, context);
}

}  // namespace jettyfleet
