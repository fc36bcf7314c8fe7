// Finishes a node that has been given a missed release without waiting for its instance, because Pacemaker alone
// decides whether to start one there.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_LEAVE_START_TO_PACEMAKER_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_LEAVE_START_TO_PACEMAKER_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kLeaveStartToPacemakerStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_LEAVE_START_TO_PACEMAKER_H_
