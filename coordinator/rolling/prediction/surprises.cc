#include "coordinator/rolling/prediction/surprises.h"

#include <set>
#include <string>

#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/audit/audit.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/prediction/prediction.h"

namespace jettyfleet {
namespace {

std::set<ResourcePlace> ResourceLocationsInBaseline(const v1::AuditBaseline& baseline) {
  std::set<ResourcePlace> places;
  for (const v1::AuditBaseline::Place& place : baseline.instances()) places.emplace(place.resource(), place.node());
  return places;
}

std::set<ResourcePlace> ActiveResourceLocations(const v1::ClusterFact& fact) {
  std::set<ResourcePlace> places;
  for (const v1::InstanceFact& instance : fact.instances()) {
    if (!instance.active() || instance.orphaned()) continue;
    for (const std::string& node : instance.nodes()) places.emplace(PrimitiveOf(instance.resource()), node);
  }
  return places;
}

// Adds to `predicted` the stops and starts that lead from `before` to its final placements. Pacemaker lists no stop for
// the instances of a fenced node.
void AddStopsAndStartsImpliedByPlacements(const std::set<ResourcePlace>& before, v1::PredictedTransition* predicted) {
  std::set<std::string> placed_resources;
  std::set<ResourcePlace> after;
  for (const v1::PredictedPlacement& placement : predicted->placements()) {
    placed_resources.insert(placement.resource());
    for (const std::string& node : placement.nodes()) after.emplace(placement.resource(), node);
  }
  const auto add = [predicted](const char* task, const ResourcePlace& place) {
    v1::PredictedOperation* const operation = predicted->add_operations();
    operation->set_task(task);
    operation->set_resource(place.first);
    operation->set_node(place.second);
  };
  for (const ResourcePlace& place : before) {
    if (placed_resources.contains(place.first) && !after.contains(place)) add("stop", place);
  }
  for (const ResourcePlace& place : after) {
    if (!before.contains(place)) add("start", place);
  }
}

// Returns true if the surprise is a predicted move or start that was not seen. The resource may have moved and come
// back before the audit looked.
bool CouldResourceHaveMovedBackUnseen(const v1::Surprise& surprise) {
  return surprise.kind() == v1::Surprise::KIND_STAYED || surprise.kind() == v1::Surprise::KIND_NOT_STARTED;
}

// Returns the resources that were predicted to move because of any node of a group that leaves together. Each
// prediction covers one node alone, so such a move is missing from the others' and may end on an unpredicted node.
std::set<std::string> ResourcesMovedByGroup(const NodeRun& run, const Operation& operation) {
  std::set<std::string> moved;
  int group_size = 0;
  for (const NodeRun& member : operation.visits) {
    if (member.Group() != run.Group()) continue;
    ++group_size;
    if (!member.predicted.has_value()) continue;
    for (const v1::PredictedOperation& predicted : member.predicted->operations()) {
      if (predicted.task() == "start") moved.insert(PrimitiveOf(predicted.resource()));
    }
  }
  return group_size > 1 ? moved : std::set<std::string>();
}

}  // namespace

std::vector<v1::Surprise> FindDeviationsFromPrediction(const NodeRun& run, const StepContext& context) {
  const bool has_prediction = run.predicted.has_value() && run.predicted->error().empty();
  if (!has_prediction || MayRecoverInPlace(context.op.spec, context.op.policy)) return {};
  if (!run.audit_baseline.has_value() || context.resource == nullptr || context.dc == nullptr) return {};
  const v1::ClusterFact& fact = context.dc->report.cluster();
  const std::set<ResourcePlace> before = ResourceLocationsInBaseline(*run.audit_baseline);
  std::set<ResourcePlace> after = ActiveResourceLocations(fact);
  v1::PredictedTransition transition = *run.predicted;
  AddStopsAndStartsImpliedByPlacements(before, &transition);
  const ResourcePlace own(PrimitiveOfResource(fact, *context.resource), run.node);
  for (const v1::PredictedOperation& operation : run.predicted->on_return().operations()) {
    if (ResourcePlace(PrimitiveOf(operation.resource()), operation.node()) != own) {
      *transition.add_operations() = operation;
    }
  }
  std::set<ResourcePlace> restarts;
  if (run.HasReached(v1::NODE_STEP_LEAVE) && after.contains(own)) {
    // The target instance has stopped and runs on its node again. After a crash, that is the predicted restart.
    // Otherwise the instance is treated as stopped, because only its stop is compared with the prediction.
    if (context.op.policy.crashes_instance) {
      restarts.insert(own);
    } else {
      after.erase(own);
    }
  }
  std::vector<v1::Surprise> surprises = CompareTransition(transition, before, after, restarts);
  const std::set<std::string> moved_by_group = ResourcesMovedByGroup(run, context.op);
  std::erase_if(surprises, [&](const v1::Surprise& surprise) {
    if (surprise.resource() != own.first && moved_by_group.contains(surprise.resource())) return true;
    // The prediction cannot know that a node which was offline will join.
    const bool has_joined = FindBy(run.audit_baseline->nodes(), &v1::ClusterNodeFact::name, surprise.node()) == nullptr;
    // A node that a rollout goes on without may also have joined just before the baseline.
    const bool may_have_returned = context.op.IsAbsent(surprise.node()) && surprise.resource() != own.first;
    if ((has_joined || may_have_returned) && surprise.kind() == v1::Surprise::KIND_STARTED) return true;
    return CouldResourceHaveMovedBackUnseen(surprise) && ResourcePlace(surprise.resource(), surprise.node()) != own;
  });
  return surprises;
}

}  // namespace jettyfleet
