#include "coordinator/rolling/steps/stop_probe.h"

#include <algorithm>
#include <optional>
#include <string>

#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/rollout/releases.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/traffic/budget.h"

namespace jettyfleet {
namespace {

// Returns when the last work that the traffic probe had to cover ended: the last node, its bake time, or the final
// write of the release rule.
absl::Time ProbeNeededUntil(const Operation& operation) {
  absl::Time until = std::max({operation.stop_at, operation.resumed_at, SealEndedAt(operation)});
  for (const NodeRun& run : operation.visits) until = std::max(until, run.ended_at);
  return operation.is_stopped() ? until : std::max(until, WatchedUntil(operation));
}

StepResult StopProbe(StepContext* context) {
  if (context->input.traffic.running) {
    context->Traffic(TrafficCommand::kStop);
    const absl::Time deadline = ProbeNeededUntil(context->op) + kTrafficEndWait;
    context->WakeAt(deadline);
    if (context->now < deadline) return StepResult::Waiting("the last test requests to end").Until(deadline);
  }
  if (context->op.is_stopped()) return StepResult::Done();
  const std::optional<std::string> exceeded = OverspentBudget(context->op, context->input.traffic);
  return exceeded.has_value() ? StepResult::Failed(v1::RESULT_CODE_BUDGET_EXCEEDED, *exceeded) : StepResult::Done();
}

}  // namespace

const OperationStep kStopProbeStep = {
    .name = "stop probe",
    .run = StopProbe,
};

}  // namespace jettyfleet
