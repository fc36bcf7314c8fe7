#include "coordinator/rolling/steps/run_task.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/lease_renewal.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/node/absence.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/lb_servers.h"
#include "coordinator/rolling/steps/standby.h"

namespace jettyfleet {
namespace {

v1::Action TaskAction(const NodeRun& run, const StepContext& context) {
  const Operation& operation = context.op;
  v1::Action action;
  v1::MaintainNode* const maintain = action.mutable_maintain_node();
  *maintain->mutable_task() = operation.spec.rollout().task();
  for (const Application& application : ApplicationsOn(operation, context.view, run)) {
    maintain->add_units(application.resource->unit());
  }
  maintain->set_cluster(operation.cluster);
  maintain->set_who(operation.spec.who());
  maintain->set_why(operation.spec.why());
  return action;
}

// Sends the maintenance task to the node. It never returns Done; RunTask stops calling it once the node reports the
// task.
StepResult StartTask(const NodeRun& run, StepContext* context) {
  const HostView* const host = ConnectedNode(context->view, run.node);
  if (host == nullptr) return StepResult::Waiting("the node's agent to connect");
  context->Ask(*host, Reach::Fact::kUnits, kGatePoll, context->op.resumed_at);
  const std::string purpose = PurposeOn(context->op, run.node, "task");
  const Goal goal = JudgeGoal(context->op, purpose, host->fresh.units, /*seen=*/false);
  if (goal == Goal::kGaveUp) return NoAnswer(context->op, purpose, "answer the request to start the task");
  if (goal != Goal::kIssue) return StepResult::Waiting("the node to report the status of its task");
  // The task is not sent if the node's standby or drain expired while the coordinator was away, because it may serve
  // again.
  if (HasLostHold(context->op, run, context->view)) return StepResult::LeaseLost();
  return context->Send(run.node, run.node, purpose, TaskAction(run, *context), kCibActionTimeout);
}

// Returns when the node's standby has to be renewed.
absl::Time NextStandbyRenewalAt(const NodeRun& run, const std::string& purpose, const Operation& operation) {
  const absl::Duration lease = FromProto(operation.spec.lease());
  absl::Time armed_at = run.Entered(v1::NODE_STEP_ACT);
  for (const IssuedAction* const renewal : operation.Attempts(purpose)) {
    if (renewal->Answered(v1::ActionResult::OUTCOME_DONE)) armed_at = renewal->issued_at;
  }
  return NextRenewalAt({.ends_at = armed_at + lease}, {.time_left = lease / 2}, RecentAttemptsAt(operation, purpose));
}

// Returns the ids of the leases that agents ended after losing the coordinator. They must not be renewed while the
// node may serve again.
std::set<std::string> LeasesEndedByAgents(const StepContext& context) {
  std::set<std::string> ids;
  for (const Lease& lease : LeasesOf(context.op)) {
    if (EndedInSilence(context.op, lease, context.view)) ids.insert(lease.id);
  }
  return ids;
}

// Returns true if the task is over, and the server's lease is gone and has not been requested again since.
bool WasLeaseLostDuringTask(const NodeRun& run, const LeasedServer& server, const IssuedAction* last_renewal) {
  if (!run.HasReached(v1::NODE_STEP_TASK_OVER) || HoldsLease(*server.lb, server.lease_id)) return false;
  return last_renewal == nullptr || last_renewal->issued_at < run.Reached(v1::NODE_STEP_TASK_OVER);
}

StepResult RenewLeasesOfServers(const NodeRun& run, const std::set<std::string>& except, StepContext* context) {
  StepResult all = StepResult::Done();
  const LbDrain drain = BuildLbDrain(context->op, context->view, run);
  for (const LeasedServer& server : drain.servers) {
    if (server.lb == nullptr || except.contains(server.lease_id)) continue;
    const std::string purpose = ServerPurpose(drain, "renew", server);
    const LeaseNeed need = {.time_left = drain.lease / 2,
                            .is_lost = WasLeaseLostDuringTask(run, server, context->op.LastAttempt(purpose))};
    all.Merge(RenewServerLease(drain, server, purpose, v1::ActionIssued::ROLE_RENEWAL, need, context));
  }
  return all;
}

// Returns the ids of the leases on those of the node's servers whose unit is not known to be stopped.
std::set<std::string> LeasesOfServersThatMayRun(const NodeRun& run, const StepContext& context) {
  const HostView* const host = ConnectedNode(context.view, run.node);
  const LbDrain drain = BuildLbDrain(context.op, context.view, run);
  std::set<std::string> ids;
  for (const LeasedServer& server : drain.servers) {
    if (host == nullptr || UnitActive(*host, *server.resource) != v1::ANSWER_NO) ids.insert(server.lease_id);
  }
  return ids;
}

// Renews the node's standby and the leases on its servers while the task runs. If they expired, the load balancer would
// consider the stopped node up until its next check, and Pacemaker would start the instance too early.
StepResult RenewTaskLeases(const NodeRun& run, StepContext* context) {
  const Operation& operation = context->op;
  const std::set<std::string> ended = LeasesEndedByAgents(*context);
  StepResult all = StepResult::Waiting("the task to end");
  all.Merge(RenewLeasesOfServers(run, ended, context));
  if (context->dc == nullptr || ended.contains(CibLeaseId(operation.id, run.node))) return all;
  // A node may have finished its task and lost its standby while its agent is away. A renewal would stop it under
  // clients.
  const bool may_serve_again = ConnectedNode(context->view, run.node) == nullptr && context->resource != nullptr &&
                               HoldsInstance(context->dc->report.cluster(), *context->resource, run.node);
  if (may_serve_again) return all;
  const std::string purpose = PurposeOn(operation, run.node, "renew-standby");
  const absl::Time due = NextStandbyRenewalAt(run, purpose, operation);
  context->WakeAt(due);
  if (context->now < due) return all;
  const v1::Action renewal = StandbyAction(run, FromProto(operation.spec.lease()), /*renews=*/true, *context);
  return context->Send(context->dc->host, run.node, purpose, renewal, kCibActionTimeout,
                       v1::ActionIssued::ROLE_RENEWAL);
}

// Returns the milestone that marks a task's `phase` in the report's timeline, or UNSPECIFIED if the phase has none.
v1::NodeStep MilestoneOfPhase(v1::MaintenanceFact::Phase phase) {
  switch (phase) {
    case v1::MaintenanceFact::PHASE_TASK:
      return v1::NODE_STEP_TASK_RUNS;
    case v1::MaintenanceFact::PHASE_REBOOT:
      return v1::NODE_STEP_REBOOTS;
    case v1::MaintenanceFact::PHASE_OVER:
      return v1::NODE_STEP_TASK_OVER;
    default:
      return v1::NODE_STEP_UNSPECIFIED;
  }
}

absl::Time TaskDeadlineAt(const NodeRun& run, const StepContext& context) {
  return IsWaitingForOtherNodesToStop(run, context) ? absl::InfiniteFuture() : TaskDeadline(context.op, run.node);
}

std::string ExplainLateTask(const NodeRun& run, const StepContext& context) {
  const v1::MaintenanceFact* const task = FindTask(context.op, context.view, run.node);
  if (task != nullptr && task->phase() == v1::MaintenanceFact::PHASE_REBOOT) {
    return "the node did not come back in time after its reboot; check its console";
  }
  const std::string late =
      absl::StrCat("task ", context.op.spec.rollout().task().name(), " exceeded its time limit",
                   task == nullptr || task->problem().empty() ? "" : absl::StrCat(": ", task->problem()));
  // The program has ended in this phase, and the agent's problem says what keeps the node out.
  if (task != nullptr && task->phase() == v1::MaintenanceFact::PHASE_UNFIT) return late;
  return absl::StrCat(late, "; the task is not killed, and the node returns to service automatically when it ends");
}

}  // namespace

StepResult RunTask(const NodeRun& run, StepContext* context) {
  const v1::MaintenanceFact* const task = FindTask(context->op, context->view, run.node);
  if (task == nullptr) return StartTask(run, context);
  const bool is_over = task->phase() == v1::MaintenanceFact::PHASE_OVER;
  if (is_over && task->result() == v1::MaintenanceFact::RESULT_FAILED) {
    return StepResult::Failed(v1::RESULT_CODE_TASK_FAILED,
                              absl::StrCat("task ", task->task(), " failed on ", run.node, ": ", task->problem()));
  }
  const v1::NodeStep milestone = MilestoneOfPhase(task->phase());
  if (milestone != v1::NODE_STEP_UNSPECIFIED && !run.HasReached(milestone)) {
    return context->RecordMilestone(run.node, milestone);
  }
  if (!is_over) return RenewTaskLeases(run, context);
  // A reboot ends the lease on the node's own check port, which has to stay closed until the smoke test has passed.
  // If the standby has expired, the node may have clients again, which a renewal would cut off.
  StepResult renewal = RenewLeasesOfServers(run, /*except=*/LeasesOfServersThatMayRun(run, *context), context);
  if (renewal.ends_decision()) return renewal;
  return StepResult::Done("the task is over");
}

bool WasTaskSent(const NodeRun& run, const StepContext& context) { return TaskBegan(context.op, run.node); }

const StepDeadline kTaskDeadline = {.at = TaskDeadlineAt, .explain = ExplainLateTask, .outlasts_leases = true};

const Step kRunTaskStep = {
    .name = "run task",
    .state = v1::NODE_STEP_LEAVE,
    .run = RunTask,
    .deadline = &kTaskDeadline,
    .is_past_point_of_no_return = WasTaskSent,
};

}  // namespace jettyfleet
