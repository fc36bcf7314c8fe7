// Takes the nodes that the stop holds out of rotation, as far as `min_serving` allows. It runs in every decision of a
// stopped operation, beside the cleanup, so a node that had to stay leaves as soon as another one is back.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_WITHDRAW_HELD_NODES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_WITHDRAW_HELD_NODES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kWithdrawHeldNodesStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_WITHDRAW_HELD_NODES_H_
