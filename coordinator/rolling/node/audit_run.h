// Compares the cluster with its recorded state from before the operation touched it (the baseline), and records the
// findings. The checks themselves are in audit/audit.h.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_AUDIT_RUN_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_AUDIT_RUN_H_

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Selects whether a failed audit stops the operation. The findings are recorded in either case.
enum class OnFinding { kStopOperation, kOnlyRecord };

// Audits the cluster after a node has returned, against the node's baseline and against what Pacemaker had predicted.
// Returns Done once the findings are recorded.
StepResult AuditNode(const NodeRun& run, OnFinding on_finding, StepContext* context);

// Audits the cluster at the end of the operation, against the baseline of its first node. Returns Done once the
// findings are recorded, or at once if nothing was touched.
StepResult AuditOperation(OnFinding on_finding, StepContext* context);

// Returns the node run whose audit began at most kAuditCounts before `at`. Returns null if there is none, or if the
// operation was paused or the coordinator restarted since.
const NodeRun* FindRecentlyAuditedNodeRun(const Operation& operation, absl::Time at);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_AUDIT_RUN_H_
