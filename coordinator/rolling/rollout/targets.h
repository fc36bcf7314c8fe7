// Which nodes an operation goes to, who of them is next, and what becomes of those that it could not go to. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_TARGETS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_TARGETS_H_

#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// `wanted`, or all that there are where none are named: whoever holds a started instance, and, where the operation may
// mend it, whoever cannot keep one up. A rollback or a catch-up goes to its nodes whatever they do.
// FailedPrecondition, in one line: one of them holds none, or nobody does.
absl::StatusOr<std::set<std::string>> NodesToVisit(const Policy& policy, const v1::ClusterFact& fact,
                                                   const v1::ResourceDescription& resource,
                                                   std::set<std::string> wanted);

// Returns the nodes of `left` that a repair takes next: those that have no clients, and last those that cannot be
// reached, which may be back by then. For other operations, it returns all of `left`.
std::set<std::string> WhoComesFirst(const Operation& operation, const ClusterView& view, const v1::ClusterFact& fact,
                                    const v1::ResourceDescription& resource, std::set<std::string> left);

// What a rollback that did not come to its end goes on with, under the id of its next try: the nodes that it did not
// come to, and then those that it could not change. Nothing where all have what they had, where an operator ended it,
// and after three tries; nor where an operator asked for it and it was refused, or a node has failed with its release.
std::optional<v1::DrillSpec> NextTryOf(const Operation& rollback);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_TARGETS_H_
