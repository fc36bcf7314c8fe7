#include "coordinator/rolling/real_traffic/site_condition.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kRecentTime = absl::Seconds(5);
constexpr absl::Duration kCalmTime = absl::Seconds(5);
// Fewer failures are chance, such as a pause of one JVM.
constexpr double kFewestFailures = 3;
// The failing part of the requests has to exceed twice the usual one by this.
constexpr double kLeastFailingPart = 0.05;
// If the updated nodes answer this many requests without a failure, only the old release has a problem.
constexpr double kRequestsThatClearUpdatedNodes = 20;

bool IsFarBeyondUsual(const RequestCost& recent, const RequestCost& usual) {
  const double expected = recent.requests * (usual.cost + 2 * std::sqrt(usual.cost)) / std::max(1.0, usual.requests);
  return recent.cost >= kFewestFailures && recent.cost > 2 * expected + kLeastFailingPart * recent.requests;
}

std::string PartOf(const RequestCost& failures) {
  return absl::StrCat(std::llround(failures.cost), " of ", std::llround(std::max(failures.requests, failures.cost)));
}

}  // namespace

void SiteCondition::Add(const Interval& interval, absl::Time now) {
  if (interval.is_before_change) {
    usual_errors_.Add(interval.errors);
    usual_lost_sessions_.Add(interval.lost_sessions);
  }
  recent_.push_back({interval, now, /*is_usual=*/!problem_.has_value()});
  for (; absl::AbsDuration(now - recent_.front().at) >= kRecentTime; recent_.pop_front()) {
    const TimedInterval& old = recent_.front();
    const bool was_disturbed = disturbance_.has_value() && old.at <= disturbance_->until;
    if (!old.is_before_change && !was_disturbed) usual_lost_sessions_.Add(old.lost_sessions);
    if (!old.is_usual) continue;
    if (!old.is_before_change) usual_errors_.Add(old.errors);
    usual_test_failures_.Add(old.test_failures);
  }
  Interval sum;
  for (const Interval& one : recent_) {
    if (!one.is_before_change) sum.errors.Add(one.errors);
    sum.test_failures.Add(one.test_failures);
    sum.test_timeouts += one.test_timeouts;
    sum.lost_sessions.Add(one.lost_sessions);
    sum.updated_nodes.Add(one.updated_nodes);
  }
  // Jetty answers with a new session while its store is away. A node that leaves costs each user one session at most.
  if (interval.lost_sessions.cost > 0 && sum.lost_sessions.cost > interval.test_users &&
      IsFarBeyondUsual(sum.lost_sessions, usual_lost_sessions_)) {
    NoteDisturbance("test requests keep losing their sessions", now);
  }
  // Going on is then the cure, as when a migration has broken the old release.
  const bool only_old_release_fails =
      sum.updated_nodes.cost <= 0 && sum.updated_nodes.requests >= kRequestsThatClearUpdatedNodes;
  if (only_old_release_fails) return EndIfCalm(now);
  if (interval.errors.cost > 0 && IsFarBeyondUsual(sum.errors, usual_errors_)) {
    Note("real requests fail regardless of the release",
         absl::StrCat(PartOf(sum.errors), " got 5xx or no response within 5s"), now);
  } else if (interval.test_failures.cost > 0 && IsFarBeyondUsual(sum.test_failures, usual_test_failures_)) {
    const bool are_timeouts = sum.test_timeouts > sum.test_failures.cost / 2;
    Note("test requests fail regardless of the release",
         absl::StrCat(PartOf(sum.test_failures), are_timeouts ? " took longer than traffic.timeout" : " failed",
                      " within 5s"),
         now);
  }
  EndIfCalm(now);
}

void SiteCondition::AddFailingMajority(const std::vector<std::string>& failing, absl::Time now) {
  if (!failing.empty()) {
    Note("most nodes fail their health check", absl::StrJoin(failing, ", "), now);
    disturbance_->has_failed_health_checks = true;
  }
  EndIfCalm(now);
}

void SiteCondition::Note(std::string symptom, std::string figures, absl::Time now) {
  for (TimedInterval& interval : recent_) interval.is_usual = false;
  last_symptom_at_ = now;
  NoteDisturbance(symptom, now);
  if (!problem_.has_value()) problem_ = {.since = now, .symptom = symptom};
  // The first symptom stays, so that the text of the wait does not change every second.
  if (problem_->symptom == symptom) problem_->figures = std::move(figures);
}

void SiteCondition::NoteDisturbance(std::string symptom, absl::Time now) {
  if (!disturbance_.has_value() || absl::AbsDuration(now - disturbance_->until) >= kCalmTime) {
    // A symptom sums up the recent time, at whose beginning the cause may already have been there.
    disturbance_ = {.since = now - kRecentTime, .symptom = std::move(symptom)};
  }
  disturbance_->until = now;
}

void SiteCondition::EndIfCalm(absl::Time now) {
  if (!problem_.has_value() || absl::AbsDuration(now - last_symptom_at_) < kCalmTime) return;
  if (earlier_problem_.empty()) {
    const absl::Duration length = absl::Ceil(last_symptom_at_ - problem_->since + absl::Seconds(1), absl::Seconds(1));
    earlier_problem_ = absl::StrCat("the entire site had a problem for about ", absl::FormatDuration(length), ": ",
                                    problem_->symptom, " (", problem_->figures, ")");
  }
  problem_.reset();
}

}  // namespace jettyfleet
