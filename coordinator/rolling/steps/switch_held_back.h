// Installs the release on a node that missed a rollout. No eviction is needed, because the release rule in the CIB
// keeps its instance stopped.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_SWITCH_HELD_BACK_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_SWITCH_HELD_BACK_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kSwitchHeldBackStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_SWITCH_HELD_BACK_H_
