#include "coordinator/rolling/steps/check_skipped_nodes.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

StepResult FailIfNodesWereSkipped(StepContext* context) {
  const Operation& operation = context->op;
  if (!IncludesRepairs(operation)) return StepResult::Done();
  std::vector<std::string> skipped;
  for (const NodeRun& run : operation.visits) {
    if (run.report.problem().empty() || IsInPlace(operation, run.node)) continue;
    if (IsLeftToReleaseRule(operation, context->view, run.node)) continue;
    skipped.push_back(absl::StrCat(run.node, " (", run.report.problem(), ")"));
  }
  if (skipped.empty()) return StepResult::Done();
  return StepResult::Failed(v1::RESULT_CODE_NODES_SKIPPED,
                            absl::StrCat(operation.policy.changes_release() ? "the archive was not deployed to: "
                                                                            : "nodes that were not restarted: ",
                                         absl::StrJoin(skipped, ", "), "; all other nodes were processed"));
}

}  // namespace

const OperationStep kCheckSkippedNodesStep = {
    .name = "check skipped nodes",
    .run = FailIfNodesWereSkipped,
};

}  // namespace jettyfleet
