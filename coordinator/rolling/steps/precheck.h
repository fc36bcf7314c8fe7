// Waits until fresh observations show that the cluster can do without the node, and stops the operation if they do not
// in time. These safety checks are called the gate.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_PRECHECK_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_PRECHECK_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kPrecheckStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_PRECHECK_H_
