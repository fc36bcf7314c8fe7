// Says for each node of an application whether it is out, has been updated or still has the old release.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_NODE_ROLES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_NODE_ROLES_H_

#include <map>
#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

enum class NodeRole { kOld, kOut, kUpdated };

// Returns the role of each node that runs `resource` or has run it when the operation was planned.
std::map<std::string, NodeRole> RolesOfNodes(const Operation& operation, const ClusterView& view,
                                             const std::string& resource);

// Returns true if a node is losing its clients, so that a load balancer may still send some there.
bool IsAnyNodeLeaving(const Operation& operation, absl::Time now);

// Returns true if `node` is among those that the operation has taken out last.
bool IsInLatestGroup(const Operation& operation, const std::string& node);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_NODE_ROLES_H_
