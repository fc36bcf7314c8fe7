#include "coordinator/rolling/steps/restage_trees.h"

#include <cstddef>
#include <vector>

#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/rollout/site_files.h"
#include "coordinator/rolling/steps/stage_release.h"

namespace jettyfleet {
namespace {

// The first node's turn usually follows its staging at once.
constexpr absl::Duration kMaxStagingAge = absl::Seconds(5);

StepResult RestageTrees(const NodeRun& run, StepContext* context) {
  // The precheck waits for the node's agent, and has a deadline for that.
  if (ConnectedNode(context->view, run.node) == nullptr) return StepResult::Done();
  const Operation& operation = context->op;
  const std::vector<v1::RolloutPart> parts = PartsOf(operation.spec.rollout());
  for (std::size_t index = 0; index < parts.size(); ++index) {
    if (parts[index].kind() != v1::RELEASE_KIND_TREE) continue;
    const IssuedAction* const staging = operation.LastAttempt(StagingPurpose(operation, run.node, index));
    if (staging == nullptr || !staging->Answered(v1::ActionResult::OUTCOME_DONE)) continue;
    if (staging->ended_at + kMaxStagingAge >= run.Entered(v1::NODE_STEP_GATE)) continue;
    RETURN_UNLESS_DONE(EnsurePartStaged(run.node, parts[index], RestagingPurpose(operation, run.node, index), context));
  }
  return StepResult::Done();
}

}  // namespace

const Step kRestageTreesStep = {
    .name = "restage trees",
    .state = v1::NODE_STEP_GATE,
    .run = RestageTrees,
};

}  // namespace jettyfleet
