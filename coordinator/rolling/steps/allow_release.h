// Changes the release rule, a location constraint in the CIB, so that Jetty may run on nodes with the old or the new
// release, but not on a node whose release is unknown.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_ALLOW_RELEASE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_ALLOW_RELEASE_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kAllowReleaseStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_ALLOW_RELEASE_H_
