// Keeps a node out of rotation beyond the end of a stopped operation. The coordinator then holds it in quarantine.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_KEEP_OUT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_KEEP_OUT_H_

#include <string>

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Returns true if the stop holds the application on the node, and `min_serving` other nodes serve it, of which one is
// better. An empty `resource` means the first that is held.
bool MayWithdraw(const std::string& node, const std::string& resource, const StepContext& context);

// Puts the node's servers into maintenance on fresh leases, and returns Done when the load balancers have answered.
// An application that has been returned to rotation stays there, unless MayWithdraw is true for it.
StepResult KeepOut(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_KEEP_OUT_H_
