#include "coordinator/rolling/real_traffic/node_roles.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/changed_nodes.h"

namespace jettyfleet {
namespace {

// A load balancer that was not told of a stop finds out within this time.
constexpr absl::Duration kTimeToNoticeStop = absl::Seconds(3);

// A node's tests run in the state LB_READY too, before the leases at the load balancers are ended.
bool HasClientsAgain(const Operation& operation, const NodeRun& run) {
  if (!run.entered.contains(v1::NODE_STEP_LB_READY)) return false;
  return run.ended || run.step > v1::NODE_STEP_LB_READY ||
         absl::c_none_of(LeasesOf(operation), [&run](const Lease& lease) {
           return lease.at_balancer() && lease.node == run.node && lease.undos.empty();
         });
}

std::vector<std::string> NodesThatRun(const Operation& operation, const ClusterView& view,
                                      const std::string& resource) {
  if (const auto other = operation.others.find(resource); other != operation.others.end()) {
    return {other->second.begin(), other->second.end()};
  }
  if (!operation.instance_nodes.empty()) return operation.instance_nodes;
  std::vector<std::string> nodes;
  for (const auto& [name, host] : view.nodes) nodes.push_back(name);
  return nodes;
}

}  // namespace

std::map<std::string, NodeRole> RolesOfNodes(const Operation& operation, const ClusterView& view,
                                             const std::string& resource) {
  std::map<std::string, NodeRole> roles;
  for (const std::string& node : NodesThatRun(operation, view, resource)) roles[node] = NodeRole::kOld;
  for (const NodeRun& run : operation.visits) {
    const Milestones& seen = resource == operation.spec.resource() ? run : run.Other(resource);
    // A patch night also covers nodes without an instance, which never get clients.
    if (!roles.contains(run.node) && !seen.HasReached(v1::NODE_STEP_HTTP_READY)) continue;
    if (!seen.instance_went_to.empty()) {
      roles.erase(run.node);
      const NodeRun* const spare = FindBy(operation.visits, &NodeRun::node, seen.instance_went_to);
      // The instance on the spare node has finished starting by the time of this node's audit.
      const bool is_updated = spare != nullptr && spare->ended && IsChanged(operation, spare->node) &&
                              run.entered.contains(v1::NODE_STEP_AUDIT);
      roles.try_emplace(seen.instance_went_to, is_updated ? NodeRole::kUpdated : NodeRole::kOld);
    } else if (HasClientsAgain(operation, run)) {
      roles[run.node] = NodeRole::kUpdated;
    } else if (!run.ended && run.step >= v1::NODE_STEP_DRAIN) {
      roles[run.node] = NodeRole::kOut;
    }
  }
  return roles;
}

bool IsAnyNodeLeaving(const Operation& operation, absl::Time now) {
  return absl::c_any_of(operation.UnderWay(), [now](const NodeRun* run) {
    if (run->step < v1::NODE_STEP_DRAIN || run->was_broken()) return false;
    return !run->HasReached(v1::NODE_STEP_LEAVE) || now < run->Reached(v1::NODE_STEP_LEAVE) + kTimeToNoticeStop;
  });
}

bool IsInLatestGroup(const Operation& operation, const std::string& node) {
  const NodeRun* const run = FindBy(operation.visits, &NodeRun::node, node);
  return run != nullptr && run->Group() == operation.visits.back().Group();
}

}  // namespace jettyfleet
