// Makes sure that a catch-up installs only a release that a serving node has.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_COMPARE_WITH_SERVING_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_COMPARE_WITH_SERVING_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kCompareWithServingStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_COMPARE_WITH_SERVING_H_
