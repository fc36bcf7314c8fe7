// Chooses the next node, or group of nodes, and moves it to the state GATE, unless the operation is paused. Decide
// calls this step for every procedure whenever no node is being worked on.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_BEGIN_NEXT_NODES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_BEGIN_NEXT_NODES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kBeginNextNodesStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_BEGIN_NEXT_NODES_H_
