// The lock that a change holds in its cluster's own CIB: taken before the first gate, renewed while it goes on,
// released at the end. Pure.
#ifndef JETTYFLEET_COORDINATOR_HOLD_LOCK_H_
#define JETTYFLEET_COORDINATOR_HOLD_LOCK_H_

#include <optional>
#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/reach.h"

namespace jettyfleet {

// By what agents have answered.
struct LockState {
  // An agent has confirmed it.
  bool held = false;
  // It had run out, or nearly, when this coordinator took the change up: nobody was there to renew it. Not held then.
  bool ran_out_unwatched = false;
  // It may stand in the CIB under our name.
  bool may_stand = false;
  // As it was taken or renewed last.
  absl::Duration duration;
  // Held until this at least; not held after `latest_end`.
  absl::Time earliest_end = absl::InfinitePast();
  absl::Time latest_end = absl::InfinitePast();
  // What the last confirmation said: a CIB that tells an earlier end was written back from before it.
  absl::Time promised_end = absl::InfinitePast();

  // So long before the end it can no longer be relied on.
  absl::Time ReserveBegins() const;
};

// What the CIB says of it, which decides: an agent refuses a renewal where the lock is gone, but also where it was busy
// with another act for longer than the renewal was good for; and whoever removes the lock by the runbook, or writes
// back a configuration that was read before it was taken, tells nobody.
struct LockLook {
  v1::Answer stands = v1::ANSWER_UNSPECIFIED;  // unspecified: the CIB has not been read since
  const v1::CibEntryFact* lock = nullptr;      // what it holds, whoever's; null: none
};
LockLook LookAtLock(const HostView& dc, const std::string& coordinator, const std::string& operation, absl::Time since);

enum class LockMove {
  kNone,
  kRenew,    // half of its time is over, or somebody has set it back
  kGone,     // the CIB no longer holds it
  kTooLate,  // it was not renewed in time
};
LockMove NextForLock(const LockState& lock, const LockLook& look, absl::Time now);

LockState JudgeLock(const ActBook& book);

// For how long it is taken: what is in flight has to end under it. `change_timeout`: as ActBook has it.
absl::Duration LockTime(absl::Duration change_timeout);

// The action that takes the lock for this coordinator, or that `renews` it.
v1::Action LockRequest(const ClusterView& view, bool renews, absl::Duration duration);

// Why a change cannot go on for want of its lock; nullopt: nothing speaks against it.
using LockVerdict = std::optional<v1::StopRequested>;

// Works on getting the lock, for which a DC with quorum is waited for as long as `patience`. The verdict says who holds
// it.
LockVerdict TakeLock(absl::Duration patience, Reach* reach);

// Renews the lock at half its time, or when somebody has set it back. The verdict says how it was lost.
LockVerdict KeepLock(Reach* reach);

// The same once there is nothing left to be stopped: while a stopped operation restores, and while one finishes. Undo
// needs no lock, but nobody else is to begin under it. What is lost stays lost.
void KeepLockToTheEnd(Reach* reach);

// Works on releasing the lock. True when it is released or given up (it ends by itself); says which in `remark`.
bool GiveLockBack(Reach* reach, std::string* remark);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_HOLD_LOCK_H_
