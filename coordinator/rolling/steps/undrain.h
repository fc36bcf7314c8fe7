// Returns the node's servers to rotation, waits until the load balancers send clients to them, and then lets virtual
// IPs return. The node gets no clients until every step before this one is done.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_UNDRAIN_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_UNDRAIN_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kUndrainStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_UNDRAIN_H_
