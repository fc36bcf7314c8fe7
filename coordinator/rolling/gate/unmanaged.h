// Finds resources that Pacemaker cannot take off a node which is about to leave the cluster. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_GATE_UNMANAGED_H_
#define JETTYFLEET_COORDINATOR_ROLLING_GATE_UNMANAGED_H_

#include <string>
#include <vector>

#include "coordinator/rolling/model/operation.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Returns one reason to refuse for each unmanaged or blocked resource on `node` that would keep the cluster from
// stopping there, or would go down with the node and stay down. Until a task has touched its first node, the nodes that
// follow count too, so that it is not refused halfway. Described resources are left to the rest of the gate.
std::vector<std::string> UnmanagedProblems(const Operation& operation, const v1::ClusterDescription& description,
                                           const v1::HostReport& dc, const std::string& node);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_GATE_UNMANAGED_H_
