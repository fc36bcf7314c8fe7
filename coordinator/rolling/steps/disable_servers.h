// Puts the node's servers into maintenance, so that they get no more requests, and waits for requests in flight.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_DISABLE_SERVERS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_DISABLE_SERVERS_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kDisableServersStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_DISABLE_SERVERS_H_
