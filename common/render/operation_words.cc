#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/drill/actions.h"
#include "common/drill/scenarios.h"
#include "common/hints.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

std::string OperationWords(const v1::PredictedTransition& predicted) {
  constexpr int kMostShown = 4;
  if (predicted.operations().empty()) return "nothing";
  std::string text;
  for (int i = 0; i < predicted.operations_size() && i < kMostShown; ++i) {
    const v1::PredictedOperation& operation = predicted.operations(i);
    absl::StrAppend(&text, i == 0 ? "" : ", ", operation.task(), " ",
                    operation.resource().empty() ? "" : absl::StrCat(operation.resource(), " on "), operation.node());
  }
  if (predicted.operations_size() > kMostShown) {
    absl::StrAppend(&text, " and ", predicted.operations_size() - kMostShown, " more");
  }
  return text;
}

}  // namespace

absl::string_view ScenarioName(v1::Scenario scenario) {
  // No drill's, and so not among their definitions.
  if (scenario == v1::SCENARIO_ROLLOUT) return "rollout";
  const ScenarioDefinition* const definition = FindScenario(scenario);
  return definition == nullptr ? "unknown" : definition->name;
}

Cell StateCell(v1::OperationState state) {
  switch (state) {
    case v1::OPERATION_STATE_RUNNING:
      return {"running"};
    case v1::OPERATION_STATE_RESTORING:
      return {"restoring", Tone::kUnknown};
    case v1::OPERATION_STATE_PAUSED:
      return {"paused", Tone::kUnknown};
    case v1::OPERATION_STATE_PASSED:
      return {"PASSED", Tone::kGood};
    case v1::OPERATION_STATE_FAILED:
      return {"FAILED", Tone::kBad};
    case v1::OPERATION_STATE_ABORTED:
      return {"ABORTED", Tone::kBad};
    case v1::OPERATION_STATE_REFUSED:
      return {"REFUSED", Tone::kBad};
    default:
      return {"unknown", Tone::kUnknown};
  }
}

absl::string_view StepName(v1::NodeStep step) {
  switch (step) {
    case v1::NODE_STEP_WAITING:
      return "waiting";
    case v1::NODE_STEP_GATE:
      return "gate";
    case v1::NODE_STEP_BASELINE:
      return "baseline";
    case v1::NODE_STEP_DRAIN:
      return "draining";
    case v1::NODE_STEP_MAINT:
      return "maintenance";
    case v1::NODE_STEP_ACT:
      return "acting";
    case v1::NODE_STEP_LEAVE:
      return "leaving";
    case v1::NODE_STEP_IS_DC:
      return "it is the DC";
    case v1::NODE_STEP_NOTICED:
      return "the cluster noticed";
    case v1::NODE_STEP_NEW_DC:
      return "new DC elected";
    case v1::NODE_STEP_ADDRESS_MOVED:
      return "virtual IP address moved";
    case v1::NODE_STEP_CONNECTIONS_LEFT:
      return "connections outlasted the drain";
    case v1::NODE_STEP_HAD_TRAFFIC:
      return "gets requests";
    case v1::NODE_STEP_TRAFFIC_BACK:
      return "gets requests again";
    case v1::NODE_STEP_DRAIN_UNVERIFIED:
      return "drain not verified";
    case v1::NODE_STEP_REPAIRS_DONE:
      return "no node is broken any more";
    case v1::NODE_STEP_FIRST_ANSWER:
      return "answers, but is not healthy yet";
    case v1::NODE_STEP_TEST_DISCARDED:
      return "smoke test failed during a problem of the entire site";
    case v1::NODE_STEP_TASK_OVER:
      return "task finished";
    case v1::NODE_STEP_TASK_RUNS:
      return "task running";
    case v1::NODE_STEP_REBOOTS:
      return "rebooting";
    case v1::NODE_STEP_RESTORE:
      return "restoring";
    case v1::NODE_STEP_CLUSTER_START:
      return "started by the cluster";
    case v1::NODE_STEP_UNIT_ACTIVE:
      return "unit active";
    case v1::NODE_STEP_PORT_BOUND:
      return "port bound";
    case v1::NODE_STEP_HTTP_READY:
      return "HTTP ready";
    case v1::NODE_STEP_LB_READY:
      return "LB ready";
    case v1::NODE_STEP_CLUSTER_IDLE:
      return "cluster idle";
    case v1::NODE_STEP_AUDIT:
      return "audit";
    case v1::NODE_STEP_NEXT:
      return "waiting for traffic or ready_for_next";
    case v1::NODE_STEP_DONE:
      return "done";
    default:
      return "unknown";
  }
}

absl::string_view StateActivity(v1::NodeStep state) {
  switch (state) {
    case v1::NODE_STEP_CLUSTER_START:
      return "starting";
    case v1::NODE_STEP_UNIT_ACTIVE:
      return "starting its unit";
    case v1::NODE_STEP_PORT_BOUND:
      return "opening its port";
    case v1::NODE_STEP_HTTP_READY:
      return "checking its health";
    case v1::NODE_STEP_LB_READY:
      return "returning to service";
    case v1::NODE_STEP_CLUSTER_IDLE:
      return "settling";
    default:
      return StepName(state);
  }
}

std::string StepText(const v1::NodeReport& node) {
  const std::string task = node.step() == v1::NODE_STEP_LEAVE ? TaskPhaseText(node.maintenance()) : "";
  return task.empty() ? std::string(StateActivity(node.step())) : task;
}

bool HasEnded(v1::OperationState state) {
  return state == v1::OPERATION_STATE_PASSED || state == v1::OPERATION_STATE_FAILED ||
         state == v1::OPERATION_STATE_ABORTED || state == v1::OPERATION_STATE_REFUSED;
}

std::string RuleText(const v1::OperationReport& report) {
  const std::string& name = v1::ResultCode_Name(report.code());
  if (name.empty() || report.code() == v1::RESULT_CODE_UNSPECIFIED || report.code() == v1::RESULT_CODE_PASSED)
    return "";
  return absl::StrCat(absl::StripPrefix(name, "RESULT_CODE_"), " (/usr/share/doc/jettyfleet/reference/rules.md)");
}

std::string ReasonText(const v1::OperationReport& report) {
  if (report.state() != v1::OPERATION_STATE_PAUSED) return report.reason();
  return absl::StrCat(report.reason(), "; to continue, run '",
                      ContinueCommand(report.spec(), report.id(), HintUse::kLater), "'");
}

namespace {

std::string AlsoWords(const v1::RolloutSpec& rollout) {
  std::string words;
  for (const v1::RolloutPart& part : rollout.also()) absl::StrAppend(&words, " and ", part.name(), " ", part.version());
  return words;
}

}  // namespace

std::string RolloutWords(const v1::RolloutSpec& rollout) {
  if (!rollout.rolls_back().empty()) return absl::StrCat("rollback of ", rollout.rolls_back());
  if (rollout.restart_only()) return "restart";
  if (rollout.task().has_by_hand()) return "manual node out";
  if (rollout.has_task()) return absl::StrCat("task ", rollout.task().name());
  // What nobody names any more is known by its digest.
  const std::string what = rollout.name().empty() ? absl::StrCat("release ", rollout.sha256().substr(0, kDigestShown))
                                                  : absl::StrCat(rollout.name(), " ", rollout.version(), AlsoWords(rollout));
  if (rollout.catches_up() && !rollout.back_to().empty()) return "return with the site's own release";
  return rollout.catches_up() ? absl::StrCat("catch-up to ", what) : what;
}

absl::string_view OperationNoun(const v1::DrillSpec& spec) { return spec.has_rollout() ? "rollout" : "drill"; }

std::string WhatText(const v1::DrillSpec& spec) {
  const std::string daemon = DaemonName(spec.daemon());
  const std::string what = spec.has_rollout() ? Harmless(RolloutWords(spec.rollout()))
                                              : absl::StrCat(ScenarioName(spec.scenario()),
                                                             daemon.empty() ? "" : absl::StrCat(" (", daemon, ")"));
  const bool names_resource = spec.rollout().name() == spec.resource() && spec.rollout().rolls_back().empty();
  return absl::StrCat(what, spec.has_rollout() && names_resource ? "" : absl::StrCat(" of ", Harmless(spec.resource())),
                      " on ", Harmless(spec.cluster()));
}

bool PassesAlerts(const v1::DrillSpec& spec) { return spec.despite_alerts() && spec.rollout().rolls_back().empty(); }

std::string ElapsedText(const v1::OperationReport& report, absl::Time now) {
  if (!report.has_began_at()) return "-";
  return SpanText((report.has_ended_at() ? FromProto(report.ended_at()) : now) - FromProto(report.began_at()));
}

std::string PredictionWords(const v1::PredictedTransition& predicted) {
  const v1::PredictedTransition& on_return = predicted.on_return();
  return absl::StrCat(OperationWords(predicted),
                      on_return.operations().empty() ? "" : "; on its return " + OperationWords(on_return));
}

std::string NoDrainWarning(const v1::DrillSpec& spec) {
  if (!spec.without_drain()) return "";
  return "warning: no node is drained, so requests in progress fail; add load_balancers to the description\n";
}

}  // namespace jettyfleet
