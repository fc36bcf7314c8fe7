#include "coordinator/rolling/steps/baseline.h"

#include <algorithm>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/own_traffic.h"
#include "coordinator/limits/time_limits.h"
#include "coordinator/rolling/audit/audit.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "coordinator/rolling/model/trouble_elsewhere.h"
#include "coordinator/rolling/node/audit_run.h"
#include "coordinator/rolling/node/gate_check.h"
#include "coordinator/rolling/node/leftover_survey.h"
#include "coordinator/rolling/node/node_traffic.h"
#include "coordinator/rolling/node/prediction_fetch.h"
#include "coordinator/rolling/node/site_wait.h"
#include "coordinator/rolling/prediction/predicted_harm.h"
#include "coordinator/rolling/traffic/budget.h"

namespace jettyfleet {
namespace {

// Returns the request for the hosts' lists of leftovers (timers, core dumps and so on) that the node's baseline uses.
// Nodes of one group share it, and the answers for the previous node's audit are reused if they are recent.
LeftoverSurvey LeftoverRequestForBaseline(const NodeRun& run, const Operation& operation) {
  if (const NodeRun* const previous = FindRecentlyAuditedNodeRun(operation, run.Entered(v1::NODE_STEP_BASELINE))) {
    return {.name = absl::StrCat(previous->Group(), "/after"),
            .since = operation.Since(*previous, v1::NODE_STEP_AUDIT)};
  }
  return {.name = absl::StrCat(run.Group(), "/before"), .since = operation.Since(run, v1::NODE_STEP_BASELINE)};
}

StepResult RequestBaselineFacts(const NodeRun& run, StepContext* context) {
  if (run.audit_baseline.has_value()) return StepResult::Done();
  const LeftoverSurvey survey = LeftoverRequestForBaseline(run, context->op);
  // The precheck has just found the cluster idle, so one reading of each fact is enough. The gate's time limit is long
  // enough as a maximum age that no fact is polled again.
  PollAuditFacts(survey, /*max_age=*/LimitsFor(context->view.description, {}).gate, context);
  return RequestLeftoverLists(survey, context);
}

StepResult CheckPredictedHarm(const NodeRun& run, const StepContext& context) {
  if (!run.predicted.has_value()) return StepResult::Done();
  const std::string harm = PredictedHarm(context.op.spec, context.op.policy, context.view, *run.predicted,
                                         /*has_begun=*/context.op.Touched());
  return harm.empty() ? StepResult::Done() : GateClosedFailure(run, v1::RESULT_CODE_HARM_PREDICTED, harm);
}

// Returns when the measurement of the traffic before the node leaves is over. A coordinator's restart loses the counts,
// so the measurement is then repeated for at most kBaselineAgain.
absl::Time TrafficBaselineEndsAt(const NodeRun& run, const Operation& operation) {
  const absl::Duration length = FromProto(operation.spec.baseline());
  const bool is_repeated = operation.resumed_at > run.Entered(v1::NODE_STEP_BASELINE);
  return BaselineSince(operation, run) + (is_repeated ? std::min(length, kBaselineAgain) : length);
}

// Returns true if the first node's baseline has reached its full length, counted from the start of staging. The probe
// runs that early only on a healthy cluster.
bool WasMeasuredDuringStaging(const NodeRun& run, const StepContext& context) {
  const Operation& operation = context.op;
  if (BaselineWindow(operation, run) != kFirstBaselineWindow) return false;
  const absl::Duration length = FromProto(operation.spec.baseline());
  const bool began_early_enough = absl::c_any_of(operation.actions, [&](const IssuedAction& action) {
    return action.action.has_stage_archive() && action.issued_at + length <= context.now;
  });
  return began_early_enough && context.input.traffic.sending_for >= length;
}

// Returns true if the default baseline has nothing more to learn. The test traffic runs throughout the operation, so a
// later node seldom waits.
bool IsKnownWellEnough(const NodeRun& run, const StepContext& context) {
  const Operation& operation = context.op;
  // A comparison of response times needs some of each node, from before the first change.
  const bool needs_times =
      operation.spec.budget().slower_percent() > 0 && BaselineWindow(operation, run) == kFirstBaselineWindow;
  if (operation.spec.enough_answers() == 0 || needs_times) return false;
  return !HasTraffic(context.view.description) || HasEnoughAnswers(operation, context.input.traffic, run);
}

StepResult AwaitTrafficBaseline(const NodeRun& run, absl::Time end, StepContext* context) {
  context->WakeAt(std::min(end, context->now + kAnswersPoll));
  if (context->now >= end || IsKnownWellEnough(run, *context) || WasMeasuredDuringStaging(run, *context)) {
    return StepResult::Done();
  }
  return StepResult::Watching("the traffic before the node leaves").Until(end);
}

// Returns Done once the traffic probe has had a response from its configured URL. Fails at `deadline`, because the
// effect on clients could not be measured without one.
StepResult AwaitFirstProbeResponse(const NodeRun& run, absl::Time deadline, StepContext* context) {
  const OwnTraffic own = TrafficOf(context->view.description, context->op.spec.resource());
  if (own.traffic.url().empty() || own.is_guessed) return StepResult::Done();
  const v1::TrafficSummary* const measured = FeltIn(context->input.traffic.windows, BaselineWindow(context->op, run));
  context->WakeAt(deadline);
  if (measured != nullptr && measured->requests() > 0) return StepResult::Done();
  if (context->now < deadline) return StepResult::Waiting("the first response to the test traffic").Until(deadline);
  return StepResult::Failed(v1::RESULT_CODE_NO_TEST_RESPONSE, WhyNoAnswer(own.traffic.url(), measured));
}

StepResult RecordAuditBaseline(const NodeRun& run, absl::Time deadline, StepContext* context) {
  if (run.audit_baseline.has_value()) return StepResult::Done();
  const LeftoverSurvey survey = LeftoverRequestForBaseline(run, context->op);
  const absl::StatusOr<v1::AuditBaseline> baseline =
      TakeAuditBaseline({context->view, survey.since, LeftoversByNode(survey, *context)});
  if (baseline.ok()) return context->RecordBaseline(run.node, *baseline);
  context->WakeAt(deadline);
  if (context->now < deadline)
    return StepResult::Waiting("agents to report the initial state for the audit").Until(deadline);
  return StepResult::Failed(v1::RESULT_CODE_AGENT_NOT_REPORTING,
                            absl::StrCat("the initial state needed to audit ", run.node,
                                         " could not be recorded: ", baseline.status().message()));
}

// Waits for a DC, because a prediction can be neither requested nor checked for harm without the DC's report.
StepResult AwaitDcForPrediction(const NodeRun& run, absl::Time deadline, StepContext* context) {
  if (context->dc != nullptr) return StepResult::Done();
  context->WakeAt(deadline);
  if (context->now < deadline) return StepResult::Waiting("a DC with quorum").Until(deadline);
  return GateClosedFailure(run, v1::RESULT_CODE_QUORUM_AT_RISK, "there is currently no DC with quorum");
}

}  // namespace

StepResult TakeBaseline(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(RequestBaselineFacts(run, context));
  // Pacemaker's prediction is requested first and awaited last, so that it runs in parallel with the traffic
  // measurement.
  StepResult prediction = FetchPrediction(run, context);
  if (prediction.ends_decision()) return prediction;
  RETURN_UNLESS_DONE(CheckPredictedHarm(run, *context));
  StepResult traffic = RecordTrafficBeforeLeaving(run, context);
  if (traffic.ends_decision()) return traffic;
  const absl::Time end = TrafficBaselineEndsAt(run, context->op);
  RETURN_UNLESS_DONE(AwaitTrafficBaseline(run, end, context));
  RETURN_UNLESS_DONE(AwaitHealthySite(context->op.Since(run, v1::NODE_STEP_BASELINE), context));
  // The deadline counts from the start of this step at the earliest, because the traffic measurement may have begun
  // with the previous node's return and be over already.
  const absl::Time deadline =
      std::max(context->op.Since(run, v1::NODE_STEP_BASELINE), end) + TroubleTimeout(context->op);
  RETURN_UNLESS_DONE(AwaitFirstProbeResponse(run, deadline, context));
  RETURN_UNLESS_DONE(RecordAuditBaseline(run, deadline, context));
  RETURN_UNLESS_DONE(traffic);
  RETURN_UNLESS_DONE(AwaitDcForPrediction(run, deadline, context));
  return prediction;
}

void CountProbeRequestsAsBaseline(const NodeRun& run, StepContext* context) {
  context->Traffic(TrafficCommand::kWindow, BaselineWindow(context->op, run));
}

void CountProbeRequestsAsNodeOut(const NodeRun& run, StepContext* context) {
  context->Traffic(TrafficCommand::kWindow, VisitWindow(run));
}

const Step kBaselineStep = {
    .name = "baseline",
    .state = v1::NODE_STEP_BASELINE,
    .run = TakeBaseline,
    .on_enter = CountProbeRequestsAsBaseline,
    .on_exit = CountProbeRequestsAsNodeOut,
};

}  // namespace jettyfleet
