// Checks whether a running operation has to stop early. Only what is known to be wrong stops it at once; what is merely
// unknown runs into a step's deadline.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ABORT_STOP_CONDITIONS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ABORT_STOP_CONDITIONS_H_

#include <string>

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Returns the record of a stop, with its consequence.
v1::StopRequested MakeOperationStop(const std::string& node, v1::ResultCode code, std::string reason,
                                    const StepContext& context);

// Fails on an operator's abort, a lease that somebody else has changed in the CIB, a disabled resource, a changed node
// that has failed or is worse than the others, or an exceeded error budget.
StepResult CheckOperationStopConditions(const StepContext& context);

// Fails if the cluster has changed for the worse since the node passed its precheck, or if an action on the node has
// failed. A rollout postpones the node instead if the trouble is elsewhere.
StepResult CheckNodeStopConditions(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ABORT_STOP_CONDITIONS_H_
