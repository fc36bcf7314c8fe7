// Clears failed actions on a node from Pacemaker's history, as `pcs resource cleanup` does.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_FAILURE_CLEANUP_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_FAILURE_CLEANUP_H_

#include <vector>

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Runs a cleanup on the node for each primitive in `failures`. Returns Done when `failures` is empty and every cleanup
// sent earlier has been observed to work. `context->dc` must not be null.
StepResult ClearFailures(const NodeRun& run, const std::vector<const v1::FailureFact*>& failures, StepContext* context);

// Clears the failed actions that a drill's own fault has caused, and no others. Returns Done at once if the operation
// has no such fault.
StepResult ClearFaultFailures(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_FAILURE_CLEANUP_H_
