#include "coordinator/rolling/alerts/alert_steps.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/rolling/alerts/alert_rules.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

// A rollout that ends early leaves the nodes with different releases, so it waits out a restart of Prometheus.
constexpr absl::Duration kLongestAlertSilence = absl::Minutes(10);

bool HasStopOnAnswer(const StepContext& context) { return context.input.stop_on.asked_at != absl::InfinitePast(); }

absl::string_view DespiteAlertsHint(const Operation& operation) {
  const bool has_flag = operation.policy.tolerates_prometheus_outage && !operation.policy.leaves_node_out &&
                        operation.spec.schedule().empty();
  return has_flag ? "; to deploy anyway, add --despite-alerts and --why" : "";
}

StepResult RecordAlerts(StepContext* context) {
  const Operation& operation = context->op;
  if (!WatchesAlerts(operation.policy, context->view.description)) return StepResult::Done();
  const StopOnAnswer& answer = context->input.stop_on;
  if (!answer.problem.empty() && !operation.alerts_unwatched.has_value()) {
    return context->RecordAlertsUnwatched(answer.problem);
  }
  if (operation.alert_baseline.has_value() || !HasStopOnAnswer(*context)) return StepResult::Done();
  return context->RecordAlertBaseline(AlertBaselineOf(answer));
}

StepResult AwaitFinalAlerts(StepContext* context) {
  const Operation& operation = context->op;
  const absl::Time end = EndOfLastNode(operation);
  if (end == absl::InfiniteFuture() || !WatchesAlerts(operation.policy, context->view.description) ||
      IsRepairingNodes(operation, context->view) || context->input.stop_on.asked_at >= end) {
    return StepResult::Done();
  }
  const absl::Time deadline = end + FromProto(operation.spec.gate_deadline());
  context->WakeAt(deadline);
  if (context->now < deadline) return StepResult::Waiting("Prometheus to answer the final alert query").Until(deadline);
  if (operation.alerts_unwatched.has_value()) return StepResult::Done();
  return context->RecordAlertsUnwatched("Prometheus did not answer the final alert query");
}

// Returns why it is unknown whether an alert fires, or "" if that is known or does not matter.
std::string WhyAlertsAreUnknown(const StepContext& context) {
  const bool is_waived = context.op.spec.despite_alerts();
  if (context.input.are_alerts_unknown && !is_waived) return context.input.alerts;
  if (!WatchesAlerts(context.op.policy, context.view.description) || HasStopOnAnswer(context)) return "";
  const std::string& problem = context.input.stop_on.problem;
  // Even with --despite-alerts the first attempt is awaited, so that the baseline is older than the first change.
  if (problem.empty()) return "Prometheus has not answered alerts.stop_on yet";
  return is_waived ? "" : problem;
}

absl::Duration AlertSilenceTimeout(const Operation& operation) {
  const v1::DrillSpec& spec = operation.spec;
  const absl::Duration gate_timeout = FromProto(spec.gate_deadline());
  const bool is_rollout_under_way =
      operation.policy.tolerates_prometheus_outage && !spec.has_closes_at() && operation.Touched();
  return is_rollout_under_way ? std::max(gate_timeout, kLongestAlertSilence) : gate_timeout;
}

}  // namespace

const OperationStep kRecordAlertsStep = {.name = "record alerts", .run = RecordAlerts};

const OperationStep kAwaitFinalAlertsStep = {.name = "await final alerts", .run = AwaitFinalAlerts};

StepResult AwaitKnownAlerts(const NodeRun& run, absl::Time since, StepContext* context) {
  // A node that a rollout has drained already is not held, because its lease would run out and fail the rollout.
  const bool is_drained = context->op.policy.tolerates_prometheus_outage && run.step > v1::NODE_STEP_BASELINE;
  if (is_drained || IsNodeUnderRepair(context->op, run.node)) return StepResult::Done();
  const std::string why = WhyAlertsAreUnknown(*context);
  if (why.empty()) return StepResult::Done();
  const absl::Time deadline = since + AlertSilenceTimeout(context->op);
  context->WakeAt(deadline);
  if (context->now < deadline)
    return StepResult::Waiting(absl::StrCat("a response from Prometheus (", why, ")")).Until(deadline);
  return StepResult::Failed(v1::RESULT_CODE_ALERTS_UNKNOWN,
                            absl::StrCat("gate closed for ", run.node, ": ", why, DespiteAlertsHint(context->op)));
}

absl::Time AlertsKnownSince(const NodeRun& run, absl::Time since, const StepContext& context) {
  // A drained node has a lease that runs out, so it gets no additional time.
  if (run.step > v1::NODE_STEP_BASELINE || context.op.spec.despite_alerts()) return since;
  return std::clamp(context.input.prometheus_returned_at, since, since + AlertSilenceTimeout(context.op));
}

std::string FiringAlertsProblem(const StepContext& context) {
  if (context.input.alerts.empty() || context.input.are_alerts_unknown || context.op.spec.despite_alerts()) return "";
  return absl::StrCat(context.input.alerts, DespiteAlertsHint(context.op));
}

}  // namespace jettyfleet
