#include "coordinator/hold/lock.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"

namespace jettyfleet {
namespace {

using Result = v1::ActionResult;

// A lock with less left than this part of its time, 20 s of a drill's, is as good as lost: what is in flight must end
// under it.
constexpr int kReservePart = 6;

// The CIB decides whether the lock still stands. An agent also refuses a renewal if it was merely busy for too long,
// and nobody reports a lock that was removed by hand or overwritten with an older copy of the configuration.
struct LockLook {
  // This is unspecified if the CIB has not been read recently enough.
  v1::Answer stands = v1::ANSWER_UNSPECIFIED;
  // This is the lock in the CIB, whoever holds it, or nullptr.
  const v1::CibEntryFact* lock = nullptr;
};

std::string AcquirePurpose(const ActBook& book) { return absl::StrCat(book.id, "/lock/acquire"); }
std::string RenewPurpose(const ActBook& book) { return absl::StrCat(book.id, "/lock/renew"); }
std::string ReleasePurpose(const ActBook& book) { return absl::StrCat(book.id, "/lock/release"); }

std::string HeldBy(const v1::CibEntryFact& lock) {
  return absl::StrCat("operation ", lock.operation_id(), " of coordinator ", lock.holder(),
                      " holds the cluster's lock until ",
                      absl::FormatTime("%Y-%m-%d %H:%M:%SZ", FromProto(lock.ends_at()), absl::UTCTimeZone()),
                      "; wait until it ends, or abort it");
}

void AskForLock(const HostView& dc, bool renews, const LockOptions& options, Reach* reach) {
  // An action that is in flight has to end under the lock, however long the operator allows it to take.
  const absl::Duration duration = options.duration.value_or(std::max(kLockDuration, 4 * reach->book.change_timeout));
  v1::Action action;
  const auto fill = [&](auto* request) {
    request->set_holder(reach->view.coordinator_uuid);
    *request->mutable_duration() = ToProto(duration);
  };
  renews ? fill(action.mutable_renew_lock()) : fill(action.mutable_acquire_lock());
  reach->Act(dc.host, "", renews ? RenewPurpose(reach->book) : AcquirePurpose(reach->book), action,
             options.action_timeout);
}

// Waits for a DC with quorum whose facts are recent; nullptr until then, and a verdict once that takes too long. The
// wait begins when an earlier attempt at the lock is over: `asked_at`.
const HostView* AwaitDc(absl::Duration timeout, Reach* reach, LockVerdict* verdict, absl::Time asked_at) {
  const absl::Time since = std::max({reach->book.began_at, reach->book.resumed_at, asked_at});
  reach->AskAllNodes(Reach::Fact::kCluster, kGatePoll, since);
  const HostView* dc = DcView(reach->view);
  if (dc != nullptr && dc->fresh.cluster >= since) return dc;
  const absl::Time deadline = since + timeout;
  if (reach->now >= deadline) {
    *verdict = MakeStop(v1::RESULT_CODE_QUORUM_AT_RISK,
                        absl::StrCat("there was no DC with quorum for ", absl::FormatDuration(reach->now - since),
                                     "; 'jettyfleet status' shows which agents are connected"));
  }
  reach->WakeAt(deadline);
  return nullptr;
}

// An agent runs one action at a time, and refuses one whose start deadline has passed by its turn. That happens behind
// a slow command of the previous coordinator process. A refusal because of a wrong clock comes before the deadline.
bool WasRefusedAfterWaiting(const IssuedAction& attempt) {
  return attempt.Answered(Result::OUTCOME_REFUSED) && !attempt.result.has_lock() &&
         attempt.ended_at > FromProto(attempt.action.not_after());
}

// The last attempt has not shown who holds the lock, so the CIB decides.
LockVerdict LookForLock(const IssuedAction& last, int attempts, absl::Duration timeout, const LockOptions& options,
                        Reach* reach) {
  LockVerdict verdict;
  const HostView* dc = AwaitDc(timeout, reach, &verdict, last.ended_at);
  if (dc == nullptr) return verdict;
  const absl::Time since = std::max(last.ended_at, reach->book.resumed_at);
  reach->Ask(*dc, Reach::Fact::kCib, kGatePoll, since);
  const std::string& error = dc->report.cib().error();
  if (dc->fresh.cib < since || !error.empty()) {
    // The wait for the DC may have used up one timeout, so the CIB gets a second one.
    const absl::Time deadline = since + 2 * timeout;
    reach->WakeAt(deadline);
    if (reach->now < deadline) return std::nullopt;
    return MakeStop(v1::RESULT_CODE_AGENT_NOT_REPORTING,
                    absl::StrCat("the CIB could not be read on ", dc->host, " (", error.empty() ? "no answer" : error,
                                 "), so it is unknown who holds the cluster's lock; see the agent's log on that node: "
                                 "journalctl -u jettyfleet-agent"));
  }
  const v1::CibEntryFact* lock = FindLock(*dc);
  // A lock that has ended holds nobody up, and whoever acquires the lock replaces it.
  if (lock != nullptr && lock->has_ends_at() && FromProto(lock->ends_at()) <= reach->now) lock = nullptr;
  if (lock != nullptr && !IsLockOf(*lock, reach->view, reach->book.id)) {
    return MakeStop(v1::RESULT_CODE_CLUSTER_IN_USE, HeldBy(*lock));
  }
  if (attempts >= kForwardAttempts) {
    return MakeStop(v1::RESULT_CODE_ACTION_FAILED,
                    absl::StrCat("the agent on ", last.host, " did not answer ", attempts,
                                 " attempts to take the lock in time; see its log: journalctl -u jettyfleet-agent"));
  }
  AskForLock(*dc, /*renews=*/lock != nullptr, options, reach);
  return std::nullopt;
}

// Only one operation of a coordinator is under way on a cluster: another's lock of ours belongs to one that has ended.
bool IsOfEndedOperation(const v1::CibEntryFact& lock, const Reach& reach) {
  return lock.holder() == reach.view.coordinator_uuid && lock.operation_id() != reach.book.id;
}

// `lock`: what the CIB holds instead; nullptr: none.
std::string WhyLost(const v1::CibEntryFact* lock, const Reach& reach) {
  if (lock != nullptr && !IsOfEndedOperation(*lock, reach)) return HeldBy(*lock);
  return absl::StrCat(lock == nullptr ? "it was removed from the CIB, or "
                                      : absl::StrCat("the lock of finished operation ", lock->operation_id(),
                                                     " has reappeared in the CIB: "),
                      "a pcs command wrote back an older copy of the configuration");
}

LockLook LookWhetherItStands(Reach* reach) {
  absl::Time since = reach->book.resumed_at;
  bool refused = false;
  for (const IssuedAction& action : reach->book.actions) {
    if (!action.ended || (!action.action.has_acquire_lock() && !action.action.has_renew_lock())) continue;
    since = std::max(since, action.ended_at);
    refused = action.Answered(Result::OUTCOME_REFUSED);
  }
  if (refused) reach->AskAllNodes(Reach::Fact::kCluster, kGatePoll, since);
  const HostView* const dc = DcView(reach->view);
  if (dc == nullptr) return {};
  reach->Ask(*dc, Reach::Fact::kCib, kLockLook, since);
  if (dc->fresh.cib < since || !dc->report.cib().error().empty()) return {};
  const v1::CibEntryFact* const lock = FindLock(*dc);
  return {lock != nullptr && IsLockOf(*lock, reach->view, reach->book.id) ? v1::ANSWER_YES : v1::ANSWER_NO, lock};
}

// A configuration from before the last renewal was written back.
bool IsSetBack(const LockState& lock, const LockLook& look) {
  return look.stands == v1::ANSWER_YES && look.lock->has_ends_at() &&
         FromProto(look.lock->ends_at()) < lock.promised_end;
}

// Renews it once half of its time is over, or when somebody has set it back.
void RenewWhenDue(const LockState& lock, const LockLook& look, const LockOptions& options, Reach* reach) {
  const IssuedAction* const last = reach->book.LastAttempt(RenewPurpose(reach->book));
  const bool set_back = IsSetBack(lock, look);
  const absl::Time due = set_back ? reach->now : lock.earliest_end - lock.duration / 2;
  reach->WakeAt(due);
  if (reach->now < due || (last != nullptr && !last->ended)) return;
  // A failed renewal is tried again, but not in a tight loop.
  if (last != nullptr && (set_back || last->ended_at > due) && reach->now < last->ended_at + kGatePoll) {
    reach->WakeAt(last->ended_at + kGatePoll);
    return;
  }
  const HostView* dc = DcView(reach->view);
  if (dc != nullptr && dc->fresh.cluster >= reach->book.resumed_at) {
    return AskForLock(*dc, /*renews=*/true, options, reach);
  }
  reach->AskAllNodes(Reach::Fact::kCluster, kGatePoll, reach->book.resumed_at);
}

// The lock was refused because of one that is left of an ended operation, and which is being removed. False: it was
// not, or that takes too long.
bool AwaitRemoval(const IssuedAction& refused, absl::Duration timeout, const LockOptions& options, Reach* reach) {
  const absl::Time since = std::max(reach->book.began_at, reach->book.resumed_at);
  const absl::Time deadline = std::max(since, options.take_since) + timeout;
  if (!refused.Answered(Result::OUTCOME_REFUSED) || !refused.result.has_lock() ||
      !IsOfEndedOperation(refused.result.lock(), *reach) || reach->now >= deadline) {
    return false;
  }
  reach->WakeAt(deadline);
  LockVerdict none;  // the deadline is the same, and has not come
  const HostView* const dc = AwaitDc(timeout, reach, &none, options.take_since);
  if (dc == nullptr) return true;
  reach->Ask(*dc, Reach::Fact::kCib, kGatePoll, refused.ended_at);
  const v1::CibEntryFact* const lock = FindLock(*dc);
  const bool gone = lock == nullptr || !IsOfEndedOperation(*lock, *reach);
  if (dc->fresh.cib >= refused.ended_at && dc->report.cib().error().empty() && gone) {
    AskForLock(*dc, /*renews=*/false, options, reach);
  }
  return true;
}

}  // namespace

absl::Time LockState::ReserveBegins() const { return earliest_end - duration / kReservePart; }

LockState JudgeLock(const ActBook& book) {
  LockState state;
  for (const IssuedAction& action : book.actions) {
    if (action.action.has_release_lock() && action.Answered(Result::OUTCOME_DONE)) state = LockState();
    if (!action.action.has_acquire_lock() && !action.action.has_renew_lock()) continue;
    if (action.Answered(Result::OUTCOME_REFUSED) || action.Answered(Result::OUTCOME_UNIMPLEMENTED)) continue;
    state.may_stand = true;
    const absl::Duration duration = FromProto(action.action.has_acquire_lock() ? action.action.acquire_lock().duration()
                                                                               : action.action.renew_lock().duration());
    state.latest_end = std::max(state.latest_end,
                                FromProto(action.action.not_after()) + FromProto(action.action.timeout()) + duration);
    if (!action.Answered(Result::OUTCOME_DONE)) continue;
    state.held = true;
    state.duration = duration;
    if (action.result.has_lease_ends_at()) state.promised_end = FromProto(action.result.lease_ends_at());
    state.earliest_end = std::max(state.earliest_end, action.issued_at + duration);
  }
  // Or before it could be renewed.
  const absl::Duration renewal = book.is_stopped() ? absl::ZeroDuration() : kCibActionTimeout;
  state.ran_out_unwatched = state.held && state.ReserveBegins() <= book.resumed_at + renewal;
  state.held = state.held && !state.ran_out_unwatched;
  return state;
}

LockVerdict TakeLock(absl::Duration timeout, Reach* reach, const LockOptions& options) {
  const bool ran_out = JudgeLock(reach->book).ran_out_unwatched;
  const IssuedAction* last = nullptr;
  int attempts = 0;
  for (const IssuedAction& action : reach->book.actions) {
    if (action.issued_at < options.take_since) continue;
    // The lock was released at the operation's end, which a coordinator that died there did not record.
    if (action.action.has_release_lock() && action.Answered(Result::OUTCOME_DONE)) {
      last = nullptr;
      attempts = 0;
    }
    if (!action.action.has_acquire_lock() && !action.action.has_renew_lock()) continue;
    last = &action;
    if (!ran_out || action.issued_at >= reach->book.resumed_at) ++attempts;
  }
  if (last == nullptr) {
    LockVerdict verdict;
    const HostView* const dc = AwaitDc(timeout, reach, &verdict, options.take_since);
    if (dc != nullptr) AskForLock(*dc, /*renews=*/false, options, reach);
    return verdict;
  }
  if (!last->ended) return std::nullopt;  // its answer, or its deadline, wakes the operation
  const bool is_of_before = ran_out && last->issued_at < reach->book.resumed_at;
  if (last->unanswered || is_of_before || WasRefusedAfterWaiting(*last)) {
    return LookForLock(*last, attempts, timeout, options, reach);
  }
  if (AwaitRemoval(*last, timeout, options, reach)) return std::nullopt;
  const std::string who = last->result.has_lock() ? HeldBy(last->result.lock()) : last->result.message();
  return MakeStop(!last->Answered(Result::OUTCOME_REFUSED) ? v1::RESULT_CODE_ACTION_FAILED
                  : last->result.has_lock()                ? v1::RESULT_CODE_CLUSTER_IN_USE
                                                           : v1::RESULT_CODE_GATE_CLOSED,
                  absl::StrCat("the cluster's lock could not be taken on ", last->host, ": ", who));
}

LockVerdict KeepLock(Reach* reach, const LockOptions& options) {
  const LockState lock = JudgeLock(reach->book);
  const LockLook look = LookWhetherItStands(reach);
  if (look.stands == v1::ANSWER_NO) {
    return MakeStop(v1::RESULT_CODE_CLUSTER_CHANGED,
                    absl::StrCat("the operation's lock is gone: ", WhyLost(look.lock, *reach)));
  }
  if (reach->now >= lock.ReserveBegins()) {
    return MakeStop(v1::RESULT_CODE_CLUSTER_CHANGED, "the cluster's lock could not be renewed in time");
  }
  reach->WakeAt(lock.ReserveBegins());
  RenewWhenDue(lock, look, options, reach);
  return std::nullopt;
}

void KeepLockToTheEnd(Reach* reach, const LockOptions& options) {
  const LockState lock = JudgeLock(reach->book);
  if (!lock.held) return;
  const LockLook look = LookWhetherItStands(reach);
  if (look.stands != v1::ANSWER_NO) RenewWhenDue(lock, look, options, reach);
}

bool GiveLockBack(Reach* reach, std::string* remark, const LockOptions& options) {
  LockState lock = JudgeLock(reach->book);
  const std::vector<const IssuedAction*> releases = reach->book.Attempts(ReleasePurpose(reach->book));
  const IssuedAction* last = releases.empty() ? nullptr : releases.back();
  if (options.inherited_until.has_value() && (last == nullptr || !last->Answered(Result::OUTCOME_DONE))) {
    lock.may_stand = true;
    lock.latest_end = std::max(lock.latest_end, *options.inherited_until);
  }
  if (!lock.may_stand) return true;
  const HostView* dc = DcView(reach->view);
  const bool over = reach->now >= lock.latest_end + kLeaseEndMargin;
  if (over || static_cast<int>(releases.size()) >= options.release_attempts) {
    if (!over && !last->ended) return false;
    *remark = absl::StrCat("the cluster's lock could not be released; it expires no later than ",
                           absl::FormatTime("%H:%M:%SZ", lock.latest_end, absl::UTCTimeZone()));
    return true;
  }
  reach->WakeAt(lock.latest_end + kLeaseEndMargin);
  if (last != nullptr && !last->ended) {
    // Its answer is waited for, unless it can no longer come on the stream that it went out on. A second does no harm.
    const HostView* const asked = ConnectedNode(reach->view, last->host);
    if (asked == nullptr || asked->connected_at <= last->issued_at) return false;
  }
  if (last != nullptr && last->ended && reach->now < last->ended_at + kGatePoll) {
    reach->WakeAt(last->ended_at + kGatePoll);
    return false;
  }
  // An acquisition that may still run would take the lock again after its release.
  for (const IssuedAction& action : reach->book.actions) {
    if (!action.ended && !action.undo && action.node.empty()) return false;
  }
  if (dc == nullptr || dc->fresh.cluster < reach->book.resumed_at) {
    reach->AskAllNodes(Reach::Fact::kCluster, kGatePoll, reach->book.resumed_at);
    return false;
  }
  v1::Action action;
  action.mutable_release_lock()->set_holder(reach->view.coordinator_uuid);
  reach->Undo(dc->host, "", ReleasePurpose(reach->book), action, options.action_timeout);
  return false;
}

}  // namespace jettyfleet
