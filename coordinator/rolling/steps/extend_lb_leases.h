// Renews the leases that keep the node's servers in maintenance before its release is switched, so that they hold even
// if the coordinator is lost. Otherwise clients could reach a release that nobody has verified.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_EXTEND_LB_LEASES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_EXTEND_LB_LEASES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kExtendLbLeasesStep;

// A restart changes the node by stopping it, so it needs the step before the eviction.
extern const Step kExtendLbLeasesBeforeStopStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_EXTEND_LB_LEASES_H_
