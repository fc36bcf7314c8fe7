// Waits until the cluster is idle and as many instances of each application serve as before the operation.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_IDLE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_IDLE_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAwaitIdleStep;

// Returns true if Pacemaker was seen idle after the instance's start, and again after the node's bans on virtual IPs
// were removed.
bool IsClusterIdleAgain(const NodeRun& run, const StepContext& context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_IDLE_H_
