// Waits until Pacemaker has started the instance, its unit is active, its ports are bound, and it passes the health
// check. Each of these is a node state of its own, so that `status` can say what a slow node is waiting for.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_RECOVERY_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_RECOVERY_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAwaitRecoveryStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_RECOVERY_H_
