#include "coordinator/rolling/steps/stop_probe.h"

#include <optional>
#include <string>

#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/traffic/budget.h"

namespace jettyfleet {
namespace {

StepResult StopProbe(StepContext* context) {
  if (context->input.traffic.running) {
    context->Traffic(TrafficCommand::kStop);
    const absl::Time deadline = context->input.traffic_stopped_at.value_or(context->now) + kTrafficEndWait;
    context->WakeAt(deadline);
    if (context->now < deadline) return StepResult::Waiting("the last test requests to end").Until(deadline);
  }
  if (context->op.is_stopped()) return StepResult::Done();
  const std::optional<std::string> exceeded =
      OverspentBudget(context->op, context->view.description, context->input.traffic);
  return exceeded.has_value() ? StepResult::Failed(v1::RESULT_CODE_BUDGET_EXCEEDED, *exceeded) : StepResult::Done();
}

}  // namespace

const OperationStep kStopProbeStep = {
    .name = "stop probe",
    .run = StopProbe,
};

}  // namespace jettyfleet
