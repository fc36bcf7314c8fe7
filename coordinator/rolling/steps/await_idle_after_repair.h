// Waits until the cluster is idle after a node's repair, unless other nodes are still broken and keep it busy. Unlike
// `await_idle`, it does not compare the number of serving instances with that from before, which was taken during the
// outage. It records when the last broken node serves again.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_IDLE_AFTER_REPAIR_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_IDLE_AFTER_REPAIR_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAwaitIdleAfterRepairStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_IDLE_AFTER_REPAIR_H_
