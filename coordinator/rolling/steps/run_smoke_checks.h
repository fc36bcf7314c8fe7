// Runs each application's smoke test directly on the node, before the load balancers send it clients again. The test
// also warms up the JVM. If one fails, the operation stops and the node stays out of rotation.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_RUN_SMOKE_CHECKS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_RUN_SMOKE_CHECKS_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kRunSmokeChecksStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_RUN_SMOKE_CHECKS_H_
