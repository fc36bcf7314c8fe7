#include "coordinator/rolling/steps/switch_held_back.h"

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/rollout/catch_up.h"
#include "coordinator/rolling/rollout/served_release.h"
#include "coordinator/rolling/steps/switch_release.h"

namespace jettyfleet {
namespace {

StepResult SwitchReleaseWhileRuleBlocksInstance(const NodeRun& run, StepContext* context) {
  if (KeepsItsFiles(context->op)) return StepResult::Done("the node keeps the site's own files");
  // If the release rule keeps the instance stopped, it stays down for the whole switch: the rule does not expire, and
  // the cluster's lock keeps other operations from changing it.
  std::optional<absl::Time> down_until;
  if (IsHeldBack(context->op, context->view, run.node, context->op.Since(run, v1::NODE_STEP_GATE))) {
    down_until = context->now + kSwitchTimeout + kSwitchReserve;
  }
  RETURN_UNLESS_DONE(EnsureReleaseSwitched(run, down_until, context));
  return StepResult::Done("the node has the same archive as the other nodes");
}

absl::Time CatchUpDeadlineAt(const NodeRun& run, const StepContext& context) {
  return context.op.Since(run, v1::NODE_STEP_LEAVE) + FromProto(context.op.spec.step_deadline());
}

std::string ExplainLateCatchUp(const NodeRun&, const StepContext& context) {
  return absl::StrCat("the node was not brought up to date within ",
                      absl::FormatDuration(FromProto(context.op.spec.step_deadline())));
}

constexpr StepDeadline kCatchUpDeadline = {.at = CatchUpDeadlineAt, .explain = ExplainLateCatchUp};

}  // namespace

const Step kSwitchHeldBackStep = {
    .name = "switch held back",
    .state = v1::NODE_STEP_LEAVE,
    .run = SwitchReleaseWhileRuleBlocksInstance,
    .deadline = &kCatchUpDeadline,
};

}  // namespace jettyfleet
