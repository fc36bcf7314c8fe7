// Has a node stage its trees again right before its turn, while it still serves. The site may have written data, or
// changed links and permissions, since the rollout began, and the switch has time only for the upper levels of a large
// tree.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_RESTAGE_TREES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_RESTAGE_TREES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kRestageTreesStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_RESTAGE_TREES_H_
