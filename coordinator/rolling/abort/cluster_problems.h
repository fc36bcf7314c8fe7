// Finds changes of the cluster that make it unsafe to keep a node out. Each function returns one line for the operator,
// or an empty string if nothing is known to be wrong.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ABORT_CLUSTER_PROBLEMS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ABORT_CLUSTER_PROBLEMS_H_

#include <string>

#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

struct ClusterProblems {
  // This is a lost quorum, maintenance mode, or trouble on the node that is being worked on.
  std::string fatal;
  // Another node has left, was put into standby or maintenance, or has a failed action.
  std::string elsewhere;
};

// Finds what has changed for the worse since the node's turn began, and was not caused by the operation.
ClusterProblems FindClusterProblems(const Operation& operation, const ClusterView& view, const NodeVisit& run);

// Describes trouble on the node that is being repaired, or a cluster in maintenance mode, or returns "". Unlike
// FindClusterProblems it ignores other nodes, because their trouble is what the repair is meant to end.
std::string RepairedNodeProblem(const ClusterView& view, const NodeVisit& run);

// Describes an application on the node that has fewer than `min_serving` instances on other nodes, or returns "".
std::string CapacityProblem(const Operation& operation, const ClusterView& view, const NodeVisit& run);

// Returns a text such as "action monitor of web failed on node-01: REASON".
std::string DescribeFailure(const v1::FailureFact& failure);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ABORT_CLUSTER_PROBLEMS_H_
