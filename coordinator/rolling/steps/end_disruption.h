// Undoes the node's eviction, standby or fault, so that Pacemaker may start its resources again.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_END_DISRUPTION_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_END_DISRUPTION_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kEndDisruptionStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_END_DISRUPTION_H_
