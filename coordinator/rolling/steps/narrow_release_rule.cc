#include "coordinator/rolling/steps/narrow_release_rule.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/lock.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/node/release_rule.h"
#include "coordinator/rolling/rollout/releases.h"

namespace jettyfleet {
namespace {

// Returns when the operation's last write of the release rule or of a node's release attribute ended, or when the
// coordinator resumed if that is later.
absl::Time LastReleaseRuleUpdateAt(const Operation& operation) {
  absl::Time written = operation.resumed_at;
  for (const IssuedAction& action : operation.actions) {
    if (action.action.has_mark_releases() && action.ended) written = std::max(written, action.ended_at);
  }
  return written;
}

StepResult AwaitCibReadAfter(absl::Time since, StepContext* context) {
  context->Ask(*context->dc, Reach::Fact::kCib, kClusterPoll, since);
  return StepResult::DoneIf(context->dc->fresh.cib >= since, "the CIB to be read again");
}

// Returns true if the operation has sent an action after `write`, which proves that this step was done. Acquiring or
// renewing the cluster's lock does not count, because that happens during any step.
bool HasLaterStepSentAction(const IssuedAction& write, const Operation& operation) {
  return std::any_of(&write + 1, operation.actions.data() + operation.actions.size(), [](const IssuedAction& later) {
    return !later.action.has_renew_lock() && !later.action.has_acquire_lock();
  });
}

// Removes the location rule for one part of the release from the CIB. A failure is ignored, because the remaining rule
// only admits more releases than necessary.
StepResult RemoveReleaseRule(const v1::RolloutPart& part, StepContext* context) {
  const Operation& operation = context->op;
  const HostView* const dc = context->dc;
  if (dc == nullptr) return StepResult::Waiting("a DC with quorum");
  const std::string mark = MarkOf(context->view.description, operation.spec.resource(), part.target());
  const std::string purpose = absl::StrCat(operation.id, "/releases/remove-", mark);
  const IssuedAction* const last = operation.LastAttempt(purpose);
  const bool has_ended = last != nullptr && last->ended;
  if (has_ended && !last->unanswered && !last->Answered(v1::ActionResult::OUTCOME_DONE)) return StepResult::Done();
  RETURN_UNLESS_DONE(AwaitCibReadAfter(has_ended ? last->ended_at : LastReleaseRuleUpdateAt(operation), context));
  const bool is_gone = FindReleaseRule(*dc, mark) == nullptr;
  if (last == nullptr && is_gone) return StepResult::Done();
  const Goal goal = JudgeGoal(operation, purpose, dc->fresh.cib, is_gone);
  if (goal != Goal::kIssue) {
    return StepResult::DoneIf(goal != Goal::kWaiting,
                              "the removal of the location rule that restricts which release may run");
  }
  v1::Action action;
  action.mutable_remove_location()->set_id(mark);
  action.set_also_in_transition(true);
  return context->Send(dc->host, /*node=*/"", purpose, action, kCibActionTimeout);
}

StepResult RemoveRulesForNodeLocalConfiguration(StepContext* context) {
  const v1::RolloutSpec& rollout = context->op.spec.rollout();
  for (const v1::RolloutPart& part : PartsOf(rollout)) {
    if (IsNodesOwn(context->op.policy, part)) RETURN_UNLESS_DONE(RemoveReleaseRule(part, context));
  }
  return StepResult::Done();
}

bool DidLastAttemptSucceed(const std::string& purpose, const Operation& operation) {
  const IssuedAction* const last = operation.LastAttempt(purpose);
  return last != nullptr && last->Answered(v1::ActionResult::OUTCOME_DONE);
}

// Returns true if a failed or aborted operation may still narrow the release rule: it has the cluster's lock, and knows
// each node's release. The same write corrects the attribute of a node that was switched just before the stop.
bool CanNarrowReleaseRuleAfterAbort(const Operation& operation) {
  if (!DidLastAttemptSucceed(AdmitPurpose(operation), operation)) return false;
  for (const std::string& node : operation.nodes) {
    if (MayHaveChanged(operation, node) && !IsInPlace(operation, node)) return false;
  }
  return JudgeLock(operation).held;
}

// Returns when to give up on narrowing the release rule: one gate deadline after the latest possible end of the last
// node's bake time.
absl::Time RuleNarrowingDeadline(const Operation& operation, const TrafficView& traffic) {
  absl::Time since = std::max(operation.resumed_at, operation.stop_at);
  for (const NodeRun& run : operation.visits) since = std::max(since, run.ended_at);
  const absl::Duration bake = FromProto(operation.spec.rollout().bake());
  const absl::Duration extension = std::max({kLongerForAnswers, kLongerForRealTraffic, traffic.longest_bake_extension});
  const absl::Duration longest_bake = operation.is_stopped() ? bake : bake + extension;
  return since + longest_bake + FromProto(operation.spec.gate_deadline());
}

StepResult WriteRuleIgnoringFailure(v1::MarkReleases marks, StepContext* context) {
  StepResult result = EnsureReleaseRuleUpdated(SealPurpose(context->op), /*node=*/"", std::move(marks), context);
  return result.failed() ? StepResult::Done() : result;
}

StepResult ComputeAndWriteNarrowedRule(StepContext* context) {
  const Operation& operation = context->op;
  if (!operation.is_stopped()) RETURN_UNLESS_DONE(RemoveRulesForNodeLocalConfiguration(context));
  if (context->dc == nullptr) return WriteRuleIgnoringFailure({}, context);
  // The CIB is read again first, because the new rule is derived from the nodes' release attributes, one of which was
  // just written.
  RETURN_UNLESS_DONE(AwaitCibReadAfter(LastReleaseRuleUpdateAt(operation), context));
  v1::MarkReleases marks = MarksAtEnd(*context);
  if (!marks.allowed().empty()) return WriteRuleIgnoringFailure(std::move(marks), context);
  const v1::RolloutSpec& rollout = operation.spec.rollout();
  if (operation.is_stopped() || IsNodesOwn(operation.policy, PartsOf(rollout).front())) return StepResult::Done();
  // A missing release rule fails the operation, because a node that was offline could then serve whatever release it
  // has.
  return StepResult::Failed(v1::RESULT_CODE_CLUSTER_CHANGED, DescribeMissingReleaseRule(marks.mark()));
}

StepResult NarrowReleaseRule(StepContext* context) {
  const Operation& operation = context->op;
  const IssuedAction* const last = operation.LastAttempt(SealPurpose(operation));
  // Once a later step has acted, the release rule is not checked again: others may change it after the cluster's lock
  // is released.
  if (last != nullptr && HasLaterStepSentAction(*last, operation)) return StepResult::Done();
  if (operation.is_stopped() && !CanNarrowReleaseRuleAfterAbort(operation)) return StepResult::Done();
  const absl::Time deadline = RuleNarrowingDeadline(operation, context->input.traffic);
  context->WakeAt(deadline);
  if (context->now >= deadline) return StepResult::Done();
  if (last == nullptr) return ComputeAndWriteNarrowedRule(context).Until(deadline);
  return WriteRuleIgnoringFailure(last->action.mark_releases(), context).Until(deadline);
}

}  // namespace

const OperationStep kNarrowReleaseRuleStep = {
    .name = "narrow release rule",
    .run = NarrowReleaseRule,
};

}  // namespace jettyfleet
