#include "coordinator/rolling/rollout/catch_up.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/rolling/model/release_parts.h"
#include "coordinator/rolling/rollout/releases.h"
#include "coordinator/rolling/rollout/suspect_release.h"

namespace jettyfleet {
namespace {

bool IsDescribed(const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                 const std::string& node) {
  const auto& nodes = resource.nodes().empty() ? description.nodes() : resource.nodes();
  return nodes.empty() || std::count(nodes.begin(), nodes.end(), node) > 0;
}

// Returns the node whose release a catch-up copies while several releases may serve, or "" if there is none. A release
// that has not failed comes first, then the one that most nodes serve, and then the earlier one.
std::string NodeToCopy(const ClusterView& view, const HostView& dc, const v1::ResourceDescription& resource) {
  // The key says whether the release has never failed, and has its position in each rule.
  std::map<std::pair<bool, std::vector<std::ptrdiff_t>>, std::vector<std::string>> nodes_by_release;
  for (const std::string& node : CountPeers(view, resource, {}).serving) {
    std::pair<bool, std::vector<std::ptrdiff_t>> release{true, {}};
    for (const v1::ReleaseRuleFact& rule : dc.report.cib().release_rules()) {
      if (rule.resource() != CloneOf(dc.report.cluster(), resource)) continue;
      release.first &= !HasFailedBefore(view, ReleaseOfNode(rule, node));
      release.second.push_back(absl::c_find(rule.allowed(), ReleaseOfNode(rule, node)) - rule.allowed().begin());
    }
    nodes_by_release[release].push_back(node);
  }
  const auto rank = [](const auto& entry) {
    return std::tuple(entry.first.first, entry.second.size(), entry.first.second);
  };
  const auto best =
      absl::c_max_element(nodes_by_release, [&rank](const auto& a, const auto& b) { return rank(a) < rank(b); });
  return best == nodes_by_release.end() ? "" : best->second.front();
}

void AddHeldBack(const ClusterView& view, const HostView& dc, const v1::ResourceDescription& resource,
                 const std::string& target, std::vector<HeldBackNode>* nodes) {
  const v1::ReleaseRuleFact* const rule = FindReleaseRule(dc, MarkOf(view.description, resource.name(), target));
  const v1::ClusterFact& fact = dc.report.cluster();
  if (rule == nullptr || rule->allowed().empty() || rule->resource() != CloneOf(fact, resource)) return;
  for (const v1::ClusterNodeFact& node : fact.nodes()) {
    if (!IsWhole(node) || MayServe(*rule, node.name()) || !IsDescribed(view.description, resource, node.name()))
      continue;
    if (IsWithAPerson(view, node.name()) || view.reinstalled.contains(node.name())) continue;
    if (!IsInstanceStopped(ConnectedNode(view, node.name()), fact, resource, node.name())) continue;
    const std::string release =
        rule->allowed_size() == 1 ? rule->allowed(0) : ReleaseOfNode(*rule, NodeToCopy(view, dc, resource));
    if (!absl::c_linear_search(rule->allowed(), release)) continue;
    const auto known = std::find_if(nodes->begin(), nodes->end(), [&](const HeldBackNode& other) {
      return other.node == node.name() && other.resource == resource.name();
    });
    if (known != nodes->end()) {
      known->parts.push_back({target, release});
      continue;
    }
    nodes->push_back({.node = node.name(),
                      .resource = resource.name(),
                      .parts = {{target, release}},
                      .has = ReleaseOfNode(*rule, node.name())});
  }
}

}  // namespace

bool IsInstanceStopped(const HostView* host, const v1::ClusterFact& fact, const v1::ResourceDescription& resource,
                       const std::string& node) {
  return host != nullptr && !HoldsInstance(fact, resource, node) && UnitActive(*host, resource) == v1::ANSWER_NO;
}

std::vector<HeldBackNode> NodesToCatchUp(const ClusterView& view) {
  std::vector<HeldBackNode> nodes;
  const HostView* const dc = DcView(view);
  if (dc == nullptr || dc->report.cib().release_rules().empty()) return nodes;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    for (const std::string& target : resource.identity().archives()) AddHeldBack(view, *dc, resource, target, &nodes);
    for (const auto& [name, target] : resource.configuration()) AddHeldBack(view, *dc, resource, target, &nodes);
  }
  return nodes;
}

v1::DrillSpec CatchUpSpec(const HeldBackNode& held_back) {
  v1::DrillSpec spec;
  spec.set_scenario(v1::SCENARIO_ROLLOUT);
  spec.set_resource(held_back.resource);
  spec.add_nodes(held_back.node);
  spec.mutable_budget()->set_slower_percent(0);
  v1::RolloutSpec* const rollout = spec.mutable_rollout();
  rollout->set_catches_up(true);
  std::vector<v1::RolloutPart> parts;
  for (const HeldBackNode::Part& missing : held_back.parts) {
    v1::RolloutPart& part = parts.emplace_back();
    part.set_target(missing.target);
    part.set_sha256(missing.sha256);
  }
  SetParts(parts, rollout);
  rollout->set_on_failure(v1::ON_FAILURE_STOP);
  *rollout->mutable_bake() = ToProto(absl::ZeroDuration());
  return spec;
}

bool IsHeldBack(const Operation& operation, const ClusterView& view, const std::string& node, absl::Time since) {
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  if (dc == nullptr || resource == nullptr || dc->fresh.cib < since || dc->fresh.cluster < since) return false;
  const v1::RolloutSpec& rollout = operation.spec.rollout();
  const v1::ReleaseRuleFact* const rule =
      FindReleaseRule(*dc, MarkOf(view.description, resource->name(), rollout.target()));
  return rule != nullptr && absl::c_linear_search(rule->allowed(), rollout.sha256()) &&
         rule->resource() == CloneOf(dc->report.cluster(), *resource) && !MayServe(*rule, node);
}

}  // namespace jettyfleet
