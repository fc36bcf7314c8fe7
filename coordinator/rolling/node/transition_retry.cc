#include "coordinator/rolling/node/transition_retry.h"

#include <algorithm>
#include <string>

namespace jettyfleet {

Goal JudgeGoalAcrossTransitions(const ActBook& book, const std::string& purpose, absl::Time fresh, bool seen) {
  const Goal goal = JudgeGoal(book, purpose, fresh, seen);
  const IssuedAction* const last = book.LastAttempt(purpose);
  const bool met_transition = last != nullptr && last->result.in_transition();
  const bool is_observed_since = met_transition && fresh >= std::max(last->ended_at, book.resumed_at);
  return goal == Goal::kWaiting && is_observed_since ? Goal::kIssue : goal;
}

}  // namespace jettyfleet
