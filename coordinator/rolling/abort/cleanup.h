// Returns a node to service after its operation has failed or was aborted, whichever state the node was in.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ABORT_CLEANUP_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ABORT_CLEANUP_H_

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Undoes the operation's evictions and faults, waits up to the step deadline for the node to serve, and then returns
// its servers to rotation. They stay out if a maintenance task still runs there, or if a rollback is about to replace
// its release. Returns Done when the node needs no more cleanup.
StepResult CleanUpNode(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ABORT_CLEANUP_H_
