// Returns a node's servers to rotation at the load balancers.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_ROTATION_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_ROTATION_H_

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"
#include "coordinator/rolling/model/applications.h"

namespace jettyfleet {

// Ends the leases that keep one application's servers out of rotation, and returns Done when the load balancer sends
// clients to them again. If no instance is coming back to the node, the servers are left ready but down until a health
// check passes.
StepResult ReturnToRotation(const NodeRun& run, const Application& application, StepContext* context);

// Calls ReturnToRotation for each application that was drained from the node, in turn. Returns Done when all are done.
StepResult ReturnAllApplicationsToRotation(const NodeRun& run, StepContext* context);

// Ends the leases that keep the node's servers out of rotation, without waiting for the servers to be up.
StepResult UndoServerLeases(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_ROTATION_H_
