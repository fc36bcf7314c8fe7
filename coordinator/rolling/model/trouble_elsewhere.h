// Says how an operation that changes nodes waits for trouble that it has not caused.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_TROUBLE_ELSEWHERE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_TROUBLE_ELSEWHERE_H_

#include <string>

#include "absl/time/time.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Returns true if trouble elsewhere delays the operation instead of ending it. Before the first node it is refused
// instead, and a rollback does not depend on the other nodes anyway.
bool WaitsForTroubleElsewhere(const Operation& operation);

// Returns how long the operation waits for the cluster or for an agent.
absl::Duration TroubleTimeout(const Operation& operation);

// Returns true if the node may be returned to its clients as it is, to start over when the trouble has ended.
bool MayPostpone(const Operation& operation, const NodeRun& run);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_TROUBLE_ELSEWHERE_H_
