// The durations and counts that only the rolling engine decides by, each with its reason; hold/timing.h has the others.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_TIMING_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_TIMING_H_

#include <algorithm>
#include <cstdint>

#include "absl/time/time.h"

namespace jettyfleet {

// An archive comes at 1 MiB/s at least, or at the rate in bytes per second that was asked for; 0: at none. It also has
// to be written and kept, which makes a little more.
inline absl::Duration StagingTime(uint64_t size, uint64_t rate) {
  constexpr uint64_t kSlowest = 1 << 20;
  const double seconds =
      static_cast<double>(size) / static_cast<double>(rate == 0 ? kSlowest : std::min(rate, kSlowest));
  return std::max(absl::Seconds(seconds) + absl::Minutes(3), absl::Minutes(20));
}
// Agents refuse what may take longer.
inline constexpr absl::Duration kLongestStaging = absl::Hours(1);
// For one node that has to be told again.
inline constexpr absl::Duration kStagingReserve = absl::Minutes(5);
// Nothing is read for it but what was changed since it was staged: an archive of 2 GiB takes 20 s from a disk with
// 100 MB/s.
inline constexpr absl::Duration kSwitchTimeout = absl::Seconds(30);
// A task's program may first bring its lists of packages up to date.
inline constexpr absl::Duration kTaskPlanTimeout = absl::Minutes(10);
// What was written into the CIB on the DC is read from it a moment later; after this somebody else has changed it.
inline constexpr absl::Duration kMarkPatience = absl::Seconds(10);
// Before the lease's end nothing is put in place any more: a rename, its sync, and the answer.
inline constexpr absl::Duration kSwitchReserve = absl::Seconds(5);
// With less than this left a switch is not begun.
inline constexpr absl::Duration kShortestSwitch = absl::Seconds(3);
// Earlier archives that nodes keep, for going back.
inline constexpr int kKeptReleases = 3;
// Fencing's device takes its time (the lab's: under 1 s, a power switch's: up to 20 s or so). With the act's window and
// the wait for its answer it must stay below what an old lock still has left.
inline constexpr absl::Duration kFenceActionTimeout = absl::Seconds(30);
// A cluster's daemon that was killed and whose node is still whole after this has recovered in place: pacemakerd starts
// it again within a second, and Corosync's membership takes 8 s to change (measured). So it is with a fencing whose
// answer is no longer waited for: nobody will begin it any more.
inline constexpr absl::Duration kDaemonSettle = absl::Seconds(12);

// Open requests get twice this time, which is enough for the usual long polls of 30 s.
inline constexpr absl::Duration kDefaultDrainDeadline = absl::Seconds(20);

// The shortest hold in the CIB that is worth beginning: the act's own window and a little to see it work.
inline constexpr absl::Duration kShortestHold = absl::Seconds(15);

inline constexpr absl::Duration kClientsPoll = absl::Seconds(1);
// So many answers are enough while all nodes serve, where nobody asks for a baseline's length: with fewer the 99th
// percentile is just the slowest one, and a hundred without a failure say, with 95 % certainty, that fewer than 3 %
// fail. What fails more rarely is found while a node is out. The baselines of one operation count together.
inline constexpr uint32_t kEnoughAnswers = 100;
inline constexpr absl::Duration kAnswersPoll = absl::Milliseconds(50);
// Traffic measured before a node once more, by a coordinator that was started again meanwhile: 150 requests at the
// usual rate, and an operator who waits for the drill to go on.
inline constexpr absl::Duration kBaselineAgain = absl::Seconds(3);
// Nothing is waited for by a timer alone longer than this.
inline constexpr absl::Duration kLongestSleep = absl::Seconds(5);

// nft, systemctl and a few files: 0.02 to 0.8 s on a busy lab (540 looks, median 0.14).
inline constexpr absl::Duration kLookTimeout = absl::Seconds(5);
// A node that is asked again may be overloaded. Both attempts together fit into the default limit of an audit.
inline constexpr absl::Duration kRepeatedLookTimeout = absl::Seconds(20);
// cibadmin, a copy of the CIB, and crm_simulate: 0.14 to 1.2 s on a busy lab (52 of them, median 0.35).
inline constexpr absl::Duration kPredictTimeout = absl::Seconds(10);
// A prediction that was made while the previous node returned is used if the node's turn comes within this time.
inline constexpr absl::Duration kEarlyPredictionCounts = absl::Seconds(3);
// What an audit has read is the next node's baseline for so long: what changes in between fails that node's audit.
inline constexpr absl::Duration kAuditCounts = absl::Seconds(2);
// What does not pass an audit is looked at again this often.
inline constexpr absl::Duration kAuditPoll = absl::Seconds(1);
// What has failed an audit may still be on its way: a timer that was stopped is unloaded a moment later, a change of
// the CIB reaches the nodes one after the other.
inline constexpr absl::Duration kAuditSettle = absl::Seconds(5);

// A bake time is extended by at most this until a node has given enough test answers to compare its response time.
inline constexpr absl::Duration kLongerForAnswers = absl::Seconds(30);
// A bake time is extended by at most this for a node that is slow, but keeps getting faster.
inline constexpr absl::Duration kLongestWarmUp = absl::Minutes(5);
// A rollout waits this long for the entire site to recover, and then pauses.
inline constexpr absl::Duration kLongestSiteProblem = absl::Minutes(2);
// By default it waits as long for other trouble that it has not caused, such as an agent that is away.
inline constexpr absl::Duration kDefaultTroubleDeadline = kLongestSiteProblem;
// A site problem that keeps coming back is waited for this many times as long.
inline constexpr int kLongestRecurrence = 3;
// A rollback that a person has started watches its first node for this long, because the release that it restores may
// no longer work.
inline constexpr absl::Duration kFirstBakeOfRollback = absl::Seconds(5);
// A bake time is extended by at most this, to get enough real requests or to settle a suspicion.
inline constexpr absl::Duration kLongerForRealTraffic = absl::Minutes(2);
// This shorter extension applies if most faults would have shown already, or could only affect one node.
inline constexpr absl::Duration kLongerToConfirm = absl::Seconds(30);
// What is slower by less than this is not called so, however fast it was: on a busy machine the response times of two
// runs of the same application differ by a few milliseconds (measured).
inline constexpr absl::Duration kLeastSlower = absl::Milliseconds(20);

// Requests in flight when the traffic ends are waited for this long.
inline constexpr absl::Duration kTrafficEndWait = absl::Seconds(10);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_TIMING_H_
