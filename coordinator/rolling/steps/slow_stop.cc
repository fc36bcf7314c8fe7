#include "coordinator/rolling/steps/slow_stop.h"

#include <algorithm>
#include <string>

#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/fault/fault_means.h"
#include "coordinator/rolling/fault/slow_stop.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/eviction.h"
#include "coordinator/rolling/node/transition_retry.h"

namespace jettyfleet {
namespace {

// The unit is frozen for at most this long, because a longer freeze would only keep the operator waiting.
constexpr absl::Duration kMaxFreeze = absl::Seconds(20);

std::string FreezeActionIdPrefix(const NodeRun& run, const StepContext& context) {
  return PurposeOn(context.op, run.node, "slow-stop");
}

// Returns how long to freeze the unit: half of the shortest of Pacemaker's stop timeout, systemd's and the step
// deadline, and at most kMaxFreeze. `context.resource` must not be null, and CheckFaultCapabilities must have returned
// Done.
absl::Duration FreezeDuration(const NodeRun& run, const StepContext& context) {
  const absl::Duration pacemaker = StopTimeout(context.view, *context.resource);
  const absl::Duration systemd = FromProto(FaultMeansOf(run, context.op)->stop_timeout());
  const absl::Duration step = FromProto(context.op.spec.step_deadline());
  return std::min({pacemaker / 2, systemd / 2, step / 2, kMaxFreeze});
}

StepResult SendFreeze(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(RecheckSafetyBeforeEviction(run, context));
  RETURN_UNLESS_DONE(CheckFaultCapabilities(run, context));
  if (context->resource == nullptr || ConnectedNode(context->view, run.node) == nullptr) {
    return StepResult::Waiting("the node's agent to connect");
  }
  // The freeze cannot be observed, so only the agent's answer confirms it. If the answer is lost, the action is sent
  // again with the same lease id. A retry waits for a new report from the DC, which shows whether the cluster is idle.
  const std::string purpose = FreezeActionIdPrefix(run, *context);
  const Goal goal = JudgeGoalAcrossTransitions(context->op, purpose, context->dc->fresh.cluster, /*seen=*/false);
  if (goal == Goal::kGaveUp) return NoAnswer(context->op, purpose);
  if (goal != Goal::kIssue) return StepResult::Waiting("the unit to be frozen");
  v1::Action action;
  v1::FreezeUnit* const freeze = action.mutable_freeze_unit();
  freeze->set_lease_id(FaultLeaseId(context->op.id, run.node));
  freeze->set_unit(context->resource->unit());
  freeze->set_while_stopping(true);
  *freeze->mutable_duration() = ToProto(FreezeDuration(run, *context));
  return context->Send(run.node, run.node, purpose, action, kFaultActionTimeout);
}

StepResult FreezeBeforeStop(const NodeRun& run, StepContext* context) {
  const IssuedAction* const freeze = context->op.LastAttempt(FreezeActionIdPrefix(run, *context));
  const bool is_frozen = freeze != nullptr && freeze->Answered(v1::ActionResult::OUTCOME_DONE);
  if (is_frozen || context->op.LastAttempt(ActPurpose(context->op, run)) != nullptr) return StepResult::Done();
  return SendUntilEvicted(
      run, [&] { return SendFreeze(run, context); }, context);
}

}  // namespace

const Step kSlowStopStep = {
    .name = "slow stop",
    .state = v1::NODE_STEP_ACT,
    .run = FreezeBeforeStop,
    .deadline = &kLeaveDeadline,
};

}  // namespace jettyfleet
