// Ends `node out` by removing the node's standby and its bans of virtual IPs. They are no longer needed, because its
// cluster services are stopped.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_LEAVE_WITH_OPERATOR_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_LEAVE_WITH_OPERATOR_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kLeaveWithOperatorStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_LEAVE_WITH_OPERATOR_H_
