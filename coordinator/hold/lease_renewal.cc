#include "coordinator/hold/lease_renewal.h"

#include <algorithm>

#include "coordinator/hold/lb_action.h"
#include "coordinator/hold/timing.h"

namespace jettyfleet {
namespace {

// An agent briefly refuses a renewal while it ends the previous lease, so the first retry comes soon.
constexpr absl::Duration kFirstRetryDelay = absl::Seconds(1);
constexpr int kMaxRetryDoublings = 3;

LeaseTerms RequestedTermsOf(const LeasedServer& server, const ActBook& book) {
  for (const Lease& lease : LeasesOf(book)) {
    if (!IsLeaseOnServer(lease, server)) continue;
    return {lease.earliest_end, lease.acts.back()->action.set_lb_server().ends_in_silence()};
  }
  return {};
}

}  // namespace

RecentAttempts RecentAttemptsAt(const ActBook& book, const std::string& purpose) {
  RecentAttempts recent;
  for (const IssuedAction* const attempt : book.Attempts(purpose)) {
    recent.is_pending = !attempt->ended;
    if (!attempt->ended) continue;
    recent.failures = attempt->Answered(v1::ActionResult::OUTCOME_DONE) ? 0 : recent.failures + 1;
    recent.failed_at = attempt->ended_at;
  }
  return recent;
}

absl::Time NextAttemptAt(const RecentAttempts& attempts) {
  if (attempts.is_pending) return absl::InfiniteFuture();
  if (attempts.failures == 0) return absl::InfinitePast();
  return attempts.failed_at + kFirstRetryDelay * (1 << std::min(attempts.failures - 1, kMaxRetryDoublings));
}

absl::Time NextRenewalAt(const LeaseTerms& lease, const LeaseNeed& need, const RecentAttempts& attempts) {
  absl::Time due = need.time_left.has_value() ? lease.ends_at - *need.time_left : absl::InfiniteFuture();
  if (need.is_lost || (need.outlasts_coordinator && lease.ends_with_coordinator)) due = absl::InfinitePast();
  return std::max(due, NextAttemptAt(attempts));
}

bool IsLeaseOnServer(const Lease& lease, const LeasedServer& server) {
  return lease.at_balancer() && lease.node == server.node && lease.host == server.host &&
         lease.backend == server.backend;
}

StepResult RenewServerLease(const LbDrain& drain, const LeasedServer& server, const std::string& purpose,
                            v1::ActionIssued::Role role, const LeaseNeed& need, Reach* reach) {
  if (server.is_foreign) return StepResult::Done();
  const RecentAttempts attempts = RecentAttemptsAt(reach->book, purpose);
  const LeaseTerms terms = RequestedTermsOf(server, reach->book);
  // After a failed renewal, the requested terms may not be in force.
  LeaseNeed present_need = need;
  present_need.is_lost |= attempts.failures > 0;
  const absl::Time due = NextRenewalAt(terms, present_need, attempts);
  if (reach->now < due) {
    if (due != absl::InfiniteFuture()) reach->WakeAt(due);
    return StepResult::DoneIf(!attempts.is_pending && attempts.failures == 0, "a load balancer to renew its lease");
  }
  if (server.lb == nullptr) return StepResult::Waiting("the agent of a load balancer to connect");

  ServerChange change = MakeLeasedServerChange(drain, server, v1::LbServerFact::ADMIN_STATE_MAINT);
  // A renewal never weakens a lease that outlasts the coordinator.
  change.ends_in_silence &= terms.ends_with_coordinator && !need.outlasts_coordinator;
  reach->Act(server.host, server.node, purpose, SetServerAction(change), kLbActionTimeout, role);
  return StepResult::Recorded("a change of a server's state");
}

}  // namespace jettyfleet
