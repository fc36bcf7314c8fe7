// Waits until `min_serving` instances of each application on other nodes have passed a health check since this node's
// instance stopped.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_PEERS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_PEERS_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAwaitPeersStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_PEERS_H_
