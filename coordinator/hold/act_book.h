// Orders of an operation, or of another change of a cluster, to agents, and their answers. What it may have in
// force follows from that (leases.h, lock.h). Plain values; no clock, no I/O.
#ifndef JETTYFLEET_COORDINATOR_HOLD_ACT_BOOK_H_
#define JETTYFLEET_COORDINATOR_HOLD_ACT_BOOK_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "coordinator/hold/step_result.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

struct IssuedAction {
  std::string host;  // whose agent was told
  std::string node;  // the node being visited; empty for the lock
  // The action's id without its attempt: what it is for.
  std::string purpose;
  v1::ActionIssued::Role role = v1::ActionIssued::ROLE_ORDINARY;
  v1::Action action;
  bool undo = false;
  absl::Time issued_at;

  bool ended = false;
  // No answer came: the outcome is unknown until observed.
  bool unanswered = false;
  absl::Time ended_at = absl::InfiniteFuture();
  v1::ActionResult result;
  // Of a visit that came to nothing: what takes the node out is asked for anew.
  bool of_past_visit = false;

  // Returns when to give up on the agent's reply: the action's latest start, plus its timeout and a grace period. An
  // undo has no latest start and counts from when it was sent, which is safe because it may be repeated.
  absl::Time ReplyDeadline() const;
  bool only_looks() const {
    return action.has_look_at_fault_means() || action.has_look_at_leftovers() || action.has_predict_transition() ||
           action.has_stage_archive() || action.has_plan_task() || action.has_run_smoke_test();
  }
  bool Answered(v1::ActionResult::Outcome outcome) const { return ended && !unanswered && result.outcome() == outcome; }
};

struct ActBook {
  std::string id;  // of the operation
  std::string cluster;
  // Its author and the reason, for its records. Empty: an operation, which its coordinator records for itself.
  std::string who;
  std::string why;
  // For what pcs writes, as its operator said; zero: by what the host needs.
  absl::Duration change_timeout;
  absl::Time began_at = absl::InfinitePast();
  // A coordinator took it up again: what was seen before that does not count. InfinitePast: none has.
  absl::Time resumed_at = absl::InfinitePast();
  // The change only gives back since then. InfinitePast: it goes on.
  absl::Time stop_at = absl::InfinitePast();
  std::vector<IssuedAction> actions;  // in the order in which they were issued

  bool is_stopped() const { return stop_at != absl::InfinitePast(); }
  bool AwaitsAnswer() const;
  const IssuedAction* FindAction(const std::string& action_id) const;
  // All attempts at one purpose, oldest first, without those of past visits.
  std::vector<const IssuedAction*> Attempts(const std::string& purpose) const;

  // nullptr: there was none.
  const IssuedAction* LastAttempt(const std::string& purpose) const;
  // Some attempt at it was not refused.
  bool MayHaveRun(const std::string& purpose) const;
  // What was read before this does not show how the last attempt came out.
  absl::Time ShownSince(const std::string& purpose) const;

  // Takes the records ActionIssued and ActionEnded; others do not concern it. InvalidArgument: the record does not
  // follow from those before it.
  absl::Status Note(const v1::JournalRecord& record);
};

// One of its records, to be filled in.
v1::JournalRecord RecordOf(const ActBook& book, absl::Time now);

absl::Status DoesNotFollow(const v1::JournalRecord& record, absl::string_view why);

enum class Goal {
  kIssue,    // nothing is under way and the fresh state asks for the action
  kWaiting,  // an answer or a fresh observation is awaited
  kMet,
  kGaveUp,  // the outcome stayed unknown too often
};

// `fresh` is when the goal's state was last read and `seen` whether it showed the goal.
Goal JudgeGoal(const ActBook& book, const std::string& purpose, absl::Time fresh, bool seen);

// Returns the failure for a goal that was given up: "the agent on HOST did not WHAT".
StepResult NoAnswer(const ActBook& book, const std::string& purpose, absl::string_view what = "answer");

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_HOLD_ACT_BOOK_H_
