// Keeps a node out of rotation beyond the end of a stopped operation. The coordinator then holds it in quarantine.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_KEEP_OUT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_KEEP_OUT_H_

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Returns true if `min_serving` nodes outside the node's group take clients, and one of them has the old release.
bool CanOthersTakeOver(const NodeRun& run, const StepContext& context);

// Puts the node's servers into maintenance on fresh leases, and returns Done when the load balancers have answered.
// Other applications that have been returned to rotation on the node stay there.
StepResult KeepOut(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_KEEP_OUT_H_
