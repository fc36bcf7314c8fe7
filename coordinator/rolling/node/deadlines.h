// Declares the deadlines that several steps share.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_DEADLINES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_DEADLINES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

// This deadline limits the time from a node's eviction or fault until the node may start its instance again.
extern const StepDeadline kLeaveDeadline;

// This deadline limits the time from the undo of a node's eviction or fault until it serves and the cluster is idle.
extern const StepDeadline kRecoveryDeadline;

// Returns true if the node's instance has stopped, but that of another node that is taken out with it has not. The
// other node's deadline limits this wait.
bool IsWaitingForOtherNodesToStop(const NodeRun& run, const StepContext& context);

// Returns true if one of the node's servers is waiting for a health check, or takes traffic already.
bool IsBalancerCheckPending(const NodeRun& run, const StepContext& context);

// Returns how long the load balancers may take to check the node, including a check port's `notices_within`.
absl::Duration BalancerCheckTimeout(const NodeRun& run, const StepContext& context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_DEADLINES_H_
