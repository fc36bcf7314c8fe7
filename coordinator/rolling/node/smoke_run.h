// Has a node's agent run an application's smoke test while the node is still out of rotation.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_SMOKE_RUN_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_SMOKE_RUN_H_

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"
#include "coordinator/rolling/model/applications.h"

namespace jettyfleet {

// Returns Done when the application has passed its smoke test on the node, or needs none, and Failed if it has failed
// it. The test begins once the application passes its health check there.
StepResult RunSmokeTest(const NodeRun& run, const Application& application, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_SMOKE_RUN_H_
