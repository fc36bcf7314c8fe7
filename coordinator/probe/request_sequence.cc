#include "coordinator/probe/request_sequence.h"

#include <string>

#include "absl/algorithm/container.h"
#include "coordinator/probe/answer_origin.h"

namespace jettyfleet {

bool RequestSequence::Receive(const Answer& answer, absl::Time now, VirtualUser* user) const {
  const bool had_cookies = !user->cookies.Header(answer.target, now).empty();
  const std::string session(user->cookies.SessionValue());
  for (const std::string& cookie : answer.set_cookies) user->cookies.Store(cookie, answer.target, now);

  const Step& step = steps_[user->step];
  const bool is_refused = answer.failure.has_value() && (answer.status == 401 || answer.status == 403);
  const bool is_sent_away = IsRedirect(answer) && step.redirects == false;
  // Some applications show their login form in place of the page, with a new session.
  const bool is_other_page = answer.failure == RequestFailure::kUnexpected && user->cookies.SessionValue() != session;
  const bool is_logged_out = user->step > 0 && had_cookies && step.redirects.has_value() &&
                             !user->logged_out_at.has_value() && (is_refused || is_sent_away || is_other_page);
  if (is_logged_out) {
    user->logged_out_at = user->step;
    user->judge = SessionJudge();
  }
  if (is_logged_out || answer.failure.has_value()) user->step = 0;
  return is_logged_out;
}

SessionVerdict RequestSequence::Accept(const Answer& answer, const SessionEvidence& evidence, VirtualUser* user) {
  Step& step = steps_[user->step];
  if (!step.redirects.has_value()) step.redirects = IsRedirect(answer);
  if (user->logged_out_at == user->step) user->logged_out_at.reset();
  user->step = (user->step + 1) % steps_.size();
  return Excuse(user->judge.Judge(evidence), &step);
}

SessionVerdict RequestSequence::Excuse(SessionVerdict verdict, Step* step) {
  if (verdict == SessionVerdict::kUnknown || verdict == SessionVerdict::kEstablished) return verdict;
  if (!step->usual.has_value()) {
    const bool is_last_strict_step =
        absl::c_all_of(steps_, [&](const Step& other) { return &other == step || other.usual == verdict; });
    step->usual = is_last_strict_step ? SessionVerdict::kKept : verdict;
  }
  if (step->usual != verdict) return verdict;
  if (verdict == SessionVerdict::kLost) return SessionVerdict::kEstablished;
  return verdict == SessionVerdict::kRegressed ? SessionVerdict::kKept : verdict;
}

}  // namespace jettyfleet
