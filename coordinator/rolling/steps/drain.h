// Tells the load balancers to send no new clients to the node, and gives its present clients time to finish.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_DRAIN_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_DRAIN_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kDrainStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_DRAIN_H_
