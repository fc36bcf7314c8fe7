// Keeps, for each resource, the wanted release and the releases that have served before it.
#ifndef JETTYFLEET_COORDINATOR_RELEASES_HISTORY_H_
#define JETTYFLEET_COORDINATOR_RELEASES_HISTORY_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/holds.pb.h"

namespace jettyfleet {

// The history keeps this many entries for each target.
inline constexpr int kLongestHistory = 100;

// Returns an empty history if jettyfleet has not deployed to the resource.
const v1::ReleaseHistory& HistoryOf(const ClusterView& view, const std::string& resource);

// Returns the release that was wanted at `target` at that time, or null if none is known.
const v1::ReleaseHistory::Entry* WantedAt(const v1::ReleaseHistory& history, const std::string& target,
                                          absl::Time time = absl::InfiniteFuture());

// Returns the latest entry of that release, or null if it has not served at `target`.
const v1::ReleaseHistory::Entry* FindServed(const v1::ReleaseHistory& history, const std::string& target,
                                            const std::string& sha256);

// Returns the digest that the cluster had at `target` before the deployment, or "" if each node had its own or none is
// known. That is the wanted release if some node had it, and otherwise what all serving nodes had.
std::string PreviousRelease(const Operation& deployment, const std::string& target, const v1::ReleaseHistory& history);

// Returns true if the node served nobody when its turn came, so that its release then is not one to go back to.
bool WasOutOfService(const Operation& deployment, const std::string& node);

// Returns true if every node with an instance has the deployment's release.
bool HasReachedAllNodes(const Operation& deployment);

// Adds what an ended deployment or rollback means for the history. `record` has its summary already.
void RecordInHistory(const Operation& operation, v1::ClusterHolds* record);

// Completes the record of an earlier version with what `replayed` has, which was built from the journal.
void AdoptHistories(const v1::ClusterHolds& replayed, v1::ClusterHolds* record);

// Notes a deployment that failed or was aborted before it had changed a node.
void RecordEarlyStop(const Operation& deployment, v1::ClusterHolds* record);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_RELEASES_HISTORY_H_
