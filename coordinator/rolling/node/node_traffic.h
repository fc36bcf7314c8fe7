// Observes on a node whether it gets requests, for load balancers that do not report their own checks. Such a load
// balancer may avoid a node long after its return, as nginx does for `fail_timeout`. If the next node left meanwhile,
// clients could be left without any.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_NODE_TRAFFIC_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_NODE_TRAFFIC_H_

#include <string>

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Returns true if only the node itself can know whether one of its applications gets clients.
bool NeedsTrafficSeenByNode(const NodeRun& run, const StepContext& context);

// Records which of the node's applications get requests before it leaves. Only those are expected to get them again: a
// backup server, or a node to which no client is hashed, gets none.
StepResult RecordTrafficBeforeLeaving(const NodeRun& run, StepContext* context);

// Returns true if AwaitTrafficAfterReturn has anything to wait for.
bool ExpectsTrafficAfterReturn(const NodeRun& run, const StepContext& context);

// Returns Done when the node has had requests again, and fails after the description's `traffic_within`.
StepResult AwaitTrafficAfterReturn(const NodeRun& run, absl::Time since, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_NODE_TRAFFIC_H_
