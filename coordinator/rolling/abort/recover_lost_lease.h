// Handles a node whose eviction or drain expired, or nearly did, while the coordinator was away. That can happen in any
// procedure, so the StepRunner calls this code in place of the node's current step.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ABORT_RECOVER_LOST_LEASE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ABORT_RECOVER_LOST_LEASE_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

// Returns the node to service and moves it back to WAITING, so that its steps start over. If its release has been
// switched already, the node goes on to RESTORE instead. It never returns Done.
StepResult RecoverFromLostLease(const NodeRun& run, StepContext* context);

extern const StepDeadline kLostLeaseDeadline;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ABORT_RECOVER_LOST_LEASE_H_
