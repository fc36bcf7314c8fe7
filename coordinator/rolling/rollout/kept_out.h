// Reads from a stopped operation's journal which nodes it leaves out of rotation, and why.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_KEPT_OUT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_KEPT_OUT_H_

#include <string>
#include <vector>

#include "coordinator/rolling/model/operation.h"
#include "proto/description.pb.h"
#include "proto/rollout.pb.h"

namespace jettyfleet {

// Returns true if a rollback follows the stop, and has to replace the node's release.
bool AwaitsRollback(const Operation& operation, const std::string& node);

// Returns true if the operation ends with the node's leases at load balancers in force.
bool IsKeptOut(const Operation& operation, const std::string& node);

std::vector<std::string> NodesKeptOut(const Operation& operation);

// Returns true if virtual IPs have to stay away from the node when the stopped operation ends.
bool KeepsAddressesAway(const Operation& operation, const v1::ClusterDescription& description, const NodeVisit& run);

// Describes the quarantine of `resource` on a node that the ended operation has left out of rotation. Its problem is
// empty if nothing is known against the node, which then returns as soon as it passes its tests.
v1::QuarantinedNode DescribeHold(const Operation& operation, const v1::ClusterDescription& description,
                                 const std::string& node, const std::string& resource);

// Returns the report's remarks on these nodes, which say how they return.
std::vector<std::string> KeptOutRemarks(const Operation& operation, const v1::ClusterDescription& description);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_KEPT_OUT_H_
