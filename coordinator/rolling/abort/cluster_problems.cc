#include "coordinator/rolling/abort/cluster_problems.h"

#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

constexpr char kMaintenanceModeProblem[] = "the cluster was put into maintenance mode";

// Returns true if `node` was offline already before the work on `run.node` began. Such a node may join or stay away
// without stopping the operation.
bool WasOfflineAtBaseline(const Operation& operation, const NodeVisit& run, const std::string& node) {
  if (operation.IsAbsent(node)) return true;
  if (!run.audit_baseline.has_value() || run.audit_baseline->nodes().empty()) return false;
  const v1::ClusterNodeFact* const before = FindMember(run.audit_baseline->nodes(), node);
  return before == nullptr || !before->online();
}

// Returns true if `node` is the one being worked on and is meant to drop out of the cluster, by fencing or for a
// maintenance task.
bool IsExpectedToLeaveCluster(const Operation& operation, const NodeVisit& run, const std::string& node) {
  return node == run.node && run.step >= v1::NODE_STEP_ACT && operation.policy.node_may_leave_cluster();
}

// Describes a node whose own agent reports that it has lost quorum or left the cluster unexpectedly, or returns "".
std::string QuorumProblem(const Operation& operation, const ClusterView& view, const NodeVisit& run) {
  for (const auto& [name, host] : view.nodes) {
    if (!host.connected || IsExpectedToLeaveCluster(operation, run, name) || WasOfflineAtBaseline(operation, run, name))
      continue;
    const v1::ClusterFact& fact = host.report.cluster();
    if (fact.quorum().quorate() == v1::ANSWER_NO) return absl::StrCat("node ", name, " has lost quorum");
    if (fact.connected() == v1::ANSWER_NO) return absl::StrCat("node ", name, " left the cluster");
  }
  return "";
}

// Describes an unexpected status that the DC reports for `node`, such as unclean, offline or standby, or returns "".
std::string NodeStatusProblem(const Operation& operation, const ClusterView& view, const NodeVisit& run,
                              const v1::ClusterNodeFact& node) {
  const std::string& name = node.name();
  if (IsExpectedToLeaveCluster(operation, run, name)) return "";
  if (node.unclean()) return absl::StrCat("node ", name, " is unclean");
  if (WasOfflineAtBaseline(operation, run, name)) return "";
  if (!node.online()) return absl::StrCat("node ", name, " went offline");
  if (node.pending()) return absl::StrCat("node ", name, " left the cluster and is rejoining");
  if (MayStandBy(view.description, name)) return "";
  if (node.maintenance()) return absl::StrCat("node ", name, " was put into maintenance");
  // A patch night also covers nodes that an operator had put into standby, so standby is tolerated on nodes that had no
  // instance at the start.
  const bool had_no_instance = operation.policy.runs_task && !absl::c_linear_search(operation.instance_nodes, name);
  if (node.standby() && name != run.node && !had_no_instance)
    return absl::StrCat("node ", name, " was put into standby");
  return "";
}

std::string DescribeUnexpectedResourceFailure(const Operation& operation, const ClusterView& view,
                                              const v1::ClusterFact& fact, const NodeVisit& run) {
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  std::vector<const v1::FailureFact*> expected;
  if (resource != nullptr && run.step >= v1::NODE_STEP_ACT) {
    expected = OurFailures(operation.policy, fact, *resource, run.node);
  }
  for (const v1::FailureFact& failure : fact.failures()) {
    const bool is_unrelated = IsOthersProbe(view, fact, failure) || IsOfOthers(operation, view, fact, failure);
    if (!is_unrelated && !absl::c_linear_search(expected, &failure)) return DescribeFailure(failure);
  }
  return "";
}

// Counts the peers that are not known to be down. An instance is down if its health check fails, or if neither the DC
// nor its own node reports it. The DC alone is not believed, because a newly elected one does not know at first what
// runs where.
int CountPeersNotKnownDown(const Peers& peers) {
  return static_cast<int>(peers.serving.size() + peers.unknown.size() + peers.unrouted.size());
}

// Returns a clause that names the peers whose health check fails, or "" if there are none.
std::string NameUnhealthyPeers(const Peers& peers) {
  std::set<std::string> nodes = peers.failing;
  nodes.insert(peers.broken.begin(), peers.broken.end());
  return nodes.empty() ? "" : absl::StrCat("; the health check fails on ", absl::StrJoin(nodes, ", "));
}

}  // namespace

std::string ClusterProblem(const Operation& operation, const ClusterView& view, const NodeVisit& run) {
  if (std::string problem = QuorumProblem(operation, view, run); !problem.empty()) return problem;
  const HostView* const dc = DcView(view);
  if (dc == nullptr) return "";
  const v1::ClusterFact& fact = dc->report.cluster();
  for (const v1::ClusterNodeFact& node : fact.nodes()) {
    if (std::string problem = NodeStatusProblem(operation, view, run, node); !problem.empty()) return problem;
  }
  if (fact.maintenance_mode()) return kMaintenanceModeProblem;
  // A catch-up stops no instance, so a failed action is no reason to keep one more node from serving.
  return operation.policy.affects_clients ? DescribeUnexpectedResourceFailure(operation, view, fact, run) : "";
}

std::string RepairedNodeProblem(const Operation& operation, const ClusterView& view, const NodeVisit& run) {
  const HostView* const host = ConnectedNode(view, run.node);
  if (host != nullptr && host->report.cluster().quorum().quorate() == v1::ANSWER_NO) {
    return absl::StrCat("node ", run.node, " has lost quorum");
  }
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  if (dc == nullptr || resource == nullptr) return "";
  const v1::ClusterFact& fact = dc->report.cluster();
  if (const v1::ClusterNodeFact* const node = FindMember(fact.nodes(), run.node)) {
    if (node->unclean()) return absl::StrCat("node ", run.node, " is unclean");
    if (IsAway(fact, run.node))
      return absl::StrCat("node ", run.node, " went offline, into standby or into maintenance");
  }
  if (fact.maintenance_mode()) return kMaintenanceModeProblem;
  // Failed actions count only from the end of the node's eviction on, because the repair has cleared the earlier ones
  // by then.
  if (run.step < v1::NODE_STEP_RESTORE || dc->fresh.cluster < run.Entered(v1::NODE_STEP_RESTORE)) return "";
  const std::vector<const v1::FailureFact*> failures = FailuresOf(fact, *resource, run.node);
  if (failures.empty()) return "";
  return absl::StrCat(DescribeFailure(*failures.front()), " with the archive that this operation installed");
}

std::string CapacityProblem(const Operation& operation, const ClusterView& view, const NodeVisit& run) {
  if (DcView(view) == nullptr) return "";
  for (const Application& application : ApplicationsOn(operation, view, run)) {
    const Peers peers = CountPeers(view, *application.resource, {.except = {run.node}});
    const int serving = CountPeersNotKnownDown(peers);
    if (serving >= application.min_serving) continue;
    if (application.is_own) {
      return absl::StrCat("only ", serving, " other instances are serving, but min_serving is ",
                          application.min_serving, NameUnhealthyPeers(peers));
    }
    return absl::StrCat("only ", serving, " other instances of ", application.resource->name(),
                        " are serving, but its min_serving is ", application.min_serving, NameUnhealthyPeers(peers));
  }
  return "";
}

std::string DescribeFailure(const v1::FailureFact& failure) {
  return absl::StrCat("action ", failure.operation(), " of ", failure.resource(), " failed on ", failure.node(),
                      failure.exit_reason().empty() ? "" : ": ", failure.exit_reason());
}

}  // namespace jettyfleet
