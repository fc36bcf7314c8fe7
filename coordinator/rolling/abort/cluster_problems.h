// Finds changes of the cluster that make it unsafe to keep a node out. Each function returns one line for the operator,
// or an empty string if nothing is known to be wrong.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ABORT_CLUSTER_PROBLEMS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ABORT_CLUSTER_PROBLEMS_H_

#include <string>

#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Describes a lost quorum, a node that has left or was put into standby or maintenance, or a failed resource action
// that the operation did not cause. Returns "" if there is none.
std::string ClusterProblem(const Operation& operation, const ClusterView& view, const NodeVisit& run);

// Describes trouble on the node that is being repaired, or a cluster in maintenance mode, or returns "". Unlike
// ClusterProblem it ignores other nodes, because their trouble is what the repair is meant to end.
std::string RepairedNodeProblem(const Operation& operation, const ClusterView& view, const NodeVisit& run);

// Describes an application on the node that has fewer than `min_serving` instances on other nodes, or returns "".
std::string CapacityProblem(const Operation& operation, const ClusterView& view, const NodeVisit& run);

// Returns a text such as "action monitor of web failed on node-01: REASON".
std::string DescribeFailure(const v1::FailureFact& failure);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ABORT_CLUSTER_PROBLEMS_H_
