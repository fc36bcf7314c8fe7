// Decides when a lease is renewed, for the engine's steps and for quarantines alike.
#ifndef JETTYFLEET_COORDINATOR_HOLD_LEASE_RENEWAL_H_
#define JETTYFLEET_COORDINATOR_HOLD_LEASE_RENEWAL_H_

#include <optional>
#include <string>

#include "absl/time/time.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/lb_drain.h"
#include "coordinator/hold/leases.h"

namespace jettyfleet {

// Describes a lease as it was last requested or observed.
struct LeaseTerms {
  absl::Time ends_at = absl::InfiniteFuture();
  bool ends_with_coordinator = false;
};

// Describes what the caller needs of a lease.
struct LeaseNeed {
  // The lease is renewed when less than this is left.
  std::optional<absl::Duration> time_left;
  // The lease is renewed if its agent would end it after losing the coordinator.
  bool outlasts_coordinator = false;
  // The lease is renewed whatever its terms are, because it is known or suspected to be gone.
  bool is_lost = false;
};

// Summarizes the requests that were sent for one purpose.
struct RecentAttempts {
  bool is_pending = false;
  // This many attempts in a row have failed or got no answer, the last of them at `failed_at`.
  int failures = 0;
  absl::Time failed_at = absl::InfinitePast();
};

RecentAttempts RecentAttemptsAt(const ActBook& book, const std::string& purpose);

// Returns the earliest time for another attempt. The delay doubles with each failure, from 1 s to 8 s.
absl::Time NextAttemptAt(const RecentAttempts& attempts);

// Returns when to send a renewal. That is the infinite future if none is needed, or while one is in flight.
absl::Time NextRenewalAt(const LeaseTerms& lease, const LeaseNeed& need, const RecentAttempts& attempts);

bool IsLeaseOnServer(const Lease& lease, const LeasedServer& server);

// Renews the lease that keeps the server in maintenance if `need` asks for that. It returns Done if the lease meets the
// need, and Waiting while an answer or the next attempt is awaited. `purpose` is the prefix of the action's id.
StepResult RenewServerLease(const LbDrain& drain, const LeasedServer& server, const std::string& purpose,
                            v1::ActionIssued::Role role, const LeaseNeed& need, Reach* reach);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_HOLD_LEASE_RENEWAL_H_
