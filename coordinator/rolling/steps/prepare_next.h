// Requests Pacemaker's prediction for the next node while this one waits for its load balancer. It never waits itself.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_PREPARE_NEXT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_PREPARE_NEXT_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kPrepareNextStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_PREPARE_NEXT_H_
