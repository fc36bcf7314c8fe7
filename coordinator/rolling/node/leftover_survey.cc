#include "coordinator/rolling/node/leftover_survey.h"

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/audit/audit.h"
#include "coordinator/rolling/model/timing.h"

namespace jettyfleet {
namespace {

std::string LeftoverRequestIdPrefix(const LeftoverSurvey& survey, const std::string& node, const StepContext& context) {
  return absl::StrCat(context.op.id, "/", survey.name, "-", node);
}

v1::Action ListLeftoversAction(const LeftoverSurvey& survey, const std::string& node, const StepContext& context) {
  v1::Action action;
  v1::LookAtLeftovers* const request = action.mutable_look_at_leftovers();
  // A set removes duplicates, because two resources may name the same systemd unit.
  std::set<std::string> units;
  for (const v1::ResourceDescription& resource : context.view.description.resources()) units.insert(resource.unit());
  request->mutable_units()->Assign(units.begin(), units.end());
  const auto cores_since = survey.cores_since.find(node);
  if (cores_since != survey.cores_since.end()) *request->mutable_cores_since() = ToProto(cores_since->second);
  return action;
}

// Returns when to ask `node` what the operation has left on its host, such as filter tables or timers. Returns
// InfiniteFuture if no request is needed.
absl::Time NextLeftoverRequestAt(const LeftoverSurvey& survey, const std::string& node, const StepContext& context) {
  const IssuedAction* const last = context.op.LastAttempt(LeftoverRequestIdPrefix(survey, node, context));
  if (last == nullptr || last->issued_at < survey.since) return absl::InfinitePast();
  const bool is_satisfied = last->Answered(v1::ActionResult::OUTCOME_DONE) && !survey.repeat_on.contains(node);
  return !last->ended || is_satisfied ? absl::InfiniteFuture() : last->ended_at + kAuditPoll;
}

}  // namespace

StepResult RequestLeftoverLists(const LeftoverSurvey& survey, StepContext* context) {
  StepResult all = StepResult::Done();
  for (const std::string& node : NodesToLookAt(context->view)) {
    if (ConnectedNode(context->view, node) == nullptr) continue;
    const absl::Time due = NextLeftoverRequestAt(survey, node, *context);
    context->WakeAt(due);
    if (context->now < due) continue;
    const std::string purpose = LeftoverRequestIdPrefix(survey, node, *context);
    const bool is_repeated = context->op.LastAttempt(purpose) != nullptr;
    all.Merge(context->Send(node, node, purpose, ListLeftoversAction(survey, node, *context),
                            is_repeated ? kRepeatedLookTimeout : kLookTimeout));
  }
  return all;
}

std::map<std::string, v1::Leftovers> LeftoversByNode(const LeftoverSurvey& survey, const StepContext& context) {
  std::map<std::string, v1::Leftovers> answers;
  for (const std::string& node : NodesToLookAt(context.view)) {
    for (const IssuedAction* const request : context.op.Attempts(LeftoverRequestIdPrefix(survey, node, context))) {
      if (request->issued_at < survey.since || !request->Answered(v1::ActionResult::OUTCOME_DONE)) continue;
      answers[node] = request->result.leftovers();
    }
  }
  return answers;
}

void PollAuditFacts(const LeftoverSurvey& survey, absl::Duration max_age, StepContext* context) {
  context->AskAllNodes(Reach::Fact::kCluster, max_age, survey.since);
  context->AskAllNodes(Reach::Fact::kCib, max_age, survey.since);
  context->AskAllNodes(Reach::Fact::kUnits, max_age, survey.since);
  context->LookAtServers(max_age, survey.since);
}

}  // namespace jettyfleet
