// Says which nodes an operation has changed, what has failed on them since, and which of them its stop holds.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_CHANGED_NODES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_CHANGED_NODES_H_

#include <string>
#include <vector>

#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/rollout.pb.h"

namespace jettyfleet {

// Returns true if the operation may have switched the node's release, restarted it on purpose, or run a task there.
bool IsChanged(const Operation& operation, const std::string& node);

// Returns true if the node's unit is active, and its application has not answered yet or says that it is not ready.
bool AwaitsFirstAnswer(const NodeRun& run);

// Returns true if Pacemaker had this failed action on record before the node's turn.
bool IsFailureFromBeforeTurn(const NodeRun& run, const v1::FailureFact& failure);

// Returns the failed actions that Pacemaker has recorded for `resource` since the changed node was started again.
std::vector<const v1::FailureFact*> FailuresSinceChange(const Operation& operation, const ClusterView& view,
                                                        const NodeRun& run, const v1::ResourceDescription& resource);

// Returns what was decided at the operation's stop. It is empty while the operation has not stopped.
const v1::Consequence& ConsequenceOf(const Operation& operation);

// Returns null if the stop does not hold that application on the node. An empty `resource` matches any.
const v1::Consequence::HeldNode* FindHeldNode(const Operation& operation, const std::string& node,
                                              const std::string& resource = "");

// Returns true if a node that is held for this cause has failed with clients. It still serves most of them, so it loses
// them only as far as `min_serving` allows.
bool HasFailedWithClients(v1::QuarantineCause cause);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_CHANGED_NODES_H_
