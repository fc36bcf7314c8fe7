#include "coordinator/rolling/rollout/targets.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/gate/mending.h"
#include "coordinator/rolling/rollout/release_content.h"
#include "coordinator/rolling/rollout/rollback.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/scenario.h"

namespace jettyfleet {
namespace {

constexpr int kMostTries = 3;

struct Choice {
  bool is_seen = false;          // all that it depends on
  bool awaits_settling = false;  // what is wrong may pass by itself, and nobody is known to be without service
  v1::NodeHealth health = v1::NODE_HEALTH_UNSPECIFIED;
  std::set<std::string> nodes;  // empty: whoever's turn it is
  std::string why;
};

bool IsSeen(const ClusterView& view, const v1::ResourceDescription& resource, absl::Time since) {
  const bool nodes = std::all_of(view.nodes.begin(), view.nodes.end(), [since](const auto& node) {
    return !node.second.connected || std::min(node.second.fresh.units, node.second.fresh.http) >= since;
  });
  return nodes && std::all_of(view.description.load_balancers().begin(), view.description.load_balancers().end(),
                              [&](const v1::LoadBalancerDescription& balancer) {
                                const HostView* const host = ConnectedLoadBalancer(view, balancer.host());
                                return balancer.resource() != resource.name() || host == nullptr ||
                                       host->fresh.lb_servers >= since;
                              });
}

// Several are out at once only where no instance could move to a node without one, and nobody asked for canaries.
bool OneAtATime(const Operation& op, const v1::ClusterFact& fact) {
  const bool none_helped = std::none_of(op.visits.begin(), op.visits.end(), [](const NodeVisit& visit) {
    return visit.ended && visit.health == v1::NODE_HEALTH_SICK && visit.HasReached(v1::NODE_STEP_HTTP_READY);
  });
  const auto is_spare = [&op](const v1::ClusterNodeFact& node) {
    const auto has = [&node](const auto& nodes) { return std::count(nodes.begin(), nodes.end(), node.name()) > 0; };
    return node.online() && !has(op.nodes) && !has(op.instance_nodes);
  };
  return none_helped || op.visits.size() < CanaryCount(op.spec.rollout()) ||
         std::any_of(fact.nodes().begin(), fact.nodes().end(), is_spare);
}

Choice Choose(const NodeVisit& visit, const v1::ResourceDescription& resource, absl::Time since, Turn* turn) {
  const Operation& op = turn->op;
  Choice choice;
  const absl::Time settled = since + PatienceWithOthers(op.spec);
  // Whoever does not answer holds up nobody's mending.
  choice.is_seen = turn->dc != nullptr && turn->dc->fresh.cluster >= since &&
                   (IsSeen(turn->view, resource, since) || turn->now >= settled);
  if (!choice.is_seen) return choice;
  const v1::ClusterFact& fact = turn->dc->report.cluster();
  std::set<std::string> sick;
  std::map<std::string, std::string> unclear;
  for (const std::string& node : op.nodes) {
    const bool is_done = std::any_of(op.visits.begin(), op.visits.end(),
                                     [&node](const NodeVisit& one) { return one.node == node && one.ended; });
    if (is_done || IsAway(fact, node) || ConnectedNode(turn->view, node) == nullptr) continue;
    const ClientsOf clients = JudgeClients(turn->view, resource, node, since);
    if (clients.health == v1::NODE_HEALTH_SICK) sick.insert(node);
    if (clients.health == v1::NODE_HEALTH_UNCLEAR) unclear[node] = clients.detail;
  }
  if (!sick.empty()) {
    choice.health = v1::NODE_HEALTH_SICK;
    choice.why = "it serves nobody, by its own answer and by every load balancer";
    choice.nodes = std::move(sick);
    if (OneAtATime(op, fact)) {
      choice.nodes = {choice.nodes.count(visit.node) > 0 ? visit.node : *choice.nodes.begin()};
    }
    return choice;
  }
  if (unclear.empty()) return choice;
  turn->WakeAt(settled);
  choice.awaits_settling = visit.health != v1::NODE_HEALTH_UNCLEAR && turn->now < settled;
  const auto first = unclear.count(visit.node) > 0 ? unclear.find(visit.node) : unclear.begin();
  choice.health = v1::NODE_HEALTH_UNCLEAR;
  choice.nodes = {first->first};
  choice.why = absl::StrCat("it is unclear whether it serves: ", first->second);
  return choice;
}

}  // namespace

absl::StatusOr<std::set<std::string>> NodesToVisit(const v1::DrillSpec& spec, const v1::ClusterFact& fact,
                                                   const v1::ResourceDescription& resource,
                                                   std::set<std::string> wanted) {
  if (!spec.rollout().rolls_back().empty()) return wanted;
  std::set<std::string> there = StartedOn(fact, resource);
  if (MayMend(spec)) there.merge(BrokenNodes(fact, resource));
  if (HasTask(spec)) {
    for (const v1::ClusterNodeFact& node : fact.nodes()) there.insert(node.name());
  }
  for (const std::string& node : wanted) {
    if (there.count(node) > 0) continue;
    return absl::FailedPreconditionError(
        HasTask(spec) ? absl::StrCat("node ", node, " is not a member of the cluster")
                      : absl::StrCat("node ", node, " has no started instance of ", resource.name()));
  }
  if (there.empty()) {
    return absl::FailedPreconditionError(absl::StrCat("no node has a started instance of ", resource.name()));
  }
  return wanted.empty() ? there : wanted;
}

std::set<std::string> WhoComesFirst(const Operation& operation, const ClusterView& view, const v1::ClusterFact& fact,
                                    const v1::ResourceDescription& resource, std::set<std::string> left) {
  const v1::RolloutSpec& rollout = operation.spec.rollout();
  if (!Mends(operation) || rollout.canary_count() > 0 || !rollout.canary_nodes().empty()) return left;
  std::set<std::string> in_reach;
  std::set<std::string> without_clients;
  for (const std::string& node : left) {
    if (IsAway(fact, node) || ConnectedNode(view, node) == nullptr) continue;
    in_reach.insert(node);
    if (!TakesClients(view, fact, resource, node, absl::InfinitePast())) without_clients.insert(node);
  }
  if (!without_clients.empty()) return without_clients;
  return in_reach.empty() ? left : in_reach;
}

bool SickComeFirst(const NodeVisit& visit, Turn* turn) {
  const Operation& op = turn->op;
  const std::vector<const NodeVisit*> together = op.UnderWay();
  const bool chooses = MayMend(op.spec) && op.spec.rollout().rolls_back().empty() && turn->resource != nullptr &&
                       std::all_of(together.begin(), together.end(),
                                   [](const NodeVisit* one) { return one->step == v1::NODE_STEP_GATE; });
  if (!chooses) return false;
  const absl::Time since = op.Since(visit, v1::NODE_STEP_GATE);
  const Choice choice = Choose(visit, *turn->resource, since, turn);
  if (!choice.is_seen) return false;  // the gate asks for it
  if (choice.awaits_settling) return true;
  const auto is_as_chosen = [&choice](const NodeVisit* one) {
    return choice.health == one->health && (choice.nodes.empty() || choice.nodes.count(one->node) > 0);
  };
  const bool all_as_chosen = std::all_of(together.begin(), together.end(), is_as_chosen);
  if (all_as_chosen && (choice.nodes.empty() || choice.nodes.size() == together.size())) return false;
  if (choice.nodes.empty()) {
    // Whoever was ill serves again: as any other node, one after the other.
    for (const NodeVisit* const one : together) turn->Enter(one->node, v1::NODE_STEP_WAITING, "it serves again");
    return true;
  }
  std::set<std::string> others = choice.nodes;
  for (const NodeVisit* const one : together) {
    const bool is_chosen = others.erase(one->node) > 0;
    turn->Enter(one->node, is_chosen ? v1::NODE_STEP_GATE : v1::NODE_STEP_WAITING,
                is_chosen ? choice.why : "others come first", is_chosen ? choice.health : v1::NODE_HEALTH_UNSPECIFIED);
  }
  for (const std::string& node : others) turn->Enter(node, v1::NODE_STEP_GATE, choice.why, choice.health);
  return true;
}

bool JudgeLeftOut(Turn* turn) {
  if (!Mends(turn->op)) return true;
  std::vector<std::string> left;
  for (const NodeVisit& visit : turn->op.visits) {
    const bool is_away =
        ChangesArchive(turn->op.spec) && turn->dc != nullptr && IsAway(turn->dc->report.cluster(), visit.node);
    if (visit.report.problem().empty() || IsInPlace(turn->op, visit.node) || is_away) continue;
    left.push_back(absl::StrCat(visit.node, " (", visit.report.problem(), ")"));
  }
  if (left.empty()) return true;
  turn->Stop(v1::StopRequested::CAUSE_CLUSTER,
             absl::StrCat(ChangesArchive(turn->op.spec) ? "nodes that did not get their archive: "
                                                        : "nodes that were not restarted: ",
                          absl::StrJoin(left, ", "), "; the others did"));
  return false;
}

std::optional<v1::DrillSpec> NextTryOf(const Operation& rollback) {
  const std::string& taken_back = rollback.spec.rollout().rolls_back();
  if (!rollback.end.has_value() || taken_back.empty() || TryOf(rollback.id) >= kMostTries) return std::nullopt;
  const v1::OperationState state = rollback.end->state();
  const bool by_itself = absl::StartsWith(rollback.id, FollowingRollbackId(taken_back));
  const bool goes_on = state == v1::OPERATION_STATE_FAILED || (state == v1::OPERATION_STATE_REFUSED && by_itself);
  if (!goes_on) return std::nullopt;
  std::vector<std::string> not_visited;
  std::vector<std::string> not_changed;
  for (const std::string& node : rollback.spec.nodes()) {
    if (IsInPlace(rollback, node)) continue;
    const bool visited = FindBy(rollback.visits, &NodeVisit::node, node) != nullptr;
    (visited ? not_changed : not_visited).push_back(node);
  }
  // Who has just held it up holds up the others no more.
  const std::vector<std::string>& left = not_visited.empty() ? not_changed : not_visited;
  if (left.empty()) return std::nullopt;
  v1::DrillSpec spec = rollback.spec;
  spec.mutable_nodes()->Assign(left.begin(), left.end());
  return spec;
}

}  // namespace jettyfleet
