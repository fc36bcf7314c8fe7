#include "coordinator/check/remedy_steps.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/plan/cib_values.h"
#include "coordinator/plan/resource_plan.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxSuspects = 4;

bool NamesPrimitive(const std::string& name, const v1::PrimitiveFact& primitive) {
  return !name.empty() && (name == primitive.id() || name == primitive.clone() || name == primitive.group());
}

// This collects what is observed to keep a resource off one node, and the steps that would end it.
struct Obstacles {
  std::vector<std::string> causes;
  RemedySteps steps;

  void Add(std::string cause, const RemedySteps& more = {}) {
    causes.push_back(std::move(cause));
    steps.insert(steps.end(), more.begin(), more.end());
  }
};

void AddResourceObstacles(const CheckInput& input, const v1::ResourceDescription& resource,
                          const v1::PrimitiveFact& primitive, Obstacles* obstacles) {
  const std::vector<v1::InstanceFact> instances = InstancesOf(input, resource);
  if (DcCluster(input)->maintenance_mode()) {
    obstacles->Add("the cluster is in maintenance mode", {MakeStep(v1::RemedyStep::KIND_END_MAINTENANCE_MODE)});
  } else if (std::ranges::any_of(instances, &v1::InstanceFact::disabled)) {
    obstacles->Add("the resource is disabled", StepsToRestoreInstances(input, resource));
  } else if (std::ranges::none_of(instances, &v1::InstanceFact::managed)) {
    obstacles->Add("the resource is unmanaged", StepsToRestoreInstances(input, resource));
  }
  std::size_t clone_max = 0;
  const std::size_t nodes = NodesOf(input).size();
  if (primitive.clone().empty()) {
    obstacles->Add("the resource is not cloned (see resource.cloned)");
  } else if (absl::SimpleAtoi(MetaInForce(primitive.clone_meta(), *DcCib(input), "clone-max"), &clone_max) &&
             clone_max < std::min<std::size_t>(InstancesWanted(resource, nodes), nodes)) {
    obstacles->Add(absl::StrCat("clone-max is ", clone_max, " (see resource.clone-settings)"));
  }
}

void AddNodeObstacles(const CheckInput& input, const v1::PrimitiveFact& primitive, const std::string& node,
                      Obstacles* obstacles) {
  const v1::ClusterFact& cluster = *DcCluster(input);
  const v1::ClusterNodeFact* const member = FindMember(cluster.nodes(), node);
  if (member == nullptr) {
    obstacles->Add("the cluster has no such node");
  } else if (const std::string trouble = NodeTrouble(input.view.description, *member); !trouble.empty()) {
    obstacles->Add(absl::StrCat("the node is ", trouble), StepsToReturnNode(input, *member));
  }
  for (const v1::FailureFact& failure : cluster.failures()) {
    if (failure.node() != node || PrimitiveOf(failure.resource()) != primitive.id()) continue;
    obstacles->Add(absl::StrCat("the ", failure.operation(), " operation failed on this node"),
                   {MakeStep(v1::RemedyStep::KIND_CLEAN_UP_RESOURCE, primitive.id())});
    break;
  }
}

void AddConstraintObstacles(const v1::CibFact& cib, const v1::PrimitiveFact& primitive, const std::string& node,
                            Obstacles* obstacles) {
  for (const v1::LocationFact& location : cib.locations()) {
    if (location.node() != node || !KeepsOff(location) || !NamesPrimitive(location.resource(), primitive)) continue;
    // A constraint with a rule or with several resources does more than this, and apply removes its own constraints.
    const bool is_plain =
        !location.has_rule() && !location.names_others() && !absl::StartsWith(location.id(), "jettyfleet-");
    obstacles->Add(
        absl::StrCat("constraint ", location.id(), " bans the resource from this node"),
        is_plain ? RemedySteps{MakeStep(v1::RemedyStep::KIND_DELETE_CONSTRAINT, location.id())} : RemedySteps{});
  }
  for (const v1::ReleaseRuleFact& rule : cib.release_rules()) {
    if (!NamesPrimitive(rule.resource(), primitive) || MayServe(rule, node)) continue;
    obstacles->Add("the node is not recorded as having the required release (see resource.releases)");
  }
}

// Asks Pacemaker whether it would start the instances without each constraint that names the resource, and without
// all of them. Such a constraint has a purpose, so its deletion is not recommended.
void AddSuspects(const CheckInput& input, const v1::PrimitiveFact& primitive, Verdict* verdict) {
  const v1::Inspection* const dc = InspectionOf(input, DcCluster(input)->dc());
  if (dc == nullptr) return;
  RemedySteps all;
  std::vector<std::string> names;
  const auto is_ours = [&primitive](const std::string& name) { return NamesPrimitive(name, primitive); };
  const auto add = [verdict](const RemedySteps& steps, const std::string& what) {
    verdict->candidates.push_back(
        {.steps = steps,
         .explanation = absl::StrCat("Pacemaker is prevented from starting an instance by ", what),
         .diagnosis_only = true});
  };
  for (const v1::ConstraintFact& constraint : dc->constraints()) {
    if (constraint.optional_order() || absl::c_none_of(constraint.resources(), is_ours)) continue;
    if (all.size() == kMaxSuspects) break;
    all.push_back(MakeStep(v1::RemedyStep::KIND_DELETE_CONSTRAINT, constraint.id()));
    names.push_back(absl::StrCat(constraint.id(), " (", constraint.text(), ")"));
    add({all.back()}, absl::StrCat("constraint ", names.back(), "; make sure that this constraint can be satisfied"));
  }
  if (all.size() > 1)
    add(all, absl::StrCat("constraints ", absl::StrJoin(names, ", "),
                          "; make sure that these constraints can be satisfied"));
}

}  // namespace

std::string WhoKeepsNodeOut(const CheckInput& input, const std::string& node) {
  const auto host = input.view.nodes.find(node);
  if (host == input.view.nodes.end() || !host->second.report.has_maintenance()) return "";
  const v1::MaintenanceFact& maintenance = host->second.report.maintenance();
  if (IsOutByHand(maintenance)) return WhoHasIt(maintenance);
  if (maintenance.phase() == v1::MaintenanceFact::PHASE_OVER || maintenance.task().empty()) return "";
  return absl::StrCat("task ", maintenance.task(), " has not finished on this node");
}

RemedySteps StepsToReturnNode(const CheckInput& input, const v1::ClusterNodeFact& node) {
  RemedySteps steps;
  if (node.unclean() || node.pending() || !WhoKeepsNodeOut(input, node.name()).empty()) return steps;
  // Without its agent, an offline host may be switched off.
  if (!node.online() && ConnectedNode(input.view, node.name()) == nullptr) return steps;
  // The standby ends first: Pacemaker would empty a node whose maintenance ends while it is in standby.
  if (!MayStandBy(input.view.description, node.name())) {
    if (node.standby()) steps.push_back(MakeStep(v1::RemedyStep::KIND_END_STANDBY, node.name()));
    if (node.maintenance()) steps.push_back(MakeStep(v1::RemedyStep::KIND_END_NODE_MAINTENANCE, node.name()));
  }
  if (!node.online()) steps.push_back(MakeStep(v1::RemedyStep::KIND_START_NODE, node.name()));
  return steps;
}

RemedySteps StepsToRestoreInstances(const CheckInput& input, const v1::ResourceDescription& resource) {
  const v1::CibFact* const cib = DcCib(input);
  const v1::PrimitiveFact* const primitive = cib == nullptr ? nullptr : FindResource(resource, *cib);
  if (primitive == nullptr) return {};
  const v1::ClusterFact& cluster = *DcCluster(input);
  RemedySteps steps;
  const std::vector<v1::InstanceFact> instances = InstancesOf(input, resource);
  // Enabling comes first: Pacemaker stops a disabled resource as soon as it manages it.
  if (std::ranges::any_of(instances, &v1::InstanceFact::disabled)) {
    steps.push_back(MakeStep(v1::RemedyStep::KIND_ENABLE_RESOURCE, primitive->id()));
    if (!primitive->group().empty() && !primitive->clone().empty()) {
      steps.push_back(MakeStep(v1::RemedyStep::KIND_ENABLE_RESOURCE, primitive->clone()));
    }
  }
  if (absl::c_any_of(instances, [](const v1::InstanceFact& one) { return one.failed() || one.blocked(); })) {
    steps.push_back(MakeStep(v1::RemedyStep::KIND_CLEAN_UP_RESOURCE, primitive->id()));
  }
  if (cluster.maintenance_mode()) {
    steps.push_back(MakeStep(v1::RemedyStep::KIND_END_MAINTENANCE_MODE));
    return steps;
  }
  bool is_unmanaged = false;
  for (const v1::InstanceFact& instance : instances) {
    if (instance.managed() || instance.blocked()) continue;
    const v1::ClusterNodeFact* const node =
        instance.nodes().empty() ? nullptr : FindMember(cluster.nodes(), instance.nodes(0));
    if (node != nullptr && node->maintenance()) {
      steps.push_back(MakeStep(v1::RemedyStep::KIND_END_NODE_MAINTENANCE, node->name()));
    } else {
      is_unmanaged = true;
    }
  }
  if (is_unmanaged) absl::c_copy(StepsToManage(*cib, primitive->id()), std::back_inserter(steps));
  return steps;
}

void ExplainMissingInstances(const CheckInput& input, const v1::ResourceDescription& resource, Verdict* verdict) {
  const v1::CibFact* const cib = DcCib(input);
  const v1::PrimitiveFact* const primitive = cib == nullptr ? nullptr : FindResource(resource, *cib);
  if (primitive == nullptr) {
    verdict->remedy = cib == nullptr ? "the cause is unknown, because the DC did not report its CIB"
                                     : "create the resource with 'jettyfleet apply -f cluster.yaml'";
    return;
  }
  std::vector<RemedySteps> parts;
  std::vector<std::string> unexplained;
  for (auto& [node, text] : verdict->evidence) {
    if (!absl::c_linear_search(verdict->hosts, node)) continue;
    Obstacles obstacles;
    AddResourceObstacles(input, resource, *primitive, &obstacles);
    AddNodeObstacles(input, *primitive, node, &obstacles);
    AddConstraintObstacles(*cib, *primitive, node, &obstacles);
    if (obstacles.causes.empty()) {
      unexplained.push_back(node);
    } else {
      absl::StrAppend(&text, ": ", absl::StrJoin(obstacles.causes, "; "));
    }
    parts.push_back(obstacles.steps);
  }
  verdict->candidates = AllThenEach(parts);
  if (unexplained.empty()) return;
  AddSuspects(input, *primitive, verdict);
  verdict->if_cause_unknown =
      absl::StrCat("the cause on ", absl::StrJoin(unexplained, ", "),
                   " is unknown; 'crm_simulate -sL' shows Pacemaker's scores, and the Pacemaker log on ",
                   DcCluster(input)->dc(), " shows its decisions");
}

}  // namespace jettyfleet
