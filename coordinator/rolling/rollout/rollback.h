// Taking a rollout back: another rollout, which gives each node what it had before. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_ROLLBACK_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_ROLLBACK_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Of every node that `rollout` changed, or may have changed, newest first; who and why are left to the caller.
// `earlier` are the parts that it went on with (continuation.h), newest first: what they changed is taken back with it.
// FailedPrecondition, in one line: it is no rollout of an archive, has not ended, or there is nothing to go back to.
absl::StatusOr<v1::DrillSpec> RollbackOf(const Operation& rollout, const std::vector<Operation>& earlier = {});

// Returns the rollback that follows the ended rollout by itself, or nullopt if none does. `earlier` is as above.
std::optional<v1::DrillSpec> AutomaticRollbackOf(const Operation& rollout, const std::vector<Operation>& earlier = {});

// Returns the refusal of a rollback that would remove `release`, which is marked with --cannot-go-back.
absl::Status CannotGoBackError(const std::string& release);

// Adds the nodes that have caught up with any part of `rollout` since it ended, or have skipped it for a newer one of
// `deployments`. The newest operation is last in `later`, and `stored` has the digests that nodes can fetch.
void AddCaughtUp(const Operation& rollout, const v1::ListOperationsResponse& later,
                 const std::vector<v1::Deployment>& deployments, const std::set<std::string>& stored,
                 v1::DrillSpec* back);

// Lets a person roll back the other nodes of a failed release after its rollback has stopped at a broken node. That
// node has its previous release already, and would stop the rollback again. It stays in if no other node is left.
void LeaveOutNodesThatFailedRollback(const Operation& rollout, const ClusterView& view, v1::DrillSpec* back);

// A rollback inherits the `min_serving` of its deployment. If too few nodes are left for that, this lowers it as far as
// necessary, but not below the value in the current description.
void LowerUnreachableMinServing(const ClusterView& view, v1::DrillSpec* back);

// `releases`, by resource, after that operation has ended. A rollout that is taken back by itself counts only once that
// has failed.
void NoteRelease(const Operation& ended, std::map<std::string, ClusterView::NewRelease>* releases);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_ROLLBACK_H_
