// Clears the failed actions that the drill's fault has left in Pacemaker's history, and no others.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_CLEAR_FAULT_FAILURES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_CLEAR_FAULT_FAILURES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kClearFaultFailuresStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_CLEAR_FAULT_FAILURES_H_
