#include "coordinator/rolling/steps/bake.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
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

// Returns the nodes of the most recent group that had an instance. A patch night also covers nodes without one, which
// have nothing to watch.
std::vector<const NodeRun*> NodesToWatchDuringBake(const Operation& operation) {
  std::vector<const NodeRun*> runs;
  for (const NodeRun& run : operation.visits) {
    if (run.Group() == operation.visits.back().Group() && HadInstance(operation, run)) runs.push_back(&run);
  }
  return runs;
}

// Returns true if a report made during the bake time shows that the node fails its health check or serves the wrong
// release.
bool HasStoppedAnswering(const NodeRun& run, const StepContext& context) {
  const HostView* const host = ConnectedNode(context.view, run.node);
  const bool is_observed =
      context.resource != nullptr && host != nullptr && host->fresh.http >= WatchedSince(context.op);
  if (!is_observed || !run.instance_went_to.empty()) return false;
  return HttpHealthy(*host, *context.resource) == v1::ANSWER_NO ||
         ServesRelease(context.op, *context.resource, *host) == v1::ANSWER_NO;
}

StepResult WatchNodesForBakeTime(StepContext* context) {
  const Operation& operation = context->op;
  const absl::Time end = WatchedUntil(operation);
  // The bake time is skipped if none is due, or while other nodes are still broken and wait for their repair.
  if (end == absl::InfinitePast() || AwaitsMoreRepairs(operation, context->view)) return StepResult::Done();
  context->WakeAt(end);
  const bool is_time_over = context->now >= end;
  const std::vector<const NodeRun*> runs = NodesToWatchDuringBake(operation);
  const bool has_warmed_up = context->now >= WatchedSince(operation) + kWarmUpTime;
  bool may_be_warming_up = false;
  for (const NodeRun* const run : runs) {
    const TrafficView& traffic = context->input.traffic;
    const std::optional<std::string> slower = SlowerThanBefore(operation, traffic, *run, is_time_over && has_warmed_up);
    if (slower.has_value()) return StepResult::Failed(v1::RESULT_CODE_BUDGET_EXCEEDED, *slower);
    may_be_warming_up = may_be_warming_up || SlowerThanBefore(operation, traffic, *run, is_time_over).has_value();
  }
  const std::string& awaited = context->input.traffic.real_traffic_awaits;
  if (is_time_over) {
    // The bake time is extended until the probe has enough responses to compare latencies, since a slow node gives few.
    const bool needs_more_answers = absl::c_any_of(
        runs, [&](const NodeRun* run) { return HasTooFewAnswers(operation, context->input.traffic, *run); });
    const bool waits_for_probe = may_be_warming_up || (needs_more_answers && context->now < end + kLongerForAnswers);
    const bool waits_for_clients = !awaited.empty() && context->now < end + kLongerForRealTraffic;
    if (!waits_for_probe && !waits_for_clients) return StepResult::Done();
    context->WakeAt(context->now + kGatePoll);
  }
  context->AskAllNodes(Reach::Fact::kCluster, kGatePoll);
  context->AskAllNodes(Reach::Fact::kHttp, kGatePoll);
  for (const NodeRun* const run : runs) {
    if (!HasStoppedAnswering(*run, *context)) continue;
    return StepResult::Failed(v1::RESULT_CODE_UNHEALTHY_DURING_BAKE,
                              absl::StrCat("node ", run->node, " stopped responding as expected during the bake time"));
  }
  return StepResult::Waiting(is_time_over && !awaited.empty() ? absl::string_view(awaited) : "the bake time to pass");
}

}  // namespace

const OperationStep kBakeStep = {
    .name = "bake",
    .run = WatchNodesForBakeTime,
};

}  // namespace jettyfleet
