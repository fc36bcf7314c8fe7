#include "coordinator/rolling/steps/repair_first.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/node/gate_check.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

// Names the nodes to repair next, the health to record for them, and the reason for the journal.
struct RepairChoice {
  // This set is empty if no node needs a repair.
  std::set<std::string> nodes;
  v1::NodeHealth health = v1::NODE_HEALTH_UNSPECIFIED;
  std::string why;
};

bool HasHealthReportsSince(const ClusterView& view, const v1::ResourceDescription& resource, absl::Time since) {
  for (const auto& [name, node] : view.nodes) {
    if (node.connected && std::min(node.fresh.units, node.fresh.http) < since) return false;
  }
  for (const v1::LoadBalancerDescription& balancer : view.description.load_balancers()) {
    const HostView* const host = ConnectedLoadBalancer(view, balancer.host());
    if (balancer.resource() == resource.name() && host != nullptr && host->fresh.lb_servers < since) return false;
  }
  return true;
}

// Returns true if several broken nodes may be repaired together: one repair has worked, the canaries are done, and
// there is no spare node to which an instance could move meanwhile.
bool MayRepairSeveralAtOnce(const Operation& operation, const v1::ClusterFact& fact) {
  const bool has_repair_worked = absl::c_any_of(operation.visits, [](const NodeRun& run) {
    return run.ended && run.health == v1::NODE_HEALTH_SICK && run.HasReached(v1::NODE_STEP_HTTP_READY);
  });
  const bool has_spare = absl::c_any_of(fact.nodes(), [&operation](const v1::ClusterNodeFact& node) {
    return node.online() && !absl::c_linear_search(operation.nodes, node.name()) &&
           !absl::c_linear_search(operation.instance_nodes, node.name());
  });
  return has_repair_worked && operation.visits.size() >= CanaryCount(operation.spec.rollout()) && !has_spare;
}

bool IsNodeFinished(const Operation& operation, const std::string& node) {
  return absl::c_any_of(operation.visits, [&node](const NodeRun& run) { return run.node == node && run.ended; });
}

// A restart leaves the node its release, so it cannot end a quarantine that only another release ends.
bool IsBeyondRepair(const std::string& node, const StepContext& context) {
  const v1::QuarantinedNode* const quarantine = FindQuarantine(context.view, node, context.resource->name());
  return quarantine != nullptr && !context.op.policy.changes_release() &&
         (quarantine->cause() == v1::QUARANTINE_CAUSE_FAILED_RELEASE ||
          quarantine->cause() == v1::QUARANTINE_CAUSE_WRONG_RELEASE);
}

// Chooses the nodes to repair next: those that serve nobody, or else one whose health is unclear. If only one may go,
// `run.node` is preferred, so that the order changes as little as possible.
RepairChoice ChooseNodesToRepair(const NodeRun& run, absl::Time since, const StepContext& context) {
  const v1::ClusterFact& fact = context.dc->report.cluster();
  std::set<std::string> without_clients;
  std::map<std::string, std::string> unclear;
  for (const std::string& node : context.op.nodes) {
    if (IsNodeFinished(context.op, node) || IsAway(fact, node) || ConnectedNode(context.view, node) == nullptr)
      continue;
    if (IsBeyondRepair(node, context)) continue;
    const HealthAssessment clients = AssessNodeHealth(context.view, *context.resource, node, since);
    if (clients.health == v1::NODE_HEALTH_SICK) without_clients.insert(node);
    if (clients.health == v1::NODE_HEALTH_UNCLEAR) unclear[node] = clients.detail;
  }
  if (!without_clients.empty()) {
    if (!MayRepairSeveralAtOnce(context.op, fact)) {
      without_clients = {without_clients.contains(run.node) ? run.node : *without_clients.begin()};
    }
    return {std::move(without_clients), v1::NODE_HEALTH_SICK,
            "the instance is down, according to both the node and every load balancer"};
  }
  if (unclear.empty()) return {};
  const auto chosen = unclear.contains(run.node) ? unclear.find(run.node) : unclear.begin();
  return {{chosen->first},
          v1::NODE_HEALTH_UNCLEAR,
          absl::StrCat("it is unclear whether the node is serving: ", chosen->second)};
}

bool AreChosenNodesAlreadyAtGate(const std::vector<const NodeRun*>& group, const RepairChoice& choice) {
  if (!choice.nodes.empty() && choice.nodes.size() != group.size()) return false;
  return absl::c_all_of(group, [&choice](const NodeRun* run) {
    return run->health == choice.health && (choice.nodes.empty() || choice.nodes.contains(run->node));
  });
}

// Returns the transitions that send the nodes in `choice` to GATE, and the other nodes of `group` back to WAITING.
std::vector<v1::StepEntered> MakeTransitionsForRepairChoice(const std::vector<const NodeRun*>& group,
                                                            const RepairChoice& choice) {
  std::vector<v1::StepEntered> moves;
  std::set<std::string> not_at_gate = choice.nodes;
  for (const NodeRun* const run : group) {
    if (not_at_gate.erase(run->node) > 0) {
      moves.push_back(MakeStateTransition(run->node, v1::NODE_STEP_GATE, choice.why, choice.health));
    } else {
      moves.push_back(MakeStateTransition(run->node, v1::NODE_STEP_WAITING,
                                          choice.nodes.empty() ? "it serves again" : "others come first"));
    }
  }
  for (const std::string& node : not_at_gate)
    moves.push_back(MakeStateTransition(node, v1::NODE_STEP_GATE, choice.why, choice.health));
  return moves;
}

StepResult PutBrokenNodesFirst(const NodeRun& run, StepContext* context) {
  const std::vector<const NodeRun*> group = context->op.UnderWay();
  const bool are_all_at_gate =
      absl::c_all_of(group, [](const NodeRun* member) { return member->step == v1::NODE_STEP_GATE; });
  if (!are_all_at_gate || context->resource == nullptr) return StepResult::Done();
  // All nodes of the group go by the same reports, or each would undo the choice of the others.
  absl::Time since = absl::InfinitePast();
  for (const NodeRun* const member : group) since = std::max(since, context->op.Since(*member, v1::NODE_STEP_GATE));
  const absl::Time settled_at = since + TimeoutForOptionalReports(context->op.spec);
  // The choice waits for every host's health report, but only until `settled_at`. Returning Done meanwhile is safe: the
  // next step, `precheck`, polls for the reports and does not pass without them.
  const bool can_choose =
      context->dc != nullptr && context->dc->fresh.cluster >= since &&
      (context->now >= settled_at || HasHealthReportsSince(context->view, *context->resource, since));
  if (!can_choose) return StepResult::Done();
  const RepairChoice choice = ChooseNodesToRepair(run, since, *context);
  const bool is_unclear = choice.health == v1::NODE_HEALTH_UNCLEAR;
  if (is_unclear) context->WakeAt(settled_at);
  // A node's unclear health gets until `settled_at` to clear up, as it often does once the load balancer has checked
  // the node.
  const bool may_settle = is_unclear && run.health != v1::NODE_HEALTH_UNCLEAR && context->now < settled_at;
  if (!may_settle && AreChosenNodesAlreadyAtGate(group, choice)) return StepResult::Done();
  PollGateFacts(since, context);
  if (may_settle) return StepResult::Waiting("a conclusive health check result for a node").Until(settled_at);
  return StepResult::Move(MakeTransitionsForRepairChoice(group, choice));
}

}  // namespace

const Step kRepairFirstStep = {
    .name = "repair first",
    .state = v1::NODE_STEP_GATE,
    .run = PutBrokenNodesFirst,
};

}  // namespace jettyfleet
