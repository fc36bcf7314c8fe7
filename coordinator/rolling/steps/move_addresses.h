// Moves virtual IPs, and the coordinator if Pacemaker runs it, off the node while everything else there still runs.
// Each is kept away by an expiring ban, which the step `undrain` removes.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_MOVE_ADDRESSES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_MOVE_ADDRESSES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kMoveAddressesStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_MOVE_ADDRESSES_H_
