// Freezes the unit's processes right before the eviction, so that Pacemaker meets an instance that takes long to stop.
// A timer on the host thaws them before either Pacemaker or systemd gives up on the stop.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_SLOW_STOP_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_SLOW_STOP_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kSlowStopStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_SLOW_STOP_H_
