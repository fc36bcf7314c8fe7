// Keeps clients away from a node whose release was switched until it first passes the health check in the cluster
// description, which may be stricter than the load balancer's.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_UNVERIFIED_RELEASE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_UNVERIFIED_RELEASE_H_

#include <string>

#include "coordinator/hold/lb_drain.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Returns true if a node that the operation is not working on was last seen to serve clients.
bool AnyPeerTakesClients(const StepContext& context);

// Puts the servers of a node with an unverified new release back into maintenance if their leases ended, or nearly did,
// while the coordinator was away, or if a load balancer has lost their state. They stay in rotation if the node passes
// its health check or no other node serves. It never returns Waiting, so it does not block the node's steps.
StepResult KeepUnverifiedReleaseOutOfRotation(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_UNVERIFIED_RELEASE_H_
