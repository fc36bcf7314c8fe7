// Finds actions of an operation that have failed or that somebody else has reverted. Each function returns one line for
// the operator, or an empty string if nothing is known to be wrong.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ABORT_ACTION_PROBLEMS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ABORT_ACTION_PROBLEMS_H_

#include <string>

#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Describes an action on the node that was refused or has failed, and that no step will retry. Returns "" if there is
// none.
std::string FailedActionProblem(const Operation& operation, const NodeVisit& run);

// Describes a host whose answers show that its clock is off, or returns "". A wrong clock makes leases expire at the
// wrong time.
std::string ClockProblem(const Operation& operation);

// Describes an eviction that has vanished from the CIB while it is needed, or is back after its removal, or returns "".
// Many pcs commands write back an entire configuration that they read earlier, which can cause either.
std::string CibLeaseProblem(const Operation& operation, const ClusterView& view);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ABORT_ACTION_PROBLEMS_H_
