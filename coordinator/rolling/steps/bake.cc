#include "coordinator/rolling/steps/bake.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/traffic/budget.h"

namespace jettyfleet {
namespace {

// Returns the nodes of the most recent group.
std::vector<const NodeRun*> NodesToWatchDuringBake(const Operation& operation) {
  std::vector<const NodeRun*> runs;
  for (const NodeRun& run : operation.visits) {
    if (run.Group() == operation.visits.back().Group()) runs.push_back(&run);
  }
  return runs;
}

// Returns true if a report made during the bake time shows that the application fails its health check on the node, or
// serves the wrong release.
bool HasStoppedAnswering(const NodeRun& run, const Application& application, const StepContext& context) {
  const HostView* const host = ConnectedNode(context.view, run.node);
  if (host == nullptr || host->fresh.http < WatchedSince(context.op)) return false;
  if (!SeenOf(run, application).instance_went_to.empty()) return false;
  return HttpHealthy(*host, *application.resource) == v1::ANSWER_NO ||
         (application.is_own && ServesRelease(context.op, *application.resource, *host) == v1::ANSWER_NO);
}

StepResult CheckHealthDuringBake(const NodeRun& run, const StepContext& context) {
  for (const Application& application : ApplicationsOn(context.op, context.view, run)) {
    if (!HasStoppedAnswering(run, application, context)) continue;
    return StepResult::Failed(v1::RESULT_CODE_UNHEALTHY_DURING_BAKE,
                              absl::StrCat(application.is_own ? "" : application.resource->name() + " on ", "node ",
                                           run.node, " stopped responding as expected during the bake time"));
  }
  return StepResult::Done();
}

// Returns Done once the bake time, which ends at `end`, is over and needs no extension.
StepResult AwaitEndOfBake(const std::vector<const NodeRun*>& runs, absl::Time end, const StepContext& context) {
  const Operation& operation = context.op;
  const TrafficView& traffic = context.input.traffic;
  const std::optional<AwaitedRealTraffic>& awaited = traffic.real_traffic_awaits;
  if (awaited.has_value() && context.now < end + kLongerForRealTraffic) {
    return StepResult::Watching(awaited->is_suspect
                                    ? "real traffic, to see whether a difference from the other nodes is chance"
                                    : "real traffic")
        .WithNode(awaited->node)
        .WithProgress(awaited->requests, awaited->needed, "requests")
        .Until(end + kLongerForRealTraffic);
  }
  if (context.now < end) {
    return StepResult::Watching(runs.size() == 1 ? "its health during the bake time"
                                                 : "the nodes' health during the bake time")
        .WithNode(runs.size() == 1 ? runs.front()->node : "")
        .Until(end);
  }
  for (const NodeRun* const run : runs) {
    if (SlowerThanBefore(operation, traffic, *run, /*is_over=*/true).has_value()) {
      return StepResult::Waiting("its responses to get faster, as it may still be warming up")
          .WithNode(run->node)
          .Until(WatchedSince(operation) + kWarmUpTime);
    }
    // A slow node gives few responses, so the bake time is extended until there are enough to compare latencies.
    if (HasTooFewAnswers(operation, traffic, *run) && context.now < end + kLongerForAnswers) {
      return StepResult::Waiting("enough test responses to compare response times")
          .WithNode(run->node)
          .Until(end + kLongerForAnswers);
    }
  }
  return StepResult::Done();
}

StepResult WatchNodesForBakeTime(StepContext* context) {
  const Operation& operation = context->op;
  const absl::Time end = WatchedUntil(operation);
  // The bake time is skipped if none is due, or while other nodes are still broken and wait for their repair.
  if (end == absl::InfinitePast() || AwaitsMoreRepairs(operation, context->view)) return StepResult::Done();
  context->WakeAt(end);
  const std::vector<const NodeRun*> runs = NodesToWatchDuringBake(operation);
  const bool are_bake_and_warm_up_over = context->now >= std::max(end, WatchedSince(operation) + kWarmUpTime);
  for (const NodeRun* const run : runs) {
    const std::optional<std::string> slower =
        SlowerThanBefore(operation, context->input.traffic, *run, are_bake_and_warm_up_over);
    if (slower.has_value()) return StepResult::Failed(v1::RESULT_CODE_BUDGET_EXCEEDED, *slower);
  }
  StepResult waiting = AwaitEndOfBake(runs, end, *context);
  if (waiting.done()) return waiting;
  if (context->now >= end) context->WakeAt(context->now + kGatePoll);
  context->AskAllNodes(Reach::Fact::kCluster, kGatePoll);
  context->AskAllNodes(Reach::Fact::kHttp, kGatePoll);
  for (const NodeRun* const run : runs) RETURN_UNLESS_DONE(CheckHealthDuringBake(*run, *context));
  return waiting;
}

}  // namespace

const OperationStep kBakeStep = {
    .name = "bake",
    .run = WatchNodesForBakeTime,
};

}  // namespace jettyfleet
