#include "tests/simulation/sim_releases.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

v1::ActionResult ReleaseResult(v1::ActionResult::Outcome outcome, const char* message = "") {
  v1::ActionResult result;
  result.set_outcome(outcome);
  result.set_message(message);
  return result;
}

// An agent takes a jar or a tree for a configuration unless the action states its kind. Trees lie in /opt here.
template <typename Part>
bool HasWrongKind(const Part& part) {
  return (part.target().ends_with(".jar") && part.kind() != v1::RELEASE_KIND_FILE) ||
         (part.target().starts_with("/opt/") && part.kind() != v1::RELEASE_KIND_TREE);
}

void ChangeRule(const v1::MarkReleases& action, SimCluster::ReleaseRules* rules) {
  v1::ReleaseRuleFact& rule = (*rules)[action.mark()];
  rule.set_mark(action.mark());
  rule.set_resource(action.clone());
  for (const v1::NodeMark& wanted : action.nodes()) {
    const auto marked = absl::c_find_if(*rule.mutable_nodes(),
                                        [&wanted](const v1::NodeMark& node) { return node.node() == wanted.node(); });
    *(marked == rule.mutable_nodes()->end() ? rule.add_nodes() : &*marked) = wanted;
  }
  if (!action.allowed().empty()) *rule.mutable_allowed() = action.allowed();
  for (const v1::MarkReleases& also : action.also()) ChangeRule(also, rules);
}

}  // namespace

v1::ActionResult SimStageArchive(const SimCluster& cluster, const std::string& host, const v1::StageArchive& action) {
  if (HasWrongKind(action)) return ReleaseResult(v1::ActionResult::OUTCOME_REFUSED, "not a configuration");
  const SimCluster::Node& node = cluster.nodes().at(host);
  // The data lies deeper in the tree than a switch looks, so only staging finds it.
  const bool leaves_data = node.has_site_data && node.second_part != action.sha256();
  if (leaves_data && action.tree_rules().refuse_to_leave_files()) {
    return ReleaseResult(v1::ActionResult::OUTCOME_REFUSED, kSimSiteDataRefusal);
  }
  v1::ActionResult result = ReleaseResult(v1::ActionResult::OUTCOME_DONE);
  result.mutable_archive()->set_in_place_sha256(action.target() == kSimArchive ? node.archive : node.second_part);
  return result;
}

v1::ActionResult SimSwitchArchive(SimCluster* cluster, const std::string& host, const v1::SwitchArchive& action) {
  if (absl::c_any_of(action.also(), HasWrongKind<v1::SwitchedPart>)) {
    return ReleaseResult(v1::ActionResult::OUTCOME_REFUSED, "not a configuration");
  }
  SimCluster::Node& node = cluster->node(host);
  // A node may lack only the second part of its release.
  std::string& first_part = action.target() == kSimArchive ? node.archive : node.second_part;
  const bool is_in_place =
      first_part == action.sha256() && (action.also().empty() || node.second_part == action.also(0).sha256());
  const bool is_late = cluster->LocalTime(host) >= FromProto(action.before());
  if (!is_in_place && (is_late || node.unit != SimCluster::Unit::kInactive)) {
    v1::ActionResult refused = ReleaseResult(v1::ActionResult::OUTCOME_REFUSED, "too late, or the unit runs");
    refused.mutable_archive()->set_in_place_sha256(first_part);
    return refused;
  }
  v1::ActionResult result = ReleaseResult(v1::ActionResult::OUTCOME_DONE);
  v1::ArchiveOutcome* const outcome = result.mutable_archive();
  if (first_part != action.sha256()) outcome->set_previous_sha256(std::exchange(first_part, action.sha256()));
  outcome->set_in_place_sha256(first_part);
  if (action.also().empty()) return result;
  const std::string& second_part = action.also(0).sha256();
  v1::PartOutcome* const part = outcome->add_also();
  part->set_target(action.also(0).target());
  if (node.second_part != second_part) part->set_previous_sha256(std::exchange(node.second_part, second_part));
  part->set_in_place_sha256(second_part);
  return result;
}

v1::ActionResult SimMarkReleases(SimCluster* cluster, const std::string& host, const v1::MarkReleases& action) {
  SimCluster::ReleaseRules rules = cluster->node(host).releases;
  ChangeRule(action, &rules);
  if (cluster->WouldBeStopped(host, rules)) {
    return ReleaseResult(v1::ActionResult::OUTCOME_REFUSED, "an instance would be stopped");
  }
  cluster->PutReleases(host, rules);
  return ReleaseResult(v1::ActionResult::OUTCOME_DONE);
}

v1::ActionResult SimRemoveReleaseRule(SimCluster* cluster, const std::string& host, const std::string& mark) {
  SimCluster::ReleaseRules rules = cluster->node(host).releases;
  rules.erase(mark);
  cluster->PutReleases(host, rules);
  return ReleaseResult(v1::ActionResult::OUTCOME_DONE);
}

bool OnlyNarrowsRules(const SimCluster& cluster, const std::string& host, const v1::MarkReleases& action) {
  const SimCluster::ReleaseRules& rules = cluster.nodes().at(host).releases;
  const auto rule = rules.find(action.mark());
  const auto removes_mark = [](const v1::NodeMark& mark) { return mark.release().empty(); };
  if (rule == rules.end() || !absl::c_all_of(action.nodes(), removes_mark)) return false;
  const auto was_allowed = [&rule](const std::string& release) {
    return absl::c_linear_search(rule->second.allowed(), release);
  };
  const auto narrows = [&](const v1::MarkReleases& also) { return OnlyNarrowsRules(cluster, host, also); };
  return absl::c_all_of(action.allowed(), was_allowed) && absl::c_all_of(action.also(), narrows);
}

}  // namespace jettyfleet
