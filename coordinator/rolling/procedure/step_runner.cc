#include "coordinator/rolling/procedure/step_runner.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/hold/lock.h"
#include "coordinator/rolling/abort/cleanup.h"
#include "coordinator/rolling/abort/recover_lost_lease.h"
#include "coordinator/rolling/abort/stop_conditions.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "coordinator/rolling/node/absence.h"
#include "coordinator/rolling/node/first_start.h"
#include "coordinator/rolling/node/unverified_release.h"
#include "coordinator/rolling/procedure/node_deadline.h"
#include "coordinator/rolling/procedure/operation_end.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/procedure/transitions.h"
#include "coordinator/rolling/report/report.h"

namespace jettyfleet {
namespace {

bool IsPausedBetweenNodes(const Operation& operation) {
  return !operation.paused_by.empty() && operation.Current() == nullptr;
}

// Returns when the last unanswered action is given up, or InfiniteFuture if there is none.
absl::Time LastReplyDeadline(const Operation& operation) {
  absl::Time last = absl::InfinitePast();
  for (const IssuedAction& action : operation.actions) {
    if (!action.ended) last = std::max(last, action.ReplyDeadline());
  }
  return last == absl::InfinitePast() ? absl::InfiniteFuture() : last;
}

bool ReturnsAnyServer(const Decision& decision) {
  return absl::c_any_of(decision.actions,
                        [](const SendAction& send) { return send.undo && send.action.has_set_lb_server(); });
}

const NodeRun* FindActiveNodeRun(const Operation& operation, const std::string& node) {
  for (const NodeRun& run : operation.visits) {
    if (run.node == node && !run.ended) return &run;
  }
  return nullptr;
}

// Returns the first later state that the node does not skip, or DONE at the end of its procedure.
v1::NodeStep NextState(const NodeSteps& steps, const NodeRun& run, const StepContext& context) {
  for (const v1::NodeStep state : StatesOf(steps)) {
    if (state <= run.step) continue;
    const bool is_skipped = absl::c_any_of(StepsInState(steps, state), [&](const Step* step) {
      return step->skips_state != nullptr && step->skips_state(run, state, context);
    });
    if (!is_skipped) return state;
  }
  return v1::NODE_STEP_DONE;
}

// Polls the cluster, and the health checks while the node is not yet returning, so that a reason to stop the operation
// is noticed whichever step is running.
void PollStopConditions(const NodeRun& run, StepContext* context) {
  context->WatchCluster();
  if (run.step < v1::NODE_STEP_RESTORE) context->AskAllNodes(Reach::Fact::kHttp, kGatePoll);
}

// Says what TakeLock is waiting for while the operation does not hold the lock.
StepResult DescribeWaitForLock(const Operation& operation) {
  const absl::Duration timeout = FromProto(operation.spec.gate_deadline());
  const absl::Time since = std::max(operation.began_at, operation.resumed_at);
  const IssuedAction* request = nullptr;
  for (const IssuedAction& action : operation.actions) {
    if (action.action.has_acquire_lock() || action.action.has_renew_lock()) request = &action;
  }
  if (request == nullptr) return StepResult::Waiting("a DC with quorum").Until(since + timeout);
  if (!request->ended) return StepResult::Waiting("the cluster's lock").Until(request->ReplyDeadline());
  // The limit is doubled because TakeLock first waits for a DC, and then for that DC's report of the CIB.
  return StepResult::Waiting("the CIB to show who holds the cluster's lock")
      .Until(std::max(since, request->ended_at) + 2 * timeout);
}

}  // namespace

bool StepRunner::decision_is_over() const { return context_->wrote(); }

bool StepRunner::Run(const OperationStep& step) { return ApplyStepResult(/*node=*/"", step.name, step.run(context_)); }

bool StepRunner::Run(const std::vector<const OperationStep*>& steps) {
  for (const OperationStep* const step : steps) {
    if (!Run(*step)) return false;
  }
  return true;
}

bool StepRunner::EnforceStopConditions() {
  if (!ApplyStepResult(/*node=*/"", "stop conditions", CheckOperationStopConditions(*context_))) return false;
  for (const NodeRun* const run : context_->op.UnderWay()) {
    if (!ApplyStepResult(run->node, "stop conditions", CheckNodeStopConditions(*run, context_))) return false;
    // Deadlines apply from the state DRAIN on. Before it, the node has no leases and the steps enforce their own
    // limits.
    if (run->step < v1::NODE_STEP_DRAIN) continue;
    if (!ApplyStepResult(run->node, "deadline", CheckNodeDeadline(*run, CurrentDeadline(*run), context_))) return false;
  }
  return true;
}

bool StepRunner::AcquireOrRenewLock() {
  const bool is_held = JudgeLock(context_->op).held;
  const LockVerdict lost =
      is_held ? KeepLock(context_) : TakeLock(FromProto(context_->op.spec.gate_deadline()), context_);
  StepResult result = is_held ? StepResult::Done() : DescribeWaitForLock(context_->op);
  if (decision_is_over()) result = StepResult::Recorded("a request for the lock");
  if (lost.has_value()) result = StepResult::Failed(lost->code(), lost->reason());
  return ApplyStepResult(/*node=*/"", "lock", result);
}

void StepRunner::AdvanceNodes() {
  const std::vector<const NodeRun*> runs = context_->op.UnderWay();
  StepResult kept_out = StepResult::Done();
  for (const NodeRun* const run : runs) kept_out.Merge(KeepUnverifiedReleaseOutOfRotation(*run, context_));
  if (!ApplyStepResult(/*node=*/"", "unverified release", kept_out) || RecoverFromLostLeases(runs)) return;

  // Only the nodes in the group's earliest state move on. A node that is ahead, for example because it skipped the
  // drain, waits for the others.
  v1::NodeStep slowest = runs.front()->step;
  for (const NodeRun* const run : runs) slowest = std::min(slowest, run->step);
  std::vector<std::pair<const NodeRun*, std::string>> slowest_runs;
  bool are_slowest_done = true;
  for (const NodeRun* const run : runs) {
    std::string remark;
    const bool is_done = RunCurrentSteps(*run, &remark);
    if (decision_is_over()) return;
    if (is_done && CurrentSteps(*run).back()->advances_alone) return EnterNextState(*run, remark);
    if (run->step != slowest) continue;
    are_slowest_done = are_slowest_done && is_done;
    slowest_runs.emplace_back(run, std::move(remark));
  }
  if (!are_slowest_done) return;
  for (const auto& [run, remark] : slowest_runs) EnterNextState(*run, remark);
}

void StepRunner::CleanUpNodes() {
  for (const NodeRun* const run : context_->op.UnderWay()) {
    if (!ApplyStepResult(run->node, "unverified release", KeepUnverifiedReleaseOutOfRotation(*run, context_))) return;
    if (ApplyStepResult(run->node, "cleanup", CleanUpNode(*run, context_))) BuildReportAndFinishNode(*run);
    if (decision_is_over()) return;
  }
}

void StepRunner::EndOperation() {
  std::string lock_remark;
  if (!GiveLockBack(context_, &lock_remark)) {
    ApplyStepResult(
        /*node=*/"", "lock",
        decision_is_over() ? StepResult::Recorded("the release of the lock")
                           : StepResult::Waiting("the cluster's lock to be released"));
    return;
  }
  const v1::OperationEnded end = BuildOperationEnd(context_->op, context_->view, context_->input.traffic, lock_remark);
  *context_->Record(end.reason()).mutable_operation_ended() = end;
}

bool StepRunner::ApplyStepResult(const std::string& node, absl::string_view step_name, const StepResult& result) {
  Decision& decision = context_->decision_;
  // A step has to return Recorded exactly if it has added a journal record. Otherwise later steps would act on outdated
  // state.
  if (!result.failed() && (result.state() == StepResult::State::kRecorded) != decision_is_over()) {
    decision.broken_invariants.push_back(
        absl::StrCat("the result of '", step_name, "' does not match the journal records that the step wrote"));
  }
  switch (result.state()) {
    case StepResult::State::kDone:
      return true;
    case StepResult::State::kWaiting:
      decision.trace.push_back({node, step_name, "waits for", std::string(result.text())});
      ReportWait(node, step_name, result);
      break;
    case StepResult::State::kRecorded:
      decision.trace.push_back({node, step_name, "records", std::string(result.text())});
      break;
    case StepResult::State::kMove:
      for (const v1::StepEntered& move : result.moves()) RecordTransition(move);
      break;
    case StepResult::State::kEndNode:
      RecordNodeReport(result.report());
      break;
    case StepResult::State::kLeaseLost:
      StopForBug(absl::StrCat("'", step_name, "' reports a lost lease, but is not a step of a node"));
      break;
    case StepResult::State::kFailed:
      decision.trace.push_back({node, step_name, "stops the operation:", std::string(result.text())});
      RecordOperationStop(result.wait().node.empty() ? node : result.wait().node, result.code(), result.text());
      break;
  }
  return false;
}

void StepRunner::ReportWait(const std::string& node, absl::string_view step_name, const StepResult& result) {
  const WaitDetails& details = result.wait();
  v1::Wait& wait = context_->decision_.waits.emplace_back();
  wait.set_node(node.empty() ? details.node : node);
  wait.set_step(std::string(step_name));
  wait.set_reason(absl::StrCat(details.verb, " ", result.text()));
  wait.set_done(details.done);
  wait.set_needed(details.needed);
  wait.set_unit(std::string(details.needed > 0 ? details.unit : ""));
  absl::Time until = details.until;
  const NodeRun* const run = FindActiveNodeRun(context_->op, node);
  if (run != nullptr && run->step >= v1::NODE_STEP_DRAIN && !context_->op.is_stopped()) {
    // A first start renews its leases, so their present end does not limit it.
    until = std::min(until, IsStillStarting(*run, *context_) ? FirstStartDeadline(*run, *context_)
                                                             : NodeDeadlineAt(*run, CurrentDeadline(*run), *context_));
  }
  // A step without a deadline is waiting for an agent's answer, which has a limit of its own.
  if (until == absl::InfiniteFuture() && !IsPausedBetweenNodes(context_->op)) until = LastReplyDeadline(context_->op);
  if (until == absl::InfiniteFuture()) return;
  *wait.mutable_time_left() =
      ToProto(absl::Ceil(std::max(until - context_->now, absl::ZeroDuration()), absl::Seconds(1)));
}

const NodeSteps& StepRunner::StepsForNode(const NodeRun& run) const {
  return run.was_broken() && !procedure_.per_broken_node.empty() ? procedure_.per_broken_node : procedure_.per_node;
}

absl::Span<const Step* const> StepRunner::CurrentSteps(const NodeRun& run) const {
  const absl::Span<const Step* const> steps = StepsInState(StepsForNode(run), run.step);
  for (std::size_t i = steps.size(); i-- > 0;) {
    const auto is_past = steps[i]->is_past_point_of_no_return;
    if (is_past != nullptr && is_past(run, *context_)) return steps.subspan(i);
  }
  return steps;
}

const StepDeadline* StepRunner::CurrentDeadline(const NodeRun& run) const {
  if (IsHoldOver(context_->op, run, context_->view)) return &kLostLeaseDeadline;
  for (const Step* const step : CurrentSteps(run)) {
    if (step->deadline != nullptr) return step->deadline;
  }
  return nullptr;
}

bool StepRunner::RunCurrentSteps(const NodeRun& run, std::string* remark) {
  const absl::Span<const Step* const> steps = CurrentSteps(run);
  if (steps.empty()) {
    StopForBug(absl::StrCat("node ", run.node, " is in ", v1::NodeStep_Name(run.step),
                            ", which is not a step of the procedure '", procedure_.name, "'"));
    return false;
  }
  PollStopConditions(run, context_);
  for (const Step* const step : steps) {
    const StepResult result = step->run(run, context_);
    if (!step->returns_servers && ReturnsAnyServer(context_->decision_)) {
      context_->decision_.broken_invariants.push_back(absl::StrCat("'", step->name, "' returns a server to service"));
    }
    if (result.state() == StepResult::State::kLeaseLost) {
      return ApplyStepResult(run.node, "recover lost lease", RecoverFromLostLease(run, context_));
    }
    if (!ApplyStepResult(run.node, step->name, result)) return false;
    if (!result.text().empty()) *remark = std::string(result.text());
  }
  return true;
}

bool StepRunner::RecoverFromLostLeases(const std::vector<const NodeRun*>& runs) {
  bool is_any_lost = false;
  for (const NodeRun* const run : runs) {
    if (!IsHoldOver(context_->op, *run, context_->view)) continue;
    is_any_lost = true;
    ApplyStepResult(run->node, "recover lost lease", RecoverFromLostLease(*run, context_));
    if (decision_is_over()) break;
  }
  return is_any_lost;
}

void StepRunner::EnterNextState(const NodeRun& run, const std::string& remark) {
  const NodeSteps& steps = StepsForNode(run);
  const v1::NodeStep next = NextState(steps, run, *context_);
  if (next == v1::NODE_STEP_DONE) return BuildReportAndFinishNode(run);
  RecordTransition(MakeStateTransition(run.node, next, remark));
  for (const Step* const step : StepsInState(steps, run.step)) {
    if (step->on_exit != nullptr) step->on_exit(run, context_);
  }
  for (const Step* const step : StepsInState(steps, next)) {
    if (step->on_enter != nullptr) step->on_enter(run, context_);
  }
}

void StepRunner::RecordTransition(const v1::StepEntered& move) {
  const Operation& operation = context_->op;
  const NodeRun* const run = FindActiveNodeRun(operation, move.node());
  const v1::NodeStep from = run == nullptr ? v1::NODE_STEP_WAITING : run->step;
  const NodeSteps& steps = run == nullptr ? procedure_.per_node : StepsForNode(*run);
  if (!IsAllowedTransition(steps, from, move.step(), operation.is_stopped())) {
    return StopForBug(absl::StrCat("node ", move.node(), " may not go from ", v1::NodeStep_Name(from), " to ",
                                   v1::NodeStep_Name(move.step()), " in the procedure '", procedure_.name, "'"));
  }
  context_->decision_.trace.push_back({move.node(), procedure_.name, "enters", v1::NodeStep_Name(move.step())});
  *context_->Record(move.remark()).mutable_step_entered() = move;
}

void StepRunner::BuildReportAndFinishNode(const NodeRun& run) {
  const Operation& operation = context_->op;
  v1::NodeReport report = BuildNodeReport(operation, run, context_->view, context_->input.traffic);
  if (operation.stop.has_value()) {
    const auto& failed = ConsequenceOf(operation).failed_nodes();
    const bool is_bystander = !failed.empty() && !absl::c_linear_search(failed, run.node);
    report.set_problem(is_bystander ? absl::StrCat(IsChanged(operation, run.node) ? "not finished" : "not changed",
                                                   ", because the operation failed on ", failed[0])
                                    : operation.stop->reason());
  } else {
    report.set_step(v1::NODE_STEP_DONE);
  }
  RecordNodeReport(report);
  // The nodes of a stopped operation finish one by one, and the probe's requests count as "node out" until the last
  // has.
  if (operation.stop.has_value() && operation.UnderWay().size() > 1) return;
  context_->Traffic(TrafficCommand::kWindow, BakeWindow(run));
  // The probe's simulated users are sticky to the other nodes. New users also reach the returned node, so that its
  // responses can be compared.
  if (operation.policy.compares_traffic) context_->Traffic(TrafficCommand::kNewUsers);
}

void StepRunner::RecordNodeReport(const v1::NodeReport& report) {
  context_->decision_.trace.push_back({report.node(), "run", "ends", report.problem()});
  v1::NodeReport* const recorded = context_->Record(report.problem()).mutable_node_ended()->mutable_report();
  *recorded = report;
  *recorded->mutable_ended_at() = ToProto(context_->now);
}

void StepRunner::RecordOperationStop(const std::string& node, v1::ResultCode code, absl::string_view reason) {
  const v1::StopRequested stop = MakeOperationStop(node, code, std::string(reason), *context_);
  *context_->Record(stop.reason()).mutable_stop_requested() = stop;
}

void StepRunner::StopForBug(const std::string& problem) {
  context_->decision_.broken_invariants.push_back(problem);
  if (context_->op.is_stopped()) return;
  RecordOperationStop(/*node=*/"", v1::RESULT_CODE_COORDINATOR_FAULT,
                      absl::StrCat("a bug in jettyfleet stopped the operation: ", problem));
}

}  // namespace jettyfleet
