#include "coordinator/rolling/steps/baseline_for_repair.h"

#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/steps/baseline.h"

namespace jettyfleet {
namespace {

StepResult TakeBaselineIfHealthy(const NodeRun& run, StepContext* context) {
  const absl::Time give_up_at =
      context->op.Since(run, v1::NODE_STEP_BASELINE) + TimeoutForOptionalReports(context->op.spec);
  context->WakeAt(give_up_at);
  if (AwaitsMoreRepairs(context->op, context->view) || context->now >= give_up_at) return StepResult::Done();
  return TakeBaseline(run, context).Until(give_up_at);
}

}  // namespace

const Step kBaselineForRepairStep = {
    .name = "baseline for repair",
    .state = v1::NODE_STEP_BASELINE,
    .run = TakeBaselineIfHealthy,
    .on_enter = CountProbeRequestsAsBaseline,
    .on_exit = CountProbeRequestsAsNodeOut,
};

}  // namespace jettyfleet
