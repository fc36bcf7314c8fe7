#include "coordinator/rolling/steps/skip_unreachable.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "coordinator/rolling/node/gate_check.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/report/report.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

StepResult SkipUnreachable(const NodeRun& run, StepContext* context) {
  const Operation& operation = context->op;
  // The next step, `precheck`, accepts the same reports, and would refuse or visit a node that was not skipped here.
  const absl::Time since = GateBeganAt(run, operation);
  const std::string why = WhyNodeIsSkipped(operation, context->view, run.node, since, context->now);
  if (why.empty()) return StepResult::Done();
  const bool is_held_back = IsLeftToReleaseRule(operation, context->view, run.node);
  v1::NodeReport report = BuildNodeReport(operation, run, context->view, context->input.traffic);
  report.set_problem(absl::StrCat(
      "left out: ", why,
      is_held_back ? "; the cluster keeps the node from serving until it has been brought up to date" : ""));
  return StepResult::EndNode(report);
}

}  // namespace

const Step kSkipUnreachableStep = {
    .name = "skip unreachable",
    .state = v1::NODE_STEP_GATE,
    .run = SkipUnreachable,
};

}  // namespace jettyfleet
