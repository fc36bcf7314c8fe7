// Builds the LbDrain (hold/lb_drain.h) that lists a node's servers, and sends changes of their state.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_LB_SERVERS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_LB_SERVERS_H_

#include <string>

#include "coordinator/fleet/view.h"
#include "coordinator/hold/lb_drain.h"
#include "coordinator/rolling/interface/step_context.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Returns the servers of every application that has to leave the node, with their lease terms. A rollback reuses the
// lease ids of the rollout that it undoes, which may have left the node out of rotation.
LbDrain BuildLbDrain(const Operation& operation, const ClusterView& view, const NodeVisit& run);

// Returns true if the operation has asked the load balancer to end its lease on the server.
bool WasReturnedToRotation(const LeasedServer& server, const Operation& operation);

// Records and sends one change of a server's state. `purpose` is the prefix of the action's id.
StepResult SendServerChange(const LeasedServer& server, const std::string& purpose, const ServerChange& change,
                            Reach* reach);

// Renews those of the node's leases at load balancers that could expire within `needed`. The caller need not wait for
// the answer, because the present leases still hold.
StepResult ExtendServerLeases(const NodeRun& run, absl::Duration needed, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_LB_SERVERS_H_
