// Keeps an operation from locking a node out of a cluster that runs several versions of Pacemaker. It is pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_GATE_MIXED_VERSIONS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_GATE_MIXED_VERSIONS_H_

#include <string>

#include "coordinator/rolling/model/operation.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Returns why the operation must not make `node` leave the cluster, or "". A task may if it is going to update
// Pacemaker there, or if a person has named the node.
std::string WhyNodeCouldNotRejoin(const Operation& operation, const v1::ClusterFact& cluster, const std::string& node);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_GATE_MIXED_VERSIONS_H_
