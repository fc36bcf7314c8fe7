// Says when an operation is repairing nodes: in a rollback, and in a deployment or restart of nodes that do not serve.
// What is wrong with such a node must not hold up its own repair.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REPAIR_REPAIR_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REPAIR_REPAIR_H_

#include <set>
#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Returns true if the operation has repaired a node, is repairing one, or covers a node that ran no instance at the
// start.
bool IncludesRepairs(const Operation& operation);

// Returns true if the work that is under way on `node` is a repair.
bool IsNodeUnderRepair(const Operation& operation, const std::string& node);

// Returns true if the operation includes repairs, and a node that it has not reached yet is down, fails its health
// check, or has a failed action.
bool AwaitsMoreRepairs(const Operation& operation, const ClusterView& view);

// Returns true if no node was known to be broken any more when `run` returned its node to service.
bool DidAllNodesServeAfter(const NodeRun& run);

// Returns true if the operation includes repairs, and the last broken node serves again.
bool AreRepairsOver(const Operation& operation);

struct HealthAssessment {
  v1::NodeHealth health = v1::NODE_HEALTH_UNSPECIFIED;
  // This text tells the operator what the node's agent and each load balancer have reported.
  std::string detail;
};

// Combines the node's own health check with the verdicts of its load balancers. Reports from before `since` count as
// unknown. Without a load balancer, a node is certain to serve nobody only if its instance does not run.
HealthAssessment AssessNodeHealth(const ClusterView& view, const v1::ResourceDescription& resource,
                                  const std::string& node, absl::Time since);

// Returns the cluster members on which the resource has failed and that run no instance of it now. Members that are
// offline, in standby or in maintenance are left out.
std::set<std::string> BrokenNodes(const v1::ClusterFact& fact, const v1::ResourceDescription& resource);

// Returns true if the node runs an instance that has passed its health check since `since`, and a load balancer, if
// there is any, sends it clients.
bool TakesClients(const ClusterView& view, const v1::ClusterFact& fact, const v1::ResourceDescription& resource,
                  const std::string& node, absl::Time since);

// Returns why a repair has to skip the node, such as its being offline, or "" if reports since `since` show no reason.
// A disconnected agent counts as a reason only after TimeoutForOptionalReports.
std::string WhyNodeIsSkipped(const Operation& operation, const ClusterView& view, const std::string& node,
                             absl::Time since, absl::Time now);

// Returns true if the DC reports the node as offline, in standby or in maintenance.
bool IsAway(const v1::ClusterFact& fact, const std::string& node);

// Returns true if an operator or another operation keeps the server out of rotation. A repair leaves it that way.
bool IsHeldByOthers(const Operation& operation, const ClusterView& view, const ServerRef& server);

// Returns how long to wait for a report or an agent that the operation can do without: half of the gate's deadline.
absl::Duration TimeoutForOptionalReports(const v1::DrillSpec& spec);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REPAIR_REPAIR_H_
