#include "coordinator/rolling/prediction/predicted_harm.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/plan/remedy.h"
#include "coordinator/rolling/audit/audit.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/prediction/harm_remedies.h"
#include "coordinator/rolling/prediction/leaving_addresses.h"
#include "coordinator/rolling/prediction/prediction.h"

namespace jettyfleet {
namespace {

using Transition = v1::PredictedTransition;

constexpr int kMaxTrials = 8;

// Returns where instances run. Fence devices are left out, because starting and stopping them harms nobody.
std::set<ResourcePlace> RunningResourceLocations(const v1::ClusterFact& fact) {
  std::set<ResourcePlace> places;
  for (const v1::InstanceFact& instance : fact.instances()) {
    if (!instance.active() || instance.orphaned() || absl::StartsWith(instance.agent(), "stonith:")) continue;
    for (const std::string& node : instance.nodes()) places.emplace(PrimitiveOf(instance.resource()), node);
  }
  return places;
}

std::set<ResourcePlace> LocationsOfPredictedAction(const Transition& transition, const std::string& task) {
  std::set<ResourcePlace> places;
  for (const v1::PredictedOperation& operation : transition.operations()) {
    if (operation.task() == task) places.emplace(PrimitiveOf(operation.resource()), operation.node());
  }
  return places;
}

std::set<std::string> NodesAfterTransition(const Transition& transition, const std::string& primitive) {
  for (const v1::PredictedPlacement& placement : transition.placements()) {
    if (placement.resource() == primitive) return {placement.nodes().begin(), placement.nodes().end()};
  }
  return {};
}

class HarmFinder {
 public:
  HarmFinder(const v1::DrillSpec& spec, const Policy& policy, const ClusterView& view, const v1::ClusterFact& fact,
             const v1::CibFact& cib, const v1::ResourceDescription& resource, const Transition& predicted,
             bool has_begun)
      : spec_(spec),
        policy_(policy),
        view_(view),
        fact_(fact),
        cib_(cib),
        predicted_(predicted),
        node_(predicted.node()),
        has_begun_(has_begun),
        before_(RunningResourceLocations(fact)),
        own_primitive_(InstancesOf(fact, resource).empty() ? resource.name()
                                                           : PrimitiveOf(InstancesOf(fact, resource)[0]->resource())) {
    for (const v1::ResourceDescription& described : view.description.resources()) {
      for (const v1::InstanceFact* const instance : InstancesOf(fact, described)) {
        described_primitives_.insert(PrimitiveOf(instance->resource()));
        primitive_by_resource_[described.name()] = PrimitiveOf(instance->resource());
      }
    }
  }

  std::string FindHarm() {
    if (!predicted_.error().empty()) {
      return absl::StrCat("Pacemaker's reaction to taking out ", node_, " is unknown: ", predicted_.error());
    }
    std::string harm = FindUnplannedFencing(predicted_);
    if (harm.empty()) harm = FindStopsOnOtherNodes(predicted_, before_, absl::StrCat("when ", node_, " is taken out"));
    if (harm.empty()) harm = FindBlockedStopAndProposeRemedies();
    if (harm.empty()) harm = FindVirtualIpWithNowhereToRun();
    if (harm.empty() && policy_.crashes_instance) harm = FindMissingRestartAfterCrash();
    if (!harm.empty() || !predicted_.has_on_return()) return harm;
    const Transition& on_return = predicted_.on_return();
    if (!on_return.error().empty()) {
      return absl::StrCat("Pacemaker's reaction to the return of ", node_, " is unknown: ", on_return.error());
    }
    harm = FindUnplannedFencing(on_return);
    if (harm.empty())
      harm = FindStopsOnOtherNodes(on_return, InstancesToKeepRunning(), absl::StrCat("when ", node_, " comes back"));
    if (harm.empty()) harm = FindInstanceWithoutLbServer(on_return);
    return harm.empty() && !MayRecoverInPlace(spec_, policy_) ? FindInstanceThatWouldNotReturn(on_return) : harm;
  }

  // These two getters are valid after FindHarm. They return the possible remedies, and the advice to give if none
  // helps.
  const std::vector<RemedyCandidate>& candidates() const { return candidates_; }
  const std::string& if_cause_unknown() const { return if_cause_unknown_; }

 private:
  bool MustInstanceReturnToNode() const { return spec_.return_policy() == v1::RETURN_POLICY_REQUIRE; }

  std::string FindUnplannedFencing(const Transition& transition) const {
    for (const v1::PredictedOperation& operation : transition.operations()) {
      if (operation.task() != "fence" || (policy_.may_fence && operation.node() == node_)) continue;
      return absl::StrCat("Pacemaker would fence ", operation.node());
    }
    return "";
  }

  // Describes a virtual IP that would have no node to run on while the node is out, or returns "".
  std::string FindVirtualIpWithNowhereToRun() const {
    for (const LeavingAddress& leaving : VirtualIpsLeavingNode(view_, predicted_)) {
      if (!leaving.to.empty()) continue;
      return absl::StrCat(leaving.move.resource(), " (", leaving.move.address(), ") would run nowhere while ", node_,
                          " is out, so clients could not connect to it; 'crm_simulate -sL' shows what keeps it off the "
                          "other nodes");
    }
    return "";
  }

  // Describes the instances among `running` that `transition` would stop or demote on nodes that stay in service, and
  // proposes remedies. Returns "" if there are none.
  std::string FindStopsOnOtherNodes(const Transition& transition, const std::set<ResourcePlace>& running,
                                    const std::string& when) {
    const std::set<ResourcePlace> migrated = LocationsOfPredictedAction(transition, "migrate_to");
    const std::set<ResourcePlace> started = LocationsOfPredictedAction(transition, "start");
    std::map<std::string, std::vector<std::string>> nodes;
    for (const ResourcePlace& place : LocationsOfPredictedAction(transition, "stop")) {
      if (place.second == node_ || running.count(place) == 0 || migrated.count(place) > 0) continue;
      if (has_begun_ && IsHarmlessMove(place, started)) continue;
      nodes[place.first].push_back(place.second);
    }
    if (nodes.empty()) return FindDemotion(transition, when);
    std::vector<std::string> stopped;
    std::set<std::string> primitives;
    bool moves = false;
    for (const auto& [resource, on] : nodes) {
      stopped.push_back(absl::StrCat(resource, " on ", absl::StrJoin(on, " and ")));
      primitives.insert(resource);
      for (const std::string& node : on) moves = moves || started.count({resource, node}) == 0;
    }
    ProposeRemediesForStops(primitives, moves);
    return absl::StrCat("Pacemaker would stop ", absl::StrJoin(stopped, ", "), " ", when);
  }

  // Describes a currently promoted instance on another node that `transition` would demote, and proposes remedies.
  // Returns "" if there is none.
  std::string FindDemotion(const Transition& transition, const std::string& when) {
    const std::set<ResourcePlace> promoted = LocationsOfPredictedAction(transition, "promote");
    for (const ResourcePlace& place : LocationsOfPredictedAction(transition, "demote")) {
      if (place.second == node_ || !IsPromoted(place) || (has_begun_ && IsHarmlessMove(place, promoted))) continue;
      ProposeRemediesForStops({place.first}, /*moves=*/!promoted.contains(place));
      return absl::StrCat("Pacemaker would demote ", place.first, " on ", place.second, " ", when);
    }
    return "";
  }

  bool IsPromoted(const ResourcePlace& place) const {
    return std::any_of(fact_.instances().begin(), fact_.instances().end(), [&place](const v1::InstanceFact& instance) {
      // Pacemaker 2.1 can be built to print "Master", the former name of the role "Promoted".
      return (instance.role() == "Promoted" || instance.role() == "Master") && instance.nodes_size() > 0 &&
             ResourcePlace(PrimitiveOf(instance.resource()), instance.nodes(0)) == place;
    });
  }

  void ProposeRemediesForStops(const std::set<std::string>& primitives, bool moves) {
    candidates_ = RemediesForStopsElsewhere(cib_, node_, primitives, moves);
    if_cause_unknown_ = "the cause is unknown: 'pcs constraint --full' lists the constraints between resources";
  }

  // Describes resources that Pacemaker could not stop on the node, or returns "". The usual cause is an unmanaged
  // resource that depends on them, so it proposes to manage those again.
  std::string FindBlockedStopAndProposeRemedies() {
    if (policy_.injects_fault) return "";
    std::set<std::string> staying;
    std::set<std::string> unmanaged_here;
    std::set<std::string> unmanaged_anywhere;
    for (const v1::InstanceFact& instance : fact_.instances()) {
      const std::string primitive = PrimitiveOf(instance.resource());
      if (!instance.active() || absl::StartsWith(instance.agent(), "stonith:")) continue;
      const bool is_here = std::count(instance.nodes().begin(), instance.nodes().end(), node_) > 0;
      if (!instance.managed()) {
        unmanaged_anywhere.insert(primitive);
        if (is_here) unmanaged_here.insert(primitive);
      } else if (is_here && (policy_.empties_node || primitive == own_primitive_) &&
                 NodesAfterTransition(predicted_, primitive).contains(node_)) {
        staying.insert(primitive);
      }
    }
    if (staying.empty()) return "";
    const std::string harm =
        absl::StrCat("Pacemaker would be unable to stop ", absl::StrJoin(staying, " and "), " on ", node_);
    const std::set<std::string>& unmanaged = unmanaged_here.empty() ? unmanaged_anywhere : unmanaged_here;
    if (unmanaged.empty()) return absl::StrCat(harm, "; the cause is unknown: see 'pcs status --full'");
    std::vector<RemedySteps> parts;
    for (const std::string& primitive : unmanaged) parts.push_back(StepsToManage(cib_, primitive));
    candidates_ = AllThenEach(parts);
    return absl::StrCat(harm, ", and ", absl::StrJoin(unmanaged, " and "), unmanaged.size() == 1 ? " is" : " are",
                        " unmanaged");
  }

  // Returns true for a resource without clients that would only move to another node. Such a move is tolerated once an
  // operation has changed nodes, because stopping with a half-patched cluster would be worse.
  bool IsHarmlessMove(const ResourcePlace& place, const std::set<ResourcePlace>& started) const {
    const bool has_clients =
        described_primitives_.contains(place.first) ||
        std::any_of(cib_.primitives().begin(), cib_.primitives().end(), [&place](const v1::PrimitiveFact& primitive) {
          return primitive.id() == place.first && !primitive.virtual_address().empty();
        });
    const auto to = std::find_if(started.begin(), started.end(),
                                 [&place](const ResourcePlace& start) { return start.first == place.first; });
    return !has_clients && to != started.end() && to->second != place.second;
  }

  // Describes an instance that would end up on a node for which no load balancer has a server, and so would get no
  // clients. Returns "" if there is none.
  std::string FindInstanceWithoutLbServer(const Transition& on_return) const {
    for (const v1::ResourceDescription& resource : view_.description.resources()) {
      const auto primitive = primitive_by_resource_.find(resource.name());
      if (primitive == primitive_by_resource_.end() || !IsBalanced(view_.description, resource.name())) continue;
      for (const std::string& node : NodesAfterTransition(on_return, primitive->second)) {
        const bool is_new = before_.count({primitive->second, node}) == 0;
        if (!is_new || !ServersFor(view_, resource.name(), node).empty()) continue;
        return absl::StrCat("Pacemaker would leave ", primitive->second, " on ", node,
                            ", but no load balancer in the description has a server for that node; set 'nodes' of "
                            "resource ",
                            resource.name(), " in the description, then run 'jettyfleet apply'");
      }
    }
    return "";
  }

  // Returns the instances that must keep running while the node comes back. Those that have moved to a spare node are
  // among them, unless the operation requires them to return.
  std::set<ResourcePlace> InstancesToKeepRunning() const {
    std::set<ResourcePlace> run = before_;
    if (MustInstanceReturnToNode()) return run;
    for (const ResourcePlace& place : LocationsOfPredictedAction(predicted_, "start")) {
      if (described_primitives_.count(place.first) > 0) run.insert(place);
    }
    return run;
  }

  // Returns an explanation if Pacemaker would not restart the crashed instance, on its node or on a permitted spare
  // node. Returns "" if it would.
  std::string FindMissingRestartAfterCrash() {
    const std::set<ResourcePlace> started = LocationsOfPredictedAction(predicted_, "start");
    for (const ResourcePlace& place : started) {
      if (place.first == own_primitive_ && (place.second == node_ || !MustInstanceReturnToNode())) return "";
    }
    return absl::StrCat("Pacemaker would not start ", own_primitive_, " on ", node_, " again after it failed",
                        ExplainMissingRestartAndProposeRemedy());
  }

  // Returns the setting in the CIB that prevents the restart, as ": CAUSE". For a `migration-threshold`, it also
  // proposes to raise it.
  std::string ExplainMissingRestartAndProposeRemedy() {
    for (const v1::PrimitiveFact& primitive : cib_.primitives()) {
      if (primitive.id() != own_primitive_) continue;
      for (const v1::OperationFact& operation : primitive.operations()) {
        if (operation.name() != "monitor" || operation.on_fail().empty() || operation.on_fail() == "restart") continue;
        return absl::StrCat(": its monitor has on-fail=", operation.on_fail());
      }
      for (const v1::OperationFact& given : primitive.operation_defaults()) {
        if (given.name() != "monitor" || given.on_fail().empty() || given.on_fail() == "restart") continue;
        return absl::StrCat(": its monitor inherits the operation default on-fail=", given.on_fail());
      }
      for (const auto& [meta, where] :
           {std::make_pair(&primitive.meta(), " on it"), std::make_pair(&primitive.clone_meta(), " on its clone"),
            std::make_pair(&primitive.meta_defaults(), " in the resource defaults"),
            std::make_pair(&cib_.resource_defaults(), " in the resource defaults")}) {
        for (const v1::MetaAttribute& attribute : *meta) {
          if (attribute.name() != "migration-threshold") continue;
          candidates_.push_back({.steps = {MakeStep(v1::RemedyStep::KIND_RAISE_MIGRATION_THRESHOLD, own_primitive_)}});
          return absl::StrCat(": migration-threshold=", attribute.value(), where);
        }
      }
    }
    return ": check its migration-threshold, which may come from the resource defaults, and its monitor's on-fail";
  }

  std::string FindInstanceThatWouldNotReturn(const Transition& on_return) const {
    std::set<std::string> waited_for = {own_primitive_};
    for (const v1::PredictedPlacement& placement : on_return.placements()) {
      if (policy_.empties_node && described_primitives_.contains(placement.resource()))
        waited_for.insert(placement.resource());
    }
    for (const std::string& primitive : waited_for) {
      const std::size_t ran = std::count_if(before_.begin(), before_.end(), [&primitive](const ResourcePlace& place) {
        return place.first == primitive;
      });
      if (NodesAfterTransition(on_return, primitive).size() < ran) {
        return absl::StrCat("Pacemaker would not start ", primitive, " again when ", node_, " comes back");
      }
    }
    const std::set<std::string> nodes = NodesAfterTransition(on_return, own_primitive_);
    const bool had_one = before_.count({own_primitive_, node_}) > 0;
    if (!MustInstanceReturnToNode() || !had_one || nodes.count(node_) > 0) return "";
    return absl::StrCat("the instance must return to its original node, but Pacemaker would leave ", own_primitive_,
                        " on ", absl::StrJoin(nodes, " and "), " when ", node_,
                        " comes back; '--return stay' allows that");
  }

  const v1::DrillSpec& spec_;
  const Policy& policy_;
  const ClusterView& view_;
  const v1::ClusterFact& fact_;
  const v1::CibFact& cib_;
  const Transition& predicted_;
  const std::string& node_;
  const bool has_begun_;
  const std::set<ResourcePlace> before_;
  const std::string own_primitive_;
  std::set<std::string> described_primitives_;
  std::map<std::string, std::string> primitive_by_resource_;
  std::vector<RemedyCandidate> candidates_;
  std::string if_cause_unknown_;
};

struct Objection {
  std::string text;
  std::optional<v1::Remedy> untried;
};

Objection DescribeHarmWithAdvice(const v1::DrillSpec& spec, const Policy& policy, const ClusterView& view,
                                 const Transition& predicted, bool has_begun) {
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const resource = FindResource(view, spec.resource());
  if (dc == nullptr || resource == nullptr || !policy.refuses_predicted_harm) return {};
  HarmFinder harm(spec, policy, view, dc->report.cluster(), dc->report.cib(), *resource, predicted, has_begun);
  std::string text = harm.FindHarm();
  const RemedyChoice choice =
      ChooseRemedy(harm.candidates(), predicted.trials(), view, [&](const v1::RemedyTrial& trial) {
        const Transition after = PredictionAfterRemedy(trial, predicted.node());
        HarmFinder remaining(spec, policy, view, dc->report.cluster(), dc->report.cib(), *resource, after, has_begun);
        return remaining.FindHarm().empty() ? RemedyEffect::kResolved : RemedyEffect::kNone;
      });
  if (!choice.explanation.empty()) absl::StrAppend(&text, "; ", choice.explanation);
  if (!choice.commands.empty()) {
    absl::StrAppend(&text, "; run '", absl::StrJoin(choice.commands, "', then '"),
                    "' (in a simulation, this solved the problem without stopping any resource)");
  } else if (!choice.rejections.empty()) {
    absl::StrAppend(&text, "; no command is offered: ", absl::StrJoin(choice.rejections, "; "));
  }
  if (!choice.cause_found && !harm.if_cause_unknown().empty()) absl::StrAppend(&text, "; ", harm.if_cause_unknown());
  return {text, choice.untried};
}

}  // namespace

std::string PredictedHarm(const v1::DrillSpec& spec, const Policy& policy, const ClusterView& view,
                          const Transition& predicted, bool has_begun) {
  return DescribeHarmWithAdvice(spec, policy, view, predicted, has_begun).text;
}

std::optional<v1::Remedy> NextRemedyToTry(const v1::DrillSpec& spec, const Policy& policy, const ClusterView& view,
                                          const Transition& predicted, bool has_begun) {
  const auto& trials = predicted.trials();
  // No more remedies are simulated after kMaxTrials, or once the agent has failed to simulate one.
  if (trials.size() >= kMaxTrials || (!trials.empty() && !trials.rbegin()->error().empty())) return std::nullopt;
  return DescribeHarmWithAdvice(spec, policy, view, predicted, has_begun).untried;
}

}  // namespace jettyfleet
