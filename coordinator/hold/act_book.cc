#include "coordinator/hold/act_book.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/earlier_formats.h"
#include "common/proto_time.h"
#include "coordinator/hold/timing.h"

namespace jettyfleet {
namespace {

absl::Status NoteIssued(const v1::JournalRecord& record, ActBook* book) {
  v1::ActionIssued issued = record.action_issued();
  AddMissingFields(book->id, &issued);
  if (book->FindAction(issued.action().id()) != nullptr) {
    return DoesNotFollow(record, absl::StrCat("action ", issued.action().id(), " was already issued"));
  }
  IssuedAction action;
  action.host = issued.host();
  action.node = issued.node();
  action.purpose = issued.purpose();
  action.role = issued.role();
  action.action = std::move(*issued.mutable_action());
  action.undo = issued.undo();
  action.issued_at = FromProto(record.at());
  book->actions.push_back(std::move(action));
  return absl::OkStatus();
}

absl::Status NoteEnded(const v1::JournalRecord& record, ActBook* book) {
  const std::string& id = record.action_ended().result().action_id();
  for (IssuedAction& action : book->actions) {
    if (action.action.id() != id) continue;
    if (action.ended) return DoesNotFollow(record, absl::StrCat("action ", id, " has already ended"));
    action.ended = true;
    action.unanswered = record.action_ended().unanswered();
    action.ended_at = FromProto(record.at());
    action.result = record.action_ended().result();
    return absl::OkStatus();
  }
  return DoesNotFollow(record, absl::StrCat("action ", id, " was never issued"));
}

}  // namespace

absl::Time IssuedAction::ReplyDeadline() const {
  const absl::Time begins = action.has_not_after() ? FromProto(action.not_after()) : issued_at;
  return begins + FromProto(action.timeout()) + kAnswerGrace;
}

bool ActBook::AwaitsAnswer() const {
  return std::any_of(actions.begin(), actions.end(), [](const IssuedAction& action) { return !action.ended; });
}

const IssuedAction* ActBook::FindAction(const std::string& action_id) const {
  for (const IssuedAction& action : actions) {
    if (action.action.id() == action_id) return &action;
  }
  return nullptr;
}

std::vector<const IssuedAction*> ActBook::Attempts(const std::string& purpose) const {
  std::vector<const IssuedAction*> attempts;
  for (const IssuedAction& action : actions) {
    if (action.purpose == purpose && !action.of_past_visit) attempts.push_back(&action);
  }
  return attempts;
}

const IssuedAction* ActBook::LastAttempt(const std::string& purpose) const {
  const std::vector<const IssuedAction*> attempts = Attempts(purpose);
  return attempts.empty() ? nullptr : attempts.back();
}

bool ActBook::MayHaveRun(const std::string& purpose) const {
  const std::vector<const IssuedAction*> attempts = Attempts(purpose);
  return std::any_of(attempts.begin(), attempts.end(),
                     [](const IssuedAction* attempt) { return !attempt->Answered(v1::ActionResult::OUTCOME_REFUSED); });
}

absl::Time ActBook::ShownSince(const std::string& purpose) const {
  const IssuedAction* const last = LastAttempt(purpose);
  return last == nullptr || !last->ended ? resumed_at : last->ended_at;
}

absl::Status ActBook::Note(const v1::JournalRecord& record) {
  if (record.has_action_issued()) return NoteIssued(record, this);
  return record.has_action_ended() ? NoteEnded(record, this) : absl::OkStatus();
}

v1::JournalRecord RecordOf(const ActBook& book, absl::Time now) {
  v1::JournalRecord record;
  *record.mutable_at() = ToProto(now);
  record.set_cluster(book.cluster);
  record.set_operation_id(book.id);
  record.set_who(book.who);
  record.set_why(book.why);
  return record;
}

absl::Status DoesNotFollow(const v1::JournalRecord& record, absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat("journal record ", record.sequence(), " of operation ",
                                                 record.operation_id(),
                                                 " is inconsistent with the earlier records: ", why));
}

Goal JudgeGoal(const ActBook& book, const std::string& purpose, absl::Time fresh, bool seen) {
  const std::vector<const IssuedAction*> attempts = book.Attempts(purpose);
  // After a restart nothing is issued before the state has been read again.
  if (fresh < book.resumed_at) return Goal::kWaiting;
  if (attempts.empty()) return Goal::kIssue;
  const IssuedAction& last = *attempts.back();
  if (!last.ended) {
    // Issued by an earlier life of the coordinator: its answer may be lost, but what it did can be seen.
    return last.issued_at < book.resumed_at && seen ? Goal::kMet : Goal::kWaiting;
  }
  if (fresh < last.ended_at) return Goal::kWaiting;
  if (seen) return Goal::kMet;
  // Done, but not (or no longer) to be seen: the step's deadline decides. Failures stop the operation elsewhere.
  if (!last.unanswered) return Goal::kWaiting;
  // An attempt that was lost with an earlier life of the coordinator is nobody's silence.
  const auto unheard = std::count_if(attempts.begin(), attempts.end(), [&book](const IssuedAction* attempt) {
    return attempt->issued_at >= book.resumed_at;
  });
  return unheard < kForwardAttempts ? Goal::kIssue : Goal::kGaveUp;
}

StepResult NoAnswer(const ActBook& book, const std::string& purpose, absl::string_view what) {
  return StepResult::Failed(v1::RESULT_CODE_ACTION_FAILED,
                            absl::StrCat("the agent on ", book.LastAttempt(purpose)->host, " did not ", what,
                                         "; see its log: journalctl -u jettyfleet-agent"));
}

}  // namespace jettyfleet
