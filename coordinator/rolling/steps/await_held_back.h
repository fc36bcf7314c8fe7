// Waits until a node that missed a rollout is a cluster member, its instance is stopped, and the release rule in the
// CIB keeps it stopped.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_HELD_BACK_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_HELD_BACK_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAwaitHeldBackStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_HELD_BACK_H_
