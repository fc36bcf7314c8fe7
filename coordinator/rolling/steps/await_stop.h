// Waits until the instance has stopped, and after a standby until the node is empty. The node and the DC both have to
// report the stop, unless the instance only restarts in place (RestartsInPlace), where the node's report is enough.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_STOP_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_STOP_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAwaitStopStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_STOP_H_
