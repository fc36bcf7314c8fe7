#include "coordinator/rolling/steps/withdraw_release.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "coordinator/rolling/node/keep_out.h"
#include "coordinator/rolling/rollout/kept_out.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

// Returns true if a node outside `group` is out of rotation already, so that `group` would exceed `max_unavailable`.
bool IsAnotherNodeKeptOut(const std::vector<const NodeRun*>& group, const Operation& operation) {
  return absl::c_any_of(operation.visits, [&](const NodeRun& run) {
    return !absl::c_linear_search(group, &run) && IsKeptOut(operation, run.node);
  });
}

StepResult WithdrawSuspectRelease(StepContext* context) {
  const Operation& operation = context->op;
  if (!IsReleaseSuspect(operation) || operation.audit_began_at != absl::InfinitePast()) return StepResult::Done();
  const std::vector<const NodeRun*> runs = NodesToWithdraw(operation);
  if (IsAnotherNodeKeptOut(runs, operation)) return StepResult::Done();
  StepResult all = StepResult::Done();
  for (const NodeRun* const run : runs) {
    if (IsKeptOut(operation, run->node) || CanOthersTakeOver(*run, *context)) all.Merge(KeepOut(*run, context));
  }
  return all;
}

}  // namespace

const OperationStep kWithdrawReleaseStep = {
    .name = "withdraw release",
    .run = WithdrawSuspectRelease,
};

}  // namespace jettyfleet
