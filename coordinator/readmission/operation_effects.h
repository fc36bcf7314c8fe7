// Derives from an operation's journal which quarantines it begins, takes over and ends.
#ifndef JETTYFLEET_COORDINATOR_READMISSION_OPERATION_EFFECTS_H_
#define JETTYFLEET_COORDINATOR_READMISSION_OPERATION_EFFECTS_H_

#include "coordinator/fleet/servers.h"
#include "coordinator/readmission/state.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Call this when an operation begins or resumes, after each of its steps, and when it has ended. A repeated call with
// the same operation changes nothing.
void ApplyOperation(const Operation& operation, const ClusterView& view, absl::Time now, HoldState* state);

// Makes a hold of a lease that an earlier version has left on `server`, if `ended` had kept the node out on purpose.
void AdoptLease(const Operation& ended, const ServerRef& server, const ClusterView& view, HoldState* state);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_READMISSION_OPERATION_EFFECTS_H_
