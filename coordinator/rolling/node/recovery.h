// Tracks a node's recovery after its eviction or fault was undone. Its milestones (instance started, unit active, ports
// bound, health check passed, cluster idle) are recorded when they are observed, whichever state the node is in.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_RECOVERY_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_RECOVERY_H_

#include "absl/time/time.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Returns true if the node had an instance before the operation, and no spare node has taken it over for good.
bool ExpectsInstanceBack(const NodeRun& run, const StepContext& context);

// Returns true for a rolling restart, and for an evict drill in a cluster without spare nodes. The engine then ends the
// eviction as soon as the unit is inactive, because Pacemaker may take two more seconds to notice the stop.
bool RestartsInPlace(const Operation& operation, const v1::ClusterFact& fact);

// Returns the time of the oldest observation that may be used to count the serving instances after the node's return.
absl::Time OldestReportTimeForServingCount(const NodeRun& run, const StepContext& context);

// Asks the DC and the agents for the observations that show how far the node has recovered.
void PollRecovery(const NodeRun& run, StepContext* context);

// Records the recovery milestones, such as "unit active", that the latest observations show. Returns Done if there are
// no new ones.
StepResult RecordRecoveryMilestones(const NodeRun& run, StepContext* context);

// Asks for fresh facts about the returning node, and records the milestones that they show. It never returns a waiting
// result.
StepResult TrackRecovery(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_RECOVERY_H_
