#include "coordinator/rolling/abort/cluster_problems.h"

#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/changed_nodes.h"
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

void KeepFirst(std::string problem, std::string* first) {
  if (first->empty()) *first = std::move(problem);
}

// Adds the nodes whose own agents report that they have lost quorum or left the cluster unexpectedly. A member without
// quorum means a partition, whose CIB may win later, so that is fatal on any node.
void AddQuorumProblems(const Operation& operation, const ClusterView& view, const NodeVisit& run,
                       ClusterProblems* problems) {
  for (const auto& [name, host] : view.nodes) {
    if (!host.connected || IsExpectedToLeaveCluster(operation, run, name) || WasOfflineAtBaseline(operation, run, name))
      continue;
    const v1::ClusterFact& fact = host.report.cluster();
    const bool has_left = fact.connected() == v1::ANSWER_NO;
    std::string* const kind = has_left && name != run.node ? &problems->elsewhere : &problems->fatal;
    if (fact.quorum().quorate() == v1::ANSWER_NO) KeepFirst(absl::StrCat("node ", name, " has lost quorum"), kind);
    if (has_left) KeepFirst(absl::StrCat("node ", name, " left the cluster"), kind);
  }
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

void AddUnexpectedResourceFailures(const Operation& operation, const ClusterView& view, const v1::ClusterFact& fact,
                                   const NodeVisit& run, ClusterProblems* problems) {
  // The gate of a rollout accepts some earlier failures, which only the baseline can tell from new ones.
  if (operation.policy.changes_nodes && run.step == v1::NODE_STEP_BASELINE && !run.audit_baseline.has_value()) return;
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  std::vector<const v1::FailureFact*> expected;
  if (resource != nullptr && run.step >= v1::NODE_STEP_ACT) {
    expected = OurFailures(operation.policy, fact, *resource, run.node);
  }
  for (const v1::FailureFact& failure : fact.failures()) {
    const bool is_unrelated = IsOthersProbe(view, fact, failure) || IsOfOthers(operation, view, fact, failure);
    if (is_unrelated || absl::c_linear_search(expected, &failure)) continue;
    if (operation.policy.changes_nodes && IsFailureFromBeforeTurn(run, failure)) continue;
    // A failure on the node itself does not stop the operation before the node is taken out. After its change, the
    // failures of its applications are evidence, which the stop conditions look for first.
    const bool is_fatal =
        failure.node() == run.node && !ActAttempts(operation, run).empty() && run.step <= v1::NODE_STEP_LEAVE;
    KeepFirst(DescribeFailure(failure), is_fatal ? &problems->fatal : &problems->elsewhere);
  }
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

ClusterProblems FindClusterProblems(const Operation& operation, const ClusterView& view, const NodeVisit& run) {
  ClusterProblems problems;
  AddQuorumProblems(operation, view, run, &problems);
  const HostView* const dc = DcView(view);
  if (dc == nullptr) return problems;
  const v1::ClusterFact& fact = dc->report.cluster();
  for (const v1::ClusterNodeFact& node : fact.nodes()) {
    KeepFirst(NodeStatusProblem(operation, view, run, node),
              node.name() == run.node ? &problems.fatal : &problems.elsewhere);
  }
  if (fact.maintenance_mode()) KeepFirst(kMaintenanceModeProblem, &problems.fatal);
  // A catch-up stops no instance, so a failed action is no reason to keep one more node from serving.
  if (operation.policy.affects_clients) AddUnexpectedResourceFailures(operation, view, fact, run, &problems);
  return problems;
}

std::string RepairedNodeProblem(const ClusterView& view, const NodeVisit& run) {
  const HostView* const host = ConnectedNode(view, run.node);
  if (host != nullptr && host->report.cluster().quorum().quorate() == v1::ANSWER_NO) {
    return absl::StrCat("node ", run.node, " has lost quorum");
  }
  const HostView* const dc = DcView(view);
  if (dc == nullptr) return "";
  const v1::ClusterFact& fact = dc->report.cluster();
  if (const v1::ClusterNodeFact* const node = FindMember(fact.nodes(), run.node)) {
    if (node->unclean()) return absl::StrCat("node ", run.node, " is unclean");
    if (IsAway(fact, run.node))
      return absl::StrCat("node ", run.node, " went offline, into standby or into maintenance");
  }
  if (!fact.nodes().empty() && FindMember(fact.nodes(), run.node) == nullptr) {
    return absl::StrCat("node ", run.node, " was removed from the cluster");
  }
  return fact.maintenance_mode() ? kMaintenanceModeProblem : "";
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
