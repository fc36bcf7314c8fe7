// Ends the server leases of a node whose cluster services `node out` has stopped. Its servers are left ready but down,
// so clients return as soon as it passes the load balancer's checks, even without jettyfleet.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_UNDRAIN_STOPPED_NODE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_UNDRAIN_STOPPED_NODE_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kUndrainStoppedNodeStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_UNDRAIN_STOPPED_NODE_H_
