#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/archive/archive_name.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/view.h"
#include "coordinator/plan/cib_values.h"
#include "coordinator/plan/resource_plan.h"

namespace jettyfleet {
namespace {

void AddCleanup(const std::string& resource, const std::string& node, std::string found, Plan* plan) {
  v1::Action& action = plan->Add(absl::StrCat("clean up the failures of ", resource, node.empty() ? "" : " on ", node),
                                 std::move(found));
  action.mutable_cleanup_resource()->set_resource(resource);
  action.mutable_cleanup_resource()->set_node(node);
}

// What is said by a rule, or of resources that a pattern or a set names, is for whoever said it to change.
bool IsLeftAlone(const v1::LocationFact& location) { return location.has_rule() || location.names_others(); }

void AddRemark(std::string remark, Plan* plan) {
  const auto& known = plan->remarks;
  if (std::find(known.begin(), known.end(), remark) == known.end()) plan->remarks.push_back(std::move(remark));
}

void RemarkOnLeftAlone(const v1::LocationFact& location, bool is_wanted_there, Plan* plan) {
  const std::string what =
      absl::StrCat("constraint ", location.id(), " for ", location.resource(),
                   location.has_rule() ? " is rule-based" : " uses a resource pattern or resource set");
  AddRemark(
      is_wanted_there && KeepsOff(location)
          ? absl::StrCat(what, " and bans the resource from ", location.node(),
                         ", although the description includes that node. jettyfleet does not change such constraints")
          : absl::StrCat(what, ", so jettyfleet does not change it (see 'pcs constraint location')"),
      plan);
}

// Fills in an AvoidNode or an AllowNode, as `verb` says.
template <typename Act>
void SetConstraint(const char* verb, const std::string& clone, const std::string& node, Act* act) {
  act->set_id(absl::StrCat("jettyfleet-", verb, "-", clone, "-", node));
  act->set_resource(clone);
  act->set_node(node);
}

void AddAvoid(const std::string& clone, const std::string& node, Plan* plan) {
  v1::Action& action =
      plan->Add(absl::StrCat("keep ", clone, " off ", node), absl::StrCat("the description does not list ", node));
  SetConstraint("avoid", clone, node, action.mutable_avoid_node());
}

// symmetric-cluster=false: nothing runs on a node unless a constraint allows it.
bool IsOptIn(const v1::CibFact& cib) {
  const std::string symmetric = MetaValue(cib.properties(), "symmetric-cluster");
  return !symmetric.empty() && !IsTrue(symmetric);
}

void AddAllow(const std::string& clone, const std::string& node, Plan* plan) {
  v1::Action& action = plan->Add(absl::StrCat("let ", clone, " run on ", node),
                                 "symmetric-cluster=false: a resource runs only where a constraint allows it");
  SetConstraint("allow", clone, node, action.mutable_allow_node());
}

struct Wanted {
  std::string operation;
  const google::protobuf::Duration* interval = nullptr;  // null: of no interest
  const google::protobuf::Duration* timeout = nullptr;
  std::string on_fail;
};

std::string OrUnset(const std::string& text) { return text.empty() ? "not set" : text; }

// False: it is not set, or no whole number of seconds from one on.
bool WholeSeconds(const std::string& text, google::protobuf::Duration* duration) {
  const int64_t milliseconds = IntervalMilliseconds(text);
  if (milliseconds < 1000 || milliseconds % 1000 != 0) return false;
  duration->set_seconds(milliseconds / 1000);
  return true;
}

void PlanOne(const Wanted& wanted, const v1::PrimitiveFact& found, Plan* plan) {
  const std::vector<const v1::OperationFact*> existing = OperationsNamed(found, wanted.operation);
  v1::OperationFact none;
  none.set_name(wanted.operation);
  const v1::OperationFact& have = existing.empty() ? none : *existing.front();
  const v1::OperationFact in_force = InForce(have, found);
  PlanStep step;
  v1::SetOperation* const set = step.action.mutable_set_operation();
  std::vector<std::string> words;
  std::vector<std::string> phrases;
  const auto compare = [&](const char* name, const google::protobuf::Duration* want, const std::string& text,
                           google::protobuf::Duration* target) {
    if (want == nullptr) return false;
    const int64_t want_ms = absl::ToInt64Milliseconds(FromProto(*want));
    if (IntervalMilliseconds(text) == want_ms) return false;
    *target = *want;
    words.push_back(absl::StrCat(name, "=", IntervalText(want_ms)));
    phrases.push_back(absl::StrCat(name, " is ", OrUnset(text)));
    return true;
  };
  google::protobuf::Duration value;
  if (compare("interval", wanted.interval, have.interval(), &value)) *set->mutable_interval() = value;
  if (compare("timeout", wanted.timeout, in_force.timeout(), &value)) *set->mutable_timeout() = value;
  // Pacemaker restarts an instance whose monitor fails unless it is told otherwise.
  if (!wanted.on_fail.empty() && wanted.on_fail != (in_force.on_fail().empty() ? "restart" : in_force.on_fail())) {
    set->set_on_fail(wanted.on_fail);
    words.push_back(absl::StrCat("on-fail=", wanted.on_fail));
    phrases.push_back(absl::StrCat("on-fail is ", OrUnset(in_force.on_fail())));
  }
  if (have.disabled()) {
    set->set_enable(true);
    words.push_back("enabled=true");
    phrases.push_back("the operation is disabled, so Pacemaker never runs it");
  }
  if (words.empty()) return;
  // pcs makes the operation anew from what it is told: what is to stay has to be said as well.
  google::protobuf::Duration kept;
  if (!set->has_interval() && wanted.operation == "monitor" && WholeSeconds(have.interval(), &kept)) {
    *set->mutable_interval() = kept;
  }
  if (!set->has_timeout() && WholeSeconds(have.timeout(), &kept)) *set->mutable_timeout() = kept;
  if (set->on_fail().empty()) set->set_on_fail(have.on_fail());
  set->set_resource(found.id());
  set->set_operation(wanted.operation);
  step.what =
      absl::StrCat("set ", absl::StrJoin(words, " "), " for the ", wanted.operation, " operation of ", found.id());
  step.found = absl::StrJoin(phrases, ", ");
  plan->steps.push_back(std::move(step));
}

constexpr int64_t kMinusInfinity = -1'000'000;  // to Pacemaker

}  // namespace

void PlanPlacement(const std::string& clone, const ResourceSituation& situation, const std::set<std::string>& targets,
                   Plan* plan) {
  std::set<std::string> avoided;
  std::set<std::string> allowed;
  std::set<std::string> barred;  // by what is left alone
  for (const v1::LocationFact& location : situation.cib.locations()) {
    if (!targets.contains(location.resource())) continue;
    const bool is_wanted_there = situation.nodes.contains(location.node());
    if (!KeepsOff(location)) allowed.insert(location.node());
    if (IsLeftAlone(location)) {
      RemarkOnLeftAlone(location, is_wanted_there, plan);
      if (KeepsOff(location)) (is_wanted_there ? barred : avoided).insert(location.node());
      continue;
    }
    if (!KeepsOff(location)) {
      // pcs would replace it by ours without a word.
      if (!is_wanted_there && plan->refused.empty()) {
        plan->refused = absl::StrCat("the description leaves out ", location.node(), ", but the constraint ",
                                     location.id(), " gives ", location.resource(), " a score of ", location.score(),
                                     " on that node; change the description or the constraint");
      }
      continue;
    }
    if (!is_wanted_there) {
      avoided.insert(location.node());
      continue;
    }
    v1::Action& action = plan->Add(absl::StrCat("remove the constraint ", location.id()),
                                   absl::StrCat(location.id(), " keeps ", location.resource(), " off ", location.node(),
                                                ", although the description includes that node"));
    action.mutable_remove_location()->set_id(location.id());
  }
  if (barred == situation.nodes && plan->refused.empty()) {
    plan->refused =
        absl::StrCat(clone, " would be unable to start on any node: it is banned from ", absl::StrJoin(barred, ", "),
                     " by constraints that jettyfleet does not change. Set 'nodes' in the description to the nodes "
                     "where the resource may run");
  }
  const bool is_opt_in = IsOptIn(situation.cib);
  for (const v1::ClusterNodeFact& node : situation.cluster.nodes()) {
    const bool is_wanted_there = situation.nodes.contains(node.name());
    const bool is_allowed = !is_opt_in || allowed.contains(node.name());
    if (is_wanted_there && !is_allowed && !barred.contains(node.name())) AddAllow(clone, node.name(), plan);
    if (!is_wanted_there && is_allowed && !avoided.contains(node.name())) AddAvoid(clone, node.name(), plan);
  }
}

void PlanFailures(const v1::PrimitiveFact& found, const v1::ClusterFact& cluster, Plan* plan) {
  // One step for a node, however many of its operations failed.
  std::map<std::string, std::string> failed;
  for (const v1::FailureFact& failure : cluster.failures()) {
    // Instances of a clone may carry a number: "jetty:1".
    const std::string resource = PrimitiveOf(failure.resource());
    if (resource != found.id()) continue;
    failed[failure.node()] = absl::StrCat(failure.operation(), " failed on ", failure.node(), ": ",
                                          failure.exit_reason().empty() ? failure.status() : failure.exit_reason());
  }
  for (const auto& [node, phrase] : failed) AddCleanup(found.id(), node, phrase, plan);
}

void PlanOrphans(const v1::ResourceDescription& wanted, const v1::PrimitiveFact* found, const v1::ClusterFact& cluster,
                 Plan* plan) {
  std::set<std::string> seen;
  for (const v1::InstanceFact& instance : cluster.instances()) {
    if (!instance.orphaned() || instance.agent() != absl::StrCat("systemd:", wanted.unit())) continue;
    const std::string resource = PrimitiveOf(instance.resource());
    // More instances than clone-max asks for are stopped by Pacemaker itself, and are no history to be forgotten.
    if ((found != nullptr && found->id() == resource) || !seen.insert(resource).second) continue;
    AddCleanup(resource, "", absl::StrCat(resource, " is an orphan: it was deleted from the cluster configuration"),
               plan);
  }
}

bool PlanOperations(const v1::ResourceDescription& wanted, const v1::PrimitiveFact& found, Plan* plan) {
  const std::vector<const v1::OperationFact*> monitors = OperationsNamed(found, "monitor");
  if (monitors.size() > 1) {
    std::vector<std::string> intervals;
    for (const v1::OperationFact* const monitor : monitors) intervals.push_back(monitor->interval());
    plan->refused =
        absl::StrCat(found.id(), " has ", monitors.size(), " monitors (interval ", absl::StrJoin(intervals, ", "),
                     "), but a description supports only one; jettyfleet leaves the monitors unchanged");
    return false;
  }
  PlanOne({"monitor", &wanted.monitor_interval(), wanted.has_monitor_timeout() ? &wanted.monitor_timeout() : nullptr,
           wanted.on_fail()},
          found, plan);
  PlanOne({"start", nullptr, wanted.has_start_timeout() ? &wanted.start_timeout() : nullptr, ""}, found, plan);
  PlanOne({"stop", nullptr, wanted.has_stop_timeout() ? &wanted.stop_timeout() : nullptr, ""}, found, plan);
  return true;
}

std::set<std::string> NamesOf(const v1::PrimitiveFact& primitive) {
  std::set<std::string> names = {primitive.id(), primitive.group(), primitive.clone()};
  names.erase("");
  return names;
}

bool KeepsOff(const v1::LocationFact& location) {
  int64_t score = 0;
  return location.score() == "-INFINITY" || (absl::SimpleAtoi(location.score(), &score) && score <= kMinusInfinity);
}

std::string WhyNotOn(const std::string& node, const std::set<std::string>& names, const v1::CibFact& cib) {
  bool is_allowed = !IsOptIn(cib);
  for (const v1::LocationFact& location : cib.locations()) {
    if (location.node() != node || !names.contains(location.resource())) continue;
    if (KeepsOff(location)) {
      return absl::StrCat("the constraint ", location.id(), " keeps ", location.resource(), " off that node");
    }
    is_allowed = true;
  }
  return is_allowed
             ? ""
             : "no constraint allows the resource on that node (symmetric-cluster=false requires such a constraint)";
}

std::vector<HoldingRule> HoldingRules(const v1::ResourceDescription& resource, const std::string& clone,
                                      const std::set<std::string>& nodes, const v1::CibFact& cib,
                                      const v1::ClusterFact& cluster) {
  const auto& archives = resource.identity().archives();
  std::vector<HoldingRule> holding;
  for (const v1::ReleaseRuleFact& rule : cib.release_rules()) {
    if (rule.resource() != clone) continue;
    HoldingRule found{.mark = rule.mark()};
    for (const v1::ClusterNodeFact& node : cluster.nodes()) {
      if (IsWhole(node) && nodes.contains(node.name()) && !MayServe(rule, node.name()))
        found.nodes.push_back(node.name());
    }
    std::vector<std::string> targets(archives.begin(), archives.end());
    // Where nodes run several versions of a configuration, no rollout brings others up to date with one by itself.
    for (const auto& [name, target] : resource.configuration()) {
      if (rule.allowed_size() == 1) targets.push_back(target);
    }
    found.is_described = std::any_of(targets.begin(), targets.end(), [&](const std::string& target) {
      return ReleaseMarkOf(resource.name(), target) == rule.mark() ||
             SeparateReleaseMarkOf(resource.name(), target) == rule.mark();
    });
    if (!found.nodes.empty()) holding.push_back(std::move(found));
  }
  return holding;
}

void PlanReleases(const std::vector<HoldingRule>& rules, const std::string& clone, Plan* plan) {
  for (const HoldingRule& rule : rules) {
    if (rule.is_described) continue;
    const std::string nodes = absl::StrJoin(rule.nodes, ", ");
    v1::Action& action = plan->Add(
        absl::StrCat("remove the location rule ", rule.mark, ", so that ", nodes, " may serve the installed release"),
        absl::StrCat(rule.mark, " keeps ", clone, " off ", nodes,
                     " until a required release is installed. No rollout will install it, because the rule either "
                     "matches no archive or configuration in the description, or allows several versions of a "
                     "configuration"));
    action.mutable_remove_location()->set_id(rule.mark);
  }
}

}  // namespace jettyfleet
