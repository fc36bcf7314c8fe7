// Holds an operation while the entire site has a problem, since nothing can be learned about a node then.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_SITE_WAIT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_SITE_WAIT_H_

#include "absl/time/time.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Returns Done unless the site has a problem. The wait fails once the problem has lasted too long, counted from `since`
// at the earliest. Before any node was touched, that limit is the gate's.
StepResult AwaitHealthySite(absl::Time since, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_SITE_WAIT_H_
