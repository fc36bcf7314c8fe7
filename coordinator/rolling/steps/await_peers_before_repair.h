// Waits, before a node is drained for a repair, until enough other nodes take clients, unless this node takes none
// itself. They may have failed since the precheck, and no stop condition enforces `min_serving` during a repair.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_PEERS_BEFORE_REPAIR_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_PEERS_BEFORE_REPAIR_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAwaitPeersBeforeRepairStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_PEERS_BEFORE_REPAIR_H_
