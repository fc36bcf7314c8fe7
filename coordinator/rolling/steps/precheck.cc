#include "coordinator/rolling/steps/precheck.h"

#include <algorithm>

#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/node/gate_check.h"
#include "coordinator/rolling/rollout/site_files.h"

namespace jettyfleet {
namespace {

StepResult Precheck(const NodeRun& run, StepContext* context) {
  // Asking a maintenance task for its plan, or staging a large tree again, can take minutes, so the safety checks and
  // their deadline count from the answer.
  const absl::Time since = std::max(
      {GateBeganAt(run, context->op), TaskPlannedAt(context->op, run.node), TreesRestagedAt(context->op, run.node)});
  return AwaitOpenGate(run, GateScope::kBeforeVisit, since, context);
}

}  // namespace

const Step kPrecheckStep = {
    .name = "precheck",
    .state = v1::NODE_STEP_GATE,
    .run = Precheck,
};

}  // namespace jettyfleet
