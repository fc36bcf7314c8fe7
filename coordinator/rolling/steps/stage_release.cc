#include "coordinator/rolling/steps/stage_release.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/archive/release_kind.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/rollout/served_release.h"

namespace jettyfleet {
namespace {

// Returns advice to append to a staging error. Old agents refuse a jar or a tree, because they mistake it for a
// configuration. They are recognized by lacking `compares_archives`.
const char* UpdateAdvice(const v1::RolloutPart& part, const HostView* host) {
  const bool may_agent_be_too_old =
      host != nullptr && !host->compares_archives && !IsConfigurationPart(part) && !IsWarPath(part.target());
  return may_agent_be_too_old ? "; if the node's agent is older than the coordinator, update the agent" : "";
}

StepResult StageOnNode(const std::string& node, absl::Time since, StepContext* context) {
  const Operation& operation = context->op;
  context->WakeAt(since + TimeoutForOptionalReports(operation.spec));
  // During a repair, a node that is unreachable or cannot get the release is skipped, so that it holds up no other.
  if (!WhyNodeIsSkipped(operation, context->view, node, since, context->now).empty()) return StepResult::Done();
  const std::vector<v1::RolloutPart> parts = PartsOf(operation.spec.rollout());
  for (std::size_t index = 0; index < parts.size(); ++index) {
    if (ContentFor(operation.spec, node, parts[index].target()).empty()) continue;
    RETURN_UNLESS_DONE(EnsurePartStaged(node, parts[index], StagingPurpose(operation, node, index), context));
  }
  return StepResult::Done();
}

StepResult StageRelease(StepContext* context) {
  if (KeepsItsFiles(context->op)) return StepResult::Done();
  // A node that a repair has skipped may come back at any time. It is staged only while no other node is out.
  const NodeRun* const current = context->op.Current();
  if (current != nullptr && current->step > v1::NODE_STEP_GATE) return StepResult::Done();
  const absl::Time since = std::max(context->op.began_at, context->op.resumed_at);
  StepResult all = StepResult::Done();
  const std::vector<std::string> nodes = NodesToStage(context->op);
  std::size_t staged = 0;
  for (const std::string& node : nodes) {
    StepResult result = StageOnNode(node, since, context);
    if (result.done()) ++staged;
    all.Merge(std::move(result));
    if (all.ends_decision()) return all;
  }
  if (all.done()) return all;
  const absl::Duration timeout = StagingTimeout(context->op.spec.rollout()) + kStagingReserve;
  absl::Time began = since;
  for (const NodeRun& run : context->op.visits) {
    if (run.ended) began = std::max(began, run.ended_at);
  }
  context->WakeAt(began + timeout);
  if (context->now < began + timeout)
    return std::move(all).WithProgress(staged, nodes.size(), "nodes").Until(began + timeout);
  return StepResult::Failed(
      v1::RESULT_CODE_DEADLINE_MISSED,
      absl::StrCat("the archive was not staged on every node within ", absl::FormatDuration(timeout)));
}

}  // namespace

absl::Duration StagingTimeout(const v1::RolloutSpec& rollout) {
  uint64_t size = 0;
  for (const v1::RolloutPart& part : PartsOf(rollout)) size += part.size();
  return std::min(StagingTime(size, rollout.bytes_per_second()), kLongestStaging);
}

StepResult EnsurePartStaged(const std::string& node, const v1::RolloutPart& part, const std::string& purpose,
                            StepContext* context) {
  const Operation& operation = context->op;
  const IssuedAction* const last = operation.LastAttempt(purpose);
  if (last != nullptr && last->ended && !last->unanswered) {
    if (last->Answered(v1::ActionResult::OUTCOME_DONE)) return StepResult::Done();
    return StepResult::Failed(
        v1::RESULT_CODE_STAGING_FAILED,
        absl::StrCat(IsConfigurationPart(part) ? "the configuration" : "the archive", " cannot be staged on ", node,
                     ": ", last->result.message(), UpdateAdvice(part, ConnectedNode(context->view, node))));
  }
  const HostView* const host = ConnectedNode(context->view, node);
  if (host == nullptr) return StepResult::Waiting("the node's agent to connect");
  const Goal goal = JudgeGoal(operation, purpose, host->fresh.units, /*seen=*/false);
  if (goal == Goal::kGaveUp) return NoAnswer(operation, purpose, "answer the request to stage the archive");
  if (goal != Goal::kIssue) {
    context->Ask(*host, Reach::Fact::kUnits, kGatePoll, operation.resumed_at);
    return StepResult::Waiting("the release to be downloaded and verified");
  }
  v1::Action action;
  *action.mutable_stage_archive() = StagingOf(context->view, operation.spec, operation.policy, node, part);
  return context->Send(node, node, purpose, action, StagingTimeout(operation.spec.rollout()));
}

const OperationStep kStageReleaseStep = {
    .name = "stage release",
    .run = StageRelease,
};

}  // namespace jettyfleet
