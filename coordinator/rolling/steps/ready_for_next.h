// Waits until each application's `ready_for_next` URL on the returned node says that the next node may leave. An
// application that replicates data could lose some if a second node left while the first is still catching up.
// It also waits until the node gets requests again, unless its load balancers have confirmed that (node_traffic.h).
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_READY_FOR_NEXT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_READY_FOR_NEXT_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kReadyForNextStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_READY_FOR_NEXT_H_
