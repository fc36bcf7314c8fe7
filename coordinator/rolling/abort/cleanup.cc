#include "coordinator/rolling/abort/cleanup.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/fault/fault_effect.h"
#include "coordinator/rolling/interface/step.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/node/failure_cleanup.h"
#include "coordinator/rolling/node/keep_out.h"
#include "coordinator/rolling/node/other_applications.h"
#include "coordinator/rolling/node/recovery.h"
#include "coordinator/rolling/node/rotation.h"
#include "coordinator/rolling/node/smoke_run.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/kept_out.h"
#include "coordinator/rolling/rollout/late_rollback.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

enum class TaskState {
  kNone,
  // A maintenance task was sent to the node, which has not reported yet whether it has begun.
  kUnknown,
  // A maintenance task is running on the node, which rejoins the cluster by itself when the task ends.
  kRunning,
};

struct CleanupPlan {
  // The cleanup waits until this time at most for the node's instance to serve again.
  absl::Time wait_until;
  TaskState task = TaskState::kNone;
  // If this is set, the cleanup renews the leases on the node's servers instead of returning them to rotation.
  bool stays_out = false;
};

absl::Time CleanupTimeoutStart(const Operation& operation) { return std::max(operation.stop_at, operation.resumed_at); }

TaskState TaskStateOf(const NodeRun& run, absl::Time wait_until, const StepContext& context) {
  const v1::Answer runs = IsUnderTask(context.op, context.view, run.node);
  if (runs == v1::ANSWER_YES) return TaskState::kRunning;
  if (runs == v1::ANSWER_NO) return TaskState::kNone;
  if (context.now < wait_until) return TaskState::kUnknown;
  // If the node is still unreachable at the deadline, its task is assumed to be running, since it may be rebooting.
  return ConnectedNode(context.view, run.node) == nullptr ? TaskState::kRunning : TaskState::kNone;
}

// Returns the applications that have to pass their smoke test before the cleanup returns the node to rotation. There
// are none if the operation has not changed the node, unless a test has begun there.
std::vector<Application> ApplicationsToTest(const NodeRun& run, const StepContext& context) {
  const Operation& operation = context.op;
  if (!IsChanged(operation, run.node) && !run.entered.contains(v1::NODE_STEP_LB_READY)) return {};
  std::vector<Application> applications = ApplicationsOn(operation, context.view, run);
  std::erase_if(applications, [&](const Application& application) {
    return !SeenOf(run, application).instance_went_to.empty() ||
           IsClearedBySmokeTest(operation, context.view.description, run.node, application.resource->name());
  });
  return applications;
}

bool HasFailedSmokeTest(const NodeRun& run, const StepContext& context) {
  return absl::c_any_of(ApplicationsToTest(run, context), [&](const Application& application) {
    return SmokeStateOf(context.op, context.view.description, run.node, application.resource->name()) ==
           SmokeState::kFailed;
  });
}

// Returns true if the node was changed, and has failed its tests or has not passed them in time.
bool IsUnfitForClients(const NodeRun& run, absl::Time wait_until, const StepContext& context) {
  const Operation& operation = context.op;
  const v1::Consequence::HeldNode* const held = FindHeldNode(operation, run.node);
  const bool is_late = context.now >= wait_until;
  if ((held != nullptr && !HasFailedWithClients(held->cause())) || HasFailedSmokeTest(run, context) ||
      (is_late && !ApplicationsToTest(run, context).empty()))
    return true;
  if (!IsChanged(operation, run.node) || !operation.policy.changes_nodes || !HadInstance(operation, run)) return false;
  const bool has_timed_out =
      is_late || (operation.stop->cause() == v1::StopRequested::CAUSE_DEADLINE && !MayRollbackPassLate(operation));
  const bool has_failed =
      context.resource != nullptr && !FailuresSinceChange(operation, context.view, run, *context.resource).empty();
  return has_failed || (has_timed_out && !run.HasReached(v1::NODE_STEP_HTTP_READY) && run.instance_went_to.empty());
}

// Returns true if the node was in quarantine when its turn came, and the operation has stopped before it could cure it.
bool IsStillQuarantined(const NodeRun& run, const StepContext& context) {
  const Operation& operation = context.op;
  return FindQuarantine(context.view, run.node, operation.spec.resource()) != nullptr &&
         !MayHaveChanged(operation, run.node) && !run.entered.contains(v1::NODE_STEP_LB_READY);
}

// Returns true if a rollback found the node without clients, and has stopped before it replaced the failed release.
// A switch that has failed or was not answered may have left that release in place.
bool StillAwaitsRollback(const NodeRun& run, const Operation& operation) {
  const bool had_no_clients = run.entered.contains(v1::NODE_STEP_MAINT) && !run.entered.contains(v1::NODE_STEP_DRAIN);
  return operation.policy.release == Policy::Release::kPrevious && had_no_clients && !IsInPlace(operation, run.node) &&
         !run.entered.contains(v1::NODE_STEP_LB_READY);
}

bool IsLastResort(const NodeRun& run, const StepContext& context) {
  return context.resource != nullptr && IsNeededAsLastResort(context.view, *context.resource, run.node);
}

// A node that has failed with clients is not decided here: the step `withdraw_held_nodes` has kept it out by now,
// unless `min_serving` needs it.
bool IsUnreadyToReturn(const NodeRun& run, absl::Time wait_until, const StepContext& context) {
  const Operation& operation = context.op;
  if (IsKeptOut(operation, run.node) || IsStillQuarantined(run, context)) return true;
  if (StillAwaitsRollback(run, operation)) return !IsLastResort(run, context);
  // Clients that have no other node are better off with this one, unless a rollback is about to stop it anyway.
  return IsUnfitForClients(run, wait_until, context) &&
         (AwaitsRollback(operation, run.node) || !IsLastResort(run, context));
}

CleanupPlan PlanCleanup(const NodeRun& run, const StepContext& context) {
  CleanupPlan plan;
  plan.wait_until = std::max(run.Entered(v1::NODE_STEP_CLUSTER_START), CleanupTimeoutStart(context.op)) +
                    FromProto(context.op.spec.step_deadline());
  plan.task = TaskStateOf(run, plan.wait_until, context);
  plan.wait_until += TimeForSmokeTests(context.op, run.node);
  plan.stays_out = plan.task == TaskState::kRunning || IsUnreadyToReturn(run, plan.wait_until, context);
  return plan;
}

// Runs the smoke tests that are still due. A failure does not end the cleanup: the node then stays out of rotation.
StepResult FinishSmokeTests(const NodeRun& run, StepContext* context) {
  StepResult all = StepResult::Done();
  for (const Application& application : ApplicationsToTest(run, *context)) {
    const StepResult test = RunSmokeTest(run, application, context);
    if (!test.failed()) all.Merge(test);
  }
  return all;
}

// Moves the node on from RESTORE once `undo`, the removal of the operation's evictions and faults, is done. If that
// takes longer than the step deadline, the node's servers are returned to rotation, unless they have to stay out.
StepResult AwaitUndoOrEndServerLeases(const NodeRun& run, const CleanupPlan& plan, const StepResult& undo,
                                      StepContext* context) {
  if (undo.done()) {
    if (!context->op.Touched(run.node)) return StepResult::Done();
    return StepResult::Move({MakeStateTransition(run.node, v1::NODE_STEP_CLUSTER_START)});
  }
  // Removing an eviction from the CIB needs quorum, which may never return, so the servers wait for it only until a
  // deadline.
  const absl::Time deadline = CleanupTimeoutStart(context->op) + FromProto(context->op.spec.step_deadline());
  context->WakeAt(deadline);
  StepResult result = undo;
  if (context->now >= deadline && !plan.stays_out) result.Merge(UndoServerLeases(run, context));
  return result;
}

bool DoesNodeServeAgain(const NodeRun& run, const StepContext& context) {
  const bool is_own_back = run.HasReached(v1::NODE_STEP_CLUSTER_START) &&
                           (run.HasReached(v1::NODE_STEP_HTTP_READY) || !ExpectsInstanceBack(run, context));
  return is_own_back && OtherApplicationsServe(run, context);
}

// Returns Done when the node serves again or is to stay out of rotation, and the failed actions that a drill's fault
// has caused are cleared from Pacemaker's history. It gives up and returns Done at `plan.wait_until`.
StepResult AwaitInstanceAndClearFaultFailures(const NodeRun& run, const CleanupPlan& plan, bool is_undone,
                                              StepContext* context) {
  const Operation& operation = context->op;
  // If the operation stopped because a repaired node did not serve by its deadline, that node is not waited for a
  // second time.
  const bool repair_timed_out = run.health == v1::NODE_HEALTH_SICK && !run.HasReached(v1::NODE_STEP_HTTP_READY) &&
                                operation.stop->cause() == v1::StopRequested::CAUSE_DEADLINE;
  if (plan.task == TaskState::kRunning || repair_timed_out || context->now >= plan.wait_until) {
    return StepResult::Done();
  }
  const bool is_settled = is_undone && (DoesNodeServeAgain(run, *context) || plan.stays_out);
  StepResult result = StepResult::DoneIf(is_settled, "the node to serve again");
  // The failed actions of a node that does not serve are kept, because they explain why. They are cleared all the same
  // if the drill's own fault caused them and they keep Pacemaker from starting the instance.
  if (is_settled || IsInstanceKeptOffNodeByFault(run, *context)) result.Merge(ClearFaultFailures(run, context));
  if (!result.done()) PollRecovery(run, context);
  return result;
}

// A rollback that has only missed a deadline may still pass, so it waits until the load balancers have the node again.
StepResult AwaitRotationAfterLateRollback(const NodeRun& run, const CleanupPlan& plan, StepContext* context) {
  const bool is_due = MayRollbackPassLate(context->op) && run.HasReached(v1::NODE_STEP_HTTP_READY) &&
                      !run.HasReached(v1::NODE_STEP_LB_READY);
  if (!is_due || plan.stays_out || context->now >= plan.wait_until) return StepResult::Done();
  RETURN_UNLESS_DONE(ReturnAllApplicationsToRotation(run, context).Until(plan.wait_until));
  return context->RecordMilestone(run.node, v1::NODE_STEP_LB_READY);
}

}  // namespace

StepResult CleanUpNode(const NodeRun& run, StepContext* context) {
  const Operation& operation = context->op;
  if (run.step < v1::NODE_STEP_RESTORE) {
    if (!operation.Touched()) return StepResult::Done();
    return StepResult::Move({MakeStateTransition(run.node, v1::NODE_STEP_RESTORE, operation.stop->reason())});
  }
  // The operation may have stopped because the DC was lost, so every node is asked which node is the DC now.
  context->AskAllNodes(Reach::Fact::kCluster, kClusterPoll);
  // Whether a node that fails its tests may stay out depends on the other nodes' servers and health.
  if (operation.policy.changes_nodes) {
    context->LookAtServers(kGatePoll);
    context->AskAllNodes(Reach::Fact::kHttp, kGatePoll);
  }
  // No eviction is undone while any node's release files are being replaced, because Jetty must not start on half a
  // release. The wait is bounded: the agent finishes or gives up before the eviction expires.
  for (const std::string& node : operation.NodesUnderWay()) {
    if (operation.ReleaseSwitchOf(node).is_pending) return StepResult::Waiting("a node to finish switching releases");
  }

  const CleanupPlan plan = PlanCleanup(run, *context);
  const StepResult kept_out = plan.stays_out ? KeepOut(run, context) : StepResult::Done();
  StepResult undo = PursueFaultUndo(/*node=*/"", context);
  undo.Merge(PursueCibUndo(/*node=*/"", context));
  if (kept_out.ends_decision()) return kept_out;
  if (undo.ends_decision()) return undo;
  if (run.step < v1::NODE_STEP_CLUSTER_START) return AwaitUndoOrEndServerLeases(run, plan, undo, context);

  RETURN_UNLESS_DONE(RecordRecoveryMilestones(run, context));
  context->WakeAt(plan.wait_until);
  if (plan.task == TaskState::kUnknown) {
    if (const HostView* const host = ConnectedNode(context->view, run.node)) {
      context->Ask(*host, Reach::Fact::kUnits, kClusterPoll);
    }
    PollRecovery(run, context);
    return StepResult::Waiting("the node to report whether its task has started").Until(plan.wait_until);
  }
  RETURN_UNLESS_DONE(AwaitInstanceAndClearFaultFailures(run, plan, undo.done(), context).Until(plan.wait_until));
  if (!plan.stays_out && context->now < plan.wait_until && DoesNodeServeAgain(run, *context)) {
    RETURN_UNLESS_DONE(FinishSmokeTests(run, context));
  }
  RETURN_UNLESS_DONE(plan.stays_out ? kept_out : UndoServerLeases(run, context));
  RETURN_UNLESS_DONE(AwaitRotationAfterLateRollback(run, plan, context));
  return undo;
}

}  // namespace jettyfleet
