#include "coordinator/rolling/steps/undrain_stopped_node.h"

#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/rotation.h"

namespace jettyfleet {

const Step kUndrainStoppedNodeStep = {
    .name = "undrain stopped node",
    .state = v1::NODE_STEP_RESTORE,
    .run = ReturnAllApplicationsToRotation,
    .deadline = &kRecoveryDeadline,
    .returns_servers = true,
};

}  // namespace jettyfleet
