// Injects the drill's fault while the node serves clients, without a drain. The safety checks are repeated right before
// each attempt.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_INJECT_FAULT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_INJECT_FAULT_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kInjectFaultStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_INJECT_FAULT_H_
