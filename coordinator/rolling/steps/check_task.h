// Asks the node's maintenance task what it would do now. A node with nothing to do stays in service and skips all
// further steps.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_CHECK_TASK_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_CHECK_TASK_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kCheckTaskStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_CHECK_TASK_H_
