#include "coordinator/rolling/prediction/prediction.h"

#include <vector>

#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {
namespace {

v1::PredictTransition::Cause EventToSimulate(const Policy& policy) {
  if (policy.may_fence) return v1::PredictTransition::CAUSE_NODE_LOST;
  if (policy.crashes_instance) return v1::PredictTransition::CAUSE_MONITOR_FAILS;
  if (policy.injects_fault) return v1::PredictTransition::CAUSE_UNSPECIFIED;
  return policy.empties_node ? v1::PredictTransition::CAUSE_STANDBY : v1::PredictTransition::CAUSE_EVICTED;
}

v1::PredictedTransition FailedPrediction(const std::string& why) {
  v1::PredictedTransition predicted;
  predicted.set_error(why.empty() ? "the agent gave no reason" : why);
  return predicted;
}

v1::PredictedTransition ToPredictedTransition(const v1::Prediction& prediction) {
  if (prediction.predicted() != v1::ANSWER_YES) return FailedPrediction(prediction.error());
  v1::PredictedTransition transition;
  *transition.mutable_operations() = prediction.operations();
  *transition.mutable_placements() = prediction.placements();
  return transition;
}

}  // namespace

std::optional<v1::PredictTransition> PredictionRequest(const Policy& policy, const v1::ClusterFact& fact,
                                                       const v1::ResourceDescription& resource,
                                                       const std::string& node) {
  v1::PredictTransition request;
  request.set_cause(EventToSimulate(policy));
  request.set_node(node);
  request.set_and_return(true);
  switch (request.cause()) {
    case v1::PredictTransition::CAUSE_UNSPECIFIED:
      return std::nullopt;
    case v1::PredictTransition::CAUSE_EVICTED:
      request.set_resource(CloneOf(fact, resource));
      break;
    case v1::PredictTransition::CAUSE_MONITOR_FAILS:
      request.set_resource(PrimitiveOfResource(fact, resource));
      break;
    default:
      return request;
  }
  if (request.resource().empty()) return std::nullopt;
  return request;
}

v1::PredictedTransition ReadPrediction(const v1::ActionResult& answer) {
  if (answer.outcome() != v1::ActionResult::OUTCOME_DONE || answer.predictions().empty()) {
    return FailedPrediction(answer.message());
  }
  v1::PredictedTransition predicted = ToPredictedTransition(answer.predictions(0));
  if (answer.predictions_size() > 1) *predicted.mutable_on_return() = ToPredictedTransition(answer.predictions(1));
  return predicted;
}

v1::PredictedTransition PredictionAfterRemedy(const v1::RemedyTrial& trial, const std::string& node) {
  v1::ActionResult answer;
  answer.set_outcome(v1::ActionResult::OUTCOME_DONE);
  *answer.mutable_predictions() = trial.predictions();
  v1::PredictedTransition predicted = ReadPrediction(answer);
  predicted.set_node(node);
  return predicted;
}

std::string PrimitiveOfResource(const v1::ClusterFact& fact, const v1::ResourceDescription& resource) {
  const std::vector<const v1::InstanceFact*> instances = InstancesOf(fact, resource);
  return instances.empty() ? "" : PrimitiveOf(instances.front()->resource());
}

}  // namespace jettyfleet
