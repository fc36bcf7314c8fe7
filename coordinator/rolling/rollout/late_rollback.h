// Decides whether a rollback that has missed a deadline passes all the same.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_LATE_ROLLBACK_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_LATE_ROLLBACK_H_

#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Returns true if a deadline has stopped a rollback, and every node has the files of its previous release.
bool MayRollbackPassLate(const Operation& operation);

// Returns true if, in addition, every node has passed its health check and is in rotation at the load balancers.
bool HasRollbackPassedLate(const Operation& operation);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_LATE_ROLLBACK_H_
