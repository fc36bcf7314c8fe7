// Skips a node, before anything is done to it, if the operation is repairing an outage and cannot work on the node, for
// example because it is offline. The other nodes do not wait for it.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_SKIP_UNREACHABLE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_SKIP_UNREACHABLE_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kSkipUnreachableStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_SKIP_UNREACHABLE_H_
