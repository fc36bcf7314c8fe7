// Fails the operation at its end if a repair had to skip a node, which so missed its restart or its new release. An
// offline or standby node is exempt if the release changes, because the release rule keeps Jetty off it until it is up
// to date.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_CHECK_SKIPPED_NODES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_CHECK_SKIPPED_NODES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kCheckSkippedNodesStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_CHECK_SKIPPED_NODES_H_
