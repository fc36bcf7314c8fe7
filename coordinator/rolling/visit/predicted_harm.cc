#include "coordinator/rolling/visit/predicted_harm.h"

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
#include "coordinator/rolling/applications.h"
#include "coordinator/rolling/audit/audit.h"
#include "coordinator/rolling/scenario.h"
#include "coordinator/rolling/visit/address_move.h"

namespace jettyfleet {
namespace {

using Transition = v1::PredictedTransition;

// Where instances run, fence devices aside: those are started and stopped without anybody's harm.
std::set<ResourcePlace> PlacesOf(const v1::ClusterFact& fact) {
  std::set<ResourcePlace> places;
  for (const v1::InstanceFact& instance : fact.instances()) {
    if (!instance.active() || instance.orphaned() || absl::StartsWith(instance.agent(), "stonith:")) continue;
    for (const std::string& node : instance.nodes()) places.emplace(PrimitiveOf(instance.resource()), node);
  }
  return places;
}

std::set<ResourcePlace> PlacesWith(const Transition& transition, const std::string& task) {
  std::set<ResourcePlace> places;
  for (const v1::PredictedOperation& operation : transition.operations()) {
    if (operation.task() == task) places.emplace(PrimitiveOf(operation.resource()), operation.node());
  }
  return places;
}

std::set<std::string> NodesAfter(const Transition& transition, const std::string& primitive) {
  for (const v1::PredictedPlacement& placement : transition.placements()) {
    if (placement.resource() == primitive) return {placement.nodes().begin(), placement.nodes().end()};
  }
  return {};
}

class Harm {
 public:
  Harm(const v1::DrillSpec& spec, const ClusterView& view, const v1::ClusterFact& fact, const v1::CibFact& cib,
       const v1::ResourceDescription& resource, const Transition& predicted, bool has_begun)
      : spec_(spec),
        view_(view),
        cib_(cib),
        predicted_(predicted),
        node_(predicted.node()),
        has_begun_(has_begun),
        before_(PlacesOf(fact)),
        primitive_(InstancesOf(fact, resource).empty() ? resource.name()
                                                       : PrimitiveOf(InstancesOf(fact, resource)[0]->resource())) {
    for (const v1::ResourceDescription& described : view.description.resources()) {
      for (const v1::InstanceFact* const instance : InstancesOf(fact, described)) {
        serving_.insert(PrimitiveOf(instance->resource()));
        primitives_[described.name()] = PrimitiveOf(instance->resource());
      }
    }
  }

  std::string Judge() const {
    if (!predicted_.error().empty()) {
      return absl::StrCat("Pacemaker's reaction to taking out ", node_, " is unknown: ", predicted_.error());
    }
    std::string harm = Fenced(predicted_);
    if (harm.empty()) harm = Stopped(predicted_, before_, absl::StrCat("when ", node_, " is taken out"));
    if (harm.empty()) harm = Unreachable();
    if (harm.empty() && TraitsOf(spec_).leaves_failure) harm = NotRecovered();
    if (!harm.empty() || !predicted_.has_on_return()) return harm;
    const Transition& on_return = predicted_.on_return();
    if (!on_return.error().empty()) {
      return absl::StrCat("Pacemaker's reaction to the return of ", node_, " is unknown: ", on_return.error());
    }
    harm = Fenced(on_return);
    if (harm.empty()) harm = Stopped(on_return, RunningMeanwhile(), absl::StrCat("when ", node_, " comes back"));
    if (harm.empty()) harm = WithoutServer(on_return);
    return harm.empty() && !MayRecoverInPlace(spec_) ? NotBack(on_return) : harm;
  }

 private:
  bool ReturnIsRequired() const { return spec_.return_policy() == v1::RETURN_POLICY_REQUIRE; }

  std::string Fenced(const Transition& transition) const {
    for (const v1::PredictedOperation& operation : transition.operations()) {
      if (operation.task() != "fence" || (TraitsOf(spec_).may_fence && operation.node() == node_)) continue;
      return absl::StrCat("Pacemaker would fence ", operation.node());
    }
    return "";
  }

  // A virtual IP that has nowhere to go.
  std::string Unreachable() const {
    for (const LeavingAddress& leaving : LeavingAddresses(view_, predicted_)) {
      if (!leaving.to.empty()) continue;
      return absl::StrCat(leaving.move.resource(), " (", leaving.move.address(), ") would run nowhere while ", node_,
                          " is out, so clients could not connect to it; 'crm_simulate -sL' shows what keeps it off the "
                          "other nodes");
    }
    return "";
  }

  // Of those that `run`, on other nodes than the visited one.
  std::string Stopped(const Transition& transition, const std::set<ResourcePlace>& run, const std::string& when) const {
    const std::set<ResourcePlace> migrated = PlacesWith(transition, "migrate_to");
    const std::set<ResourcePlace> started = PlacesWith(transition, "start");
    std::map<std::string, std::vector<std::string>> nodes;
    for (const ResourcePlace& place : PlacesWith(transition, "stop")) {
      if (place.second == node_ || run.count(place) == 0 || migrated.count(place) > 0) continue;
      if (has_begun_ && MovesOnce(place, started)) continue;
      nodes[place.first].push_back(place.second);
    }
    if (nodes.empty()) return "";
    std::vector<std::string> stopped;
    bool moves = false;
    for (const auto& [resource, on] : nodes) {
      stopped.push_back(absl::StrCat(resource, " on ", absl::StrJoin(on, " and ")));
      for (const std::string& node : on) moves = moves || started.count({resource, node}) == 0;
    }
    return absl::StrCat("Pacemaker would stop ", absl::StrJoin(stopped, ", "), " ", when, "; ",
                        moves ? "another node's score exceeds its resource-stickiness. If it moves only to balance "
                                "load, 'pcs resource defaults update resource-stickiness=1' prevents that"
                              : WhyRestarted());
  }

  // A resource of somebody else that goes to another node, as it does whenever its own node is visited. To leave the
  // other nodes as they are, half of them patched, would be worse.
  bool MovesOnce(const ResourcePlace& place, const std::set<ResourcePlace>& started) const {
    const bool clients_feel_it =
        serving_.contains(place.first) ||
        std::any_of(cib_.primitives().begin(), cib_.primitives().end(), [&place](const v1::PrimitiveFact& primitive) {
          return primitive.id() == place.first && !primitive.virtual_address().empty();
        });
    const auto to = std::find_if(started.begin(), started.end(),
                                 [&place](const ResourcePlace& start) { return start.first == place.first; });
    return !clients_feel_it && to != started.end() && to->second != place.second;
  }

  // An instance that would stay where it was not before, and where no client comes: the load balancers have no server
  // for that node.
  std::string WithoutServer(const Transition& on_return) const {
    for (const v1::ResourceDescription& resource : view_.description.resources()) {
      const auto primitive = primitives_.find(resource.name());
      if (primitive == primitives_.end() || !IsBalanced(view_.description, resource.name())) continue;
      for (const std::string& node : NodesAfter(on_return, primitive->second)) {
        const bool is_new = before_.count({primitive->second, node}) == 0;
        if (!is_new || !ServersFor(view_, resource.name(), node).empty()) continue;
        return absl::StrCat("Pacemaker would leave ", primitive->second, " on ", node,
                            ", for which no load balancer in the description has a server; set 'nodes' of resource ",
                            resource.name(), " in the description, then run 'jettyfleet apply'");
      }
    }
    return "";
  }

  // Instances are numbered, and the preferred node gets the first: when it comes back the others change numbers.
  std::string WhyRestarted() const {
    for (const v1::LocationFact& location : cib_.locations()) {
      const bool is_preferred = location.node() == node_ && !absl::StartsWith(location.score(), "-");
      if (!is_preferred || location.score() == "0" || !serving_.contains(PrimitiveInClone(location.resource())))
        continue;
      return absl::StrCat("constraint ", location.id(), " prefers ", node_,
                          ", which restarts the other instances; remove it with 'pcs constraint delete ", location.id(),
                          "'");
    }
    const auto& primitives = cib_.primitives();
    const bool all_interleave = std::all_of(primitives.begin(), primitives.end(), [this](const auto& primitive) {
      return !serving_.contains(primitive.id()) || HasInterleave(primitive);
    });
    if (all_interleave) {
      return "a constraint ties them to a resource that moves (see 'pcs constraint'); if only the order matters, "
             "kind=Optional keeps them running";
    }
    return absl::StrCat("'jettyfleet check ", view_.cluster,
                        " --only resource.interleave' names a clone without interleave");
  }

  static bool HasInterleave(const v1::PrimitiveFact& primitive) {
    return std::any_of(primitive.clone_meta().begin(), primitive.clone_meta().end(), [](const v1::MetaAttribute& meta) {
      return meta.name() == "interleave" && meta.value() == "true";
    });
  }

  // The primitive of a clone; of what is none, itself.
  std::string PrimitiveInClone(const std::string& resource) const {
    const v1::PrimitiveFact* const primitive = FindBy(cib_.primitives(), &v1::PrimitiveFact::clone, resource);
    return primitive == nullptr ? resource : primitive->id();
  }

  // What must go on while the node comes back: what ran before, and instances that serve clients where they went
  // meanwhile. That those give way again is what a required return means.
  std::set<ResourcePlace> RunningMeanwhile() const {
    std::set<ResourcePlace> run = before_;
    if (ReturnIsRequired()) return run;
    for (const ResourcePlace& place : PlacesWith(predicted_, "start")) {
      if (serving_.count(place.first) > 0) run.insert(place);
    }
    return run;
  }

  // An instance that fails has to be started again, there or on a spare.
  std::string NotRecovered() const {
    const std::set<ResourcePlace> started = PlacesWith(predicted_, "start");
    for (const ResourcePlace& place : started) {
      if (place.first == primitive_ && (place.second == node_ || !ReturnIsRequired())) return "";
    }
    return absl::StrCat("Pacemaker would not start ", primitive_, " on ", node_, " again after it failed",
                        WhyNotRecovered());
  }

  // ": why, and what helps", as far as the CIB that was read last tells.
  std::string WhyNotRecovered() const {
    for (const v1::PrimitiveFact& primitive : cib_.primitives()) {
      if (primitive.id() != primitive_) continue;
      for (const v1::OperationFact& operation : primitive.operations()) {
        if (operation.name() != "monitor" || operation.on_fail().empty() || operation.on_fail() == "restart") continue;
        return absl::StrCat(": its monitor has on-fail=", operation.on_fail());
      }
      for (const v1::OperationFact& given : primitive.operation_defaults()) {
        if (given.name() != "monitor" || given.on_fail().empty() || given.on_fail() == "restart") continue;
        return absl::StrCat(": the operation defaults give its monitor on-fail=", given.on_fail());
      }
      const std::string remedy =
          absl::StrCat("; 'pcs resource meta ", primitive_, " migration-threshold=3' lets it start again");
      for (const auto& [meta, where] :
           {std::make_pair(&primitive.meta(), " on it"), std::make_pair(&primitive.clone_meta(), " on its clone"),
            std::make_pair(&primitive.meta_defaults(), " in the resource defaults"),
            std::make_pair(&cib_.resource_defaults(), " in the resource defaults")}) {
        for (const v1::MetaAttribute& attribute : *meta) {
          if (attribute.name() != "migration-threshold") continue;
          return absl::StrCat(": migration-threshold=", attribute.value(), where, remedy);
        }
      }
    }
    return ": check its migration-threshold, which may come from the resource defaults, and its monitor's on-fail";
  }

  std::string NotBack(const Transition& on_return) const {
    std::set<std::string> waited_for = {primitive_};
    for (const v1::PredictedPlacement& placement : on_return.placements()) {
      if (TakesWholeNodes(spec_) && serving_.contains(placement.resource())) waited_for.insert(placement.resource());
    }
    for (const std::string& primitive : waited_for) {
      const std::size_t ran = std::count_if(before_.begin(), before_.end(), [&primitive](const ResourcePlace& place) {
        return place.first == primitive;
      });
      if (NodesAfter(on_return, primitive).size() < ran) {
        return absl::StrCat("Pacemaker would not start ", primitive, " again when ", node_, " comes back");
      }
    }
    const std::set<std::string> nodes = NodesAfter(on_return, primitive_);
    const bool had_one = before_.count({primitive_, node_}) > 0;
    if (!ReturnIsRequired() || !had_one || nodes.count(node_) > 0) return "";
    return absl::StrCat("the instance must return, but Pacemaker would leave ", primitive_, " on ",
                        absl::StrJoin(nodes, " and "), " when ", node_, " comes back; '--return stay' allows that");
  }

  const v1::DrillSpec& spec_;
  const ClusterView& view_;
  const v1::CibFact& cib_;
  const Transition& predicted_;
  const std::string& node_;
  const bool has_begun_;
  const std::set<ResourcePlace> before_;
  const std::string primitive_;                    // of the resource that the operation is about
  std::set<std::string> serving_;                  // primitives of all described resources
  std::map<std::string, std::string> primitives_;  // the same by the resource's name
};

}  // namespace

std::string PredictedHarm(const v1::DrillSpec& spec, const ClusterView& view, const Transition& predicted,
                          bool has_begun) {
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const resource = FindResource(view, spec.resource());
  if (dc == nullptr || resource == nullptr || !spec.rollout().rolls_back().empty()) return "";
  return Harm(spec, view, dc->report.cluster(), dc->report.cib(), *resource, predicted, has_begun).Judge();
}

}  // namespace jettyfleet
