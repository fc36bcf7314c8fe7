// Enforces the time limit of the state that a node is in.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_NODE_DEADLINE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_NODE_DEADLINE_H_

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

// Returns the time at which the node's current step becomes overdue, or InfiniteFuture if it has no limit.
absl::Time NodeDeadlineAt(const NodeRun& run, const StepDeadline* deadline, const StepContext& context);

// Fails if the node has missed `deadline`, which may be null, or if an eviction or drain that it still needs is about
// to expire.
StepResult CheckNodeDeadline(const NodeRun& run, const StepDeadline* deadline, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_NODE_DEADLINE_H_
