// Runs the step `baseline`, but skips it while any node is broken and gives up after half the gate deadline. During an
// outage there is nothing worth comparing with, and every second of waiting harms clients.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_BASELINE_FOR_REPAIR_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_BASELINE_FOR_REPAIR_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kBaselineForRepairStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_BASELINE_FOR_REPAIR_H_
