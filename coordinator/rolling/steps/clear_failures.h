// Clears the instance's failed actions on a repaired node while it is still evicted, because they could keep Pacemaker
// from starting the instance again.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_CLEAR_FAILURES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_CLEAR_FAILURES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kClearFailuresStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_CLEAR_FAILURES_H_
