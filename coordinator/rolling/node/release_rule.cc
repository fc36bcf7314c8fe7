#include "coordinator/rolling/node/release_rule.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/drill/actions.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/release_parts.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/rollout/releases.h"

namespace jettyfleet {
namespace {

bool CibShowsRuleUpdateForReleasePart(const HostView& dc, const v1::MarkReleases& part) {
  const v1::ReleaseRuleFact* const rule = FindReleaseRule(dc, part.mark());
  if (rule == nullptr) return false;
  const bool sets_rule = !part.allowed().empty();
  if (sets_rule && (rule->resource() != part.clone() || !absl::c_equal(part.allowed(), rule->allowed()))) return false;
  return absl::c_all_of(
      part.nodes(), [rule](const v1::NodeMark& node) { return ReleaseOfNode(*rule, node.node()) == node.release(); });
}

bool CibShowsReleaseRuleUpdate(const HostView& dc, const v1::MarkReleases& marks) {
  return absl::c_all_of(PartsOf(marks),
                        [&dc](const v1::MarkReleases& part) { return CibShowsRuleUpdateForReleasePart(dc, part); });
}

// Returns true if the nodes' release attributes may be written again after they have vanished from the CIB, as when a
// pcs command writes back an older copy. Without them the release rule keeps Jetty off those nodes. A rule that
// somebody has removed is not recreated.
bool MayRewriteNodeAttributes(const std::string& purpose, const IssuedAction& last, const StepContext& context) {
  const v1::MarkReleases& marks = last.action.mark_releases();
  return context.dc->fresh.cib >= last.ended_at && marks.allowed().empty() &&
         FindReleaseRule(*context.dc, marks.mark()) != nullptr &&
         context.op.Attempts(purpose).size() < kForwardAttempts;
}

StepResult CibWriteFailure(std::string why) {
  return StepResult::Failed(v1::RESULT_CODE_ACTION_FAILED, std::move(why));
}

// Waits for the CIB to show a change of the release rule or attributes that the agent has confirmed. Fails after
// kMarkPatience, because somebody must have overwritten it.
StepResult AwaitWriteVisibleInCib(const IssuedAction& write, StepContext* context) {
  const absl::Time deadline = std::max(write.ended_at, context->op.resumed_at) + kMarkPatience;
  context->WakeAt(deadline);
  if (context->now < deadline)
    return StepResult::Waiting("the CIB to show the allowed and installed releases").Until(deadline);
  const std::string& mark = write.action.mark_releases().mark();
  if (FindReleaseRule(*context->dc, mark) == nullptr) return CibWriteFailure(DescribeMissingReleaseRule(mark));
  return CibWriteFailure(absl::StrCat(mark, " in the CIB differs from what the agent on ", write.host,
                                      " wrote: a pcs command wrote back an older copy of the configuration"));
}

StepResult SendReleaseRuleUpdate(const std::string& purpose, const std::string& node, v1::MarkReleases marks,
                                 StepContext* context) {
  const std::string& dc = context->dc->host;
  if (context->op.IsBusyForOthers(dc, node)) return StepResult::Waiting("the DC to finish another node's action");
  v1::Action action;
  *action.mutable_mark_releases() = std::move(marks);
  return context->Send(dc, node, purpose, action, kCibActionTimeout);
}

}  // namespace

StepResult EnsureReleaseRuleUpdated(const std::string& purpose, const std::string& node, v1::MarkReleases marks,
                                    StepContext* context) {
  const Operation& operation = context->op;
  const HostView* const dc = context->dc;
  if (dc == nullptr) {
    context->AskAllNodes(Reach::Fact::kCluster, kGatePoll);
    return StepResult::Waiting("a DC with quorum");
  }
  const IssuedAction* const last = operation.LastAttempt(purpose);
  if (last != nullptr) marks = last->action.mark_releases();
  const bool has_ended = last != nullptr && last->ended;
  const bool is_answered = has_ended && !last->unanswered;
  if (is_answered && last->result.outcome() != v1::ActionResult::OUTCOME_DONE) {
    return CibWriteFailure(absl::StrCat(last->host, ": ", OutcomeText(last->result)));
  }
  context->Ask(*dc, Reach::Fact::kCib, kClusterPoll,
               std::max(operation.resumed_at, has_ended ? last->ended_at : operation.began_at));
  const Goal goal = JudgeGoal(operation, purpose, dc->fresh.cib, CibShowsReleaseRuleUpdate(*dc, marks));
  if (goal == Goal::kMet) return StepResult::Done();
  if (goal == Goal::kGaveUp) return NoAnswer(operation, purpose);
  if (goal == Goal::kIssue || (is_answered && MayRewriteNodeAttributes(purpose, *last, *context))) {
    return SendReleaseRuleUpdate(purpose, node, std::move(marks), context);
  }
  return is_answered ? AwaitWriteVisibleInCib(*last, context)
                     : StepResult::Waiting("the allowed and installed releases to be recorded in the CIB");
}

StepResult AddContextToCibWriteFailure(const std::string& what, StepResult result) {
  if (!result.failed()) return result;
  return CibWriteFailure(absl::StrCat(what, " cannot be written to the CIB: ", result.text()));
}

std::string DescribeMissingReleaseRule(const std::string& mark) {
  return absl::StrCat(
      mark,
      ", the location rule that restricts which release may run, is gone from the CIB: it was removed, or a pcs "
      "command wrote back an older copy of the configuration");
}

}  // namespace jettyfleet
