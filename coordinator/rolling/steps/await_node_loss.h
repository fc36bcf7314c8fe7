// Waits until the cluster has lost the node, or until the node has recovered in place from a killed daemon, and until
// enough others serve. It also records when the cluster noticed the fault and when it had a new DC.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_NODE_LOSS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_NODE_LOSS_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAwaitNodeLossStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_NODE_LOSS_H_
