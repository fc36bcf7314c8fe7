// Tracks the resources other than the operation's target when a node is emptied entirely, as by standby or fencing. The
// engine waits for applications in the cluster description to stop and to return. For other resources, such as a
// database, it only records where they move.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_OTHER_APPLICATIONS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_OTHER_APPLICATIONS_H_

#include <string>

#include "absl/time/time.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"
#include "coordinator/rolling/model/applications.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Records which other resources have stopped on the node, by observations made after `since`. Returns Done when nothing
// that Pacemaker manages is left there, or at once if the operation does not empty whole nodes.
StepResult AwaitOtherApplicationsStop(const NodeRun& run, absl::Time since, StepContext* context);

// Polls the other resources that had to leave the node, and records where they have started and when they serve, by
// observations made after `since`. Returns Done if there is nothing new to record.
StepResult RecordOtherApplicationsReturn(const NodeRun& run, absl::Time since, StepContext* context);

// Returns true if each of the other applications serves on the node again or stays on a spare node.
bool OtherApplicationsServe(const NodeRun& run, const StepContext& context);

// Returns the node that has taken over the application's instance from `run.node` for good. Returns "" if there is
// none, if the cluster is not idle, or if the operation requires instances to move back.
std::string SpareNodeThatTookOver(const Application& application, const NodeRun& run, const v1::ClusterFact& fact,
                                  const StepContext& context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_OTHER_APPLICATIONS_H_
