// Stops the cluster's services on the emptied node, so that an operator can work on it. The agent treats this as a
// maintenance task without a program, which lasts until `jettyfleet node back`.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_HAND_OVER_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_HAND_OVER_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kHandOverStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_HAND_OVER_H_
