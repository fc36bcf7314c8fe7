#include "coordinator/rolling/node/prediction_fetch.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "coordinator/hold/timing.h"
#include "coordinator/plan/remedy.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/prediction/predicted_harm.h"
#include "coordinator/rolling/prediction/prediction.h"

namespace jettyfleet {
namespace {

bool IsCompletePrediction(const v1::ActionResult& answer) {
  const v1::PredictedTransition predicted = ReadPrediction(answer);
  return predicted.error().empty() && predicted.on_return().error().empty();
}

// Records the crm_simulate prediction that answered `request`. If it shows harm, possible remedies are simulated first,
// one at a time, and recorded with it.
StepResult TryRemediesThenRecordPrediction(const NodeRun& run, const IssuedAction& request, StepContext* context) {
  const Operation& operation = context->op;
  v1::PredictedTransition predicted = ReadPrediction(request.result);
  predicted.set_node(run.node);
  const std::string purpose = PurposeOn(operation, run.node, "try-remedy");
  for (const IssuedAction* const trial : operation.Attempts(purpose)) {
    if (trial->issued_at < request.issued_at) continue;
    if (!trial->ended) return StepResult::Waiting("the trial of a remedy");
    *predicted.add_trials() = ReadTrial(trial->action.predict_transition().remedy(), trial->result);
  }
  const std::optional<v1::Remedy> next =
      NextRemedyToTry(operation.spec, operation.policy, context->view, predicted, operation.Touched());
  if (!next.has_value() || context->dc == nullptr) return context->RecordPrediction(run.node, predicted);
  v1::Action action;
  *action.mutable_predict_transition() = request.action.predict_transition();
  *action.mutable_predict_transition()->mutable_remedy() = *next;
  return context->Send(context->dc->host, run.node, purpose, action, kRemedyTrialTimeout);
}

}  // namespace

StepResult FetchPrediction(const NodeRun& run, StepContext* context) {
  if (run.predicted.has_value()) return StepResult::Done();
  const Operation& operation = context->op;
  const std::string purpose = PurposeOn(operation, run.node, "predict");
  std::vector<const IssuedAction*> attempts = operation.Attempts(purpose);
  // Predictions that were requested before the coordinator's restart, or long before the node's turn, are ignored,
  // because the cluster may have changed since.
  const absl::Time since = std::max(operation.resumed_at, run.Entered(v1::NODE_STEP_BASELINE) - kEarlyPredictionCounts);
  std::erase_if(attempts, [since](const IssuedAction* attempt) { return attempt->issued_at < since; });
  if (!attempts.empty() && attempts.back()->ended &&
      (IsCompletePrediction(attempts.back()->result) || attempts.size() >= kForwardAttempts)) {
    return TryRemediesThenRecordPrediction(run, *attempts.back(), context);
  }
  return RequestPrediction(run.node, context);
}

StepResult RequestPrediction(const std::string& node, StepContext* context) {
  const Operation& operation = context->op;
  // An agent handles few such requests at a time, so the nodes of a group are predicted one after the other.
  const bool is_any_pending = absl::c_any_of(operation.actions, [](const IssuedAction& action) {
    return action.action.has_predict_transition() && !action.ended;
  });
  if (is_any_pending) return StepResult::Waiting("Pacemaker's prediction");
  if (context->resource == nullptr || context->dc == nullptr) return StepResult::Done();
  const std::optional<v1::PredictTransition> request =
      PredictionRequest(operation.policy, context->dc->report.cluster(), *context->resource, node);
  if (!request.has_value()) return StepResult::Done();
  v1::Action action;
  *action.mutable_predict_transition() = *request;
  return context->Send(context->dc->host, node, PurposeOn(operation, node, "predict"), action, kPredictTimeout);
}

}  // namespace jettyfleet
