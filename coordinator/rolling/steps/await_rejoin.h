// Waits until a fenced or rebooted node is a full cluster member again. The earlier steps do not prove that if a spare
// node has taken over its instance.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_REJOIN_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_REJOIN_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAwaitRejoinStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_REJOIN_H_
