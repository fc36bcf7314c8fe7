// A rollout that paused at a failure goes on: another rollout, of the nodes that the first one did not finish. The
// first one has ended, and so has let go of the cluster, which an operator may have to mend before it can go on. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_CONTINUATION_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_CONTINUATION_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Returns true if the coordinator continues the stopped rollout without being asked.
bool ResumesByItself(const Operation& rollout);

// Who and why are left to the caller. FailedPrecondition, in one line: it did not pause, or nothing is left of it.
absl::StatusOr<v1::DrillSpec> ContinuationOf(const Operation& rollout);

// The id of the rollout that goes on with `rollout_id`: "ID-part2", then "ID-part3"; the same whoever asks, so that it
// is begun once.
std::string NextPartId(const std::string& rollout_id, const v1::DrillSpec& spec);

// The id of the rollback that follows a failed rollout; the same whoever asks, so that it is begun once.
std::string FollowingRollbackId(const std::string& rollout_id);
// Its tries are "ID", which is try 1, "ID-try2", and so on.
std::string NextTryId(const Operation& rollback);

// Describes `rollback` as the predecessor of its next attempt, for the field `retries` of that attempt's specification.
v1::Predecessor PredecessorOfNextTry(const Operation& rollback);

// For a rollout that ends now and has failed: what comes next, in one line. Empty where nothing does.
std::optional<v1::Remark> PauseRemark(const Operation& rollout, v1::OperationState outcome);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_CONTINUATION_H_
