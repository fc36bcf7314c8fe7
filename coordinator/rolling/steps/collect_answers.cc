#include "coordinator/rolling/steps/collect_answers.h"

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/hold/timing.h"

namespace jettyfleet {
namespace {

// Returns false for the placeholder result that an action gets when its agent's stream breaks: timed out, without a
// start time. The action may still be running then, and the agent's real answer may still arrive.
bool IsFinalAnswer(const v1::ActionResult& result) {
  return result.outcome() != v1::ActionResult::OUTCOME_TIMED_OUT || result.has_began_at();
}

// Returns true for a request that changes nothing and was sent before the coordinator restarted. It is sent again
// instead of being waited for. Staging an archive counts too, because its download ended with the old process.
bool IsReadRequestFromBeforeRestart(const IssuedAction& action, const Operation& operation) {
  return action.only_looks() && action.issued_at < operation.resumed_at;
}

StepResult CollectAnswer(const IssuedAction& action, StepContext* context) {
  const auto answer = context->input.results.find(action.action.id());
  const bool is_obsolete = IsReadRequestFromBeforeRestart(action, context->op);
  const bool is_answered = answer != context->input.results.end() && IsFinalAnswer(answer->second) &&
                           (!is_obsolete || answer->second.outcome() == v1::ActionResult::OUTCOME_DONE);
  if (!is_answered && !is_obsolete && context->now < action.ReplyDeadline()) {
    context->WakeAt(action.ReplyDeadline());
    return StepResult::Done();
  }
  v1::ActionResult result;
  if (is_answered) {
    result = answer->second;
  } else {
    result.set_message(absl::StrCat("the agent on ", action.host, " did not answer; the outcome is unknown"));
  }
  result.set_action_id(action.action.id());
  context->EndAction(action, result, /*unanswered=*/!is_answered);
  return StepResult::Recorded("the outcome of an action");
}

StepResult CollectAnswers(StepContext* context) {
  StepResult all = StepResult::Done();
  for (const IssuedAction& action : context->op.actions) {
    if (!action.ended) all.Merge(CollectAnswer(action, context));
  }
  return all;
}

}  // namespace

const OperationStep kCollectAnswersStep = {.name = "collect answers", .run = CollectAnswers};

}  // namespace jettyfleet
