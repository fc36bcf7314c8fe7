#include "coordinator/rolling/steps/bake.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/node/site_wait.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

// Returns the nodes of the most recent group. A node that was left out, such as one in standby, is not expected to
// serve.
std::vector<const NodeRun*> NodesToWatchDuringBake(const Operation& operation) {
  std::vector<const NodeRun*> runs;
  for (const NodeRun& run : operation.visits) {
    if (!run.report.problem().empty()) continue;
    if (!runs.empty() && runs.front()->Group() != run.Group()) runs.clear();
    runs.push_back(&run);
  }
  return runs;
}

// Returns true if a report made during the bake time shows that the application has stopped on the node, or serves the
// wrong release. A failed health check of a running application is left to the comparison of nodes, where there is one.
bool HasStoppedAnswering(const NodeRun& run, const Application& application, const StepContext& context) {
  const HostView* const host = ConnectedNode(context.view, run.node);
  if (host == nullptr || host->fresh.http < WatchedSince(context.op)) return false;
  if (!SeenOf(run, application).instance_went_to.empty()) return false;
  if (application.is_own && ServesRelease(context.op, *application.resource, *host) == v1::ANSWER_NO) return true;
  const bool is_compared = context.op.policy.compares_traffic && context.op.policy.has_error_budget &&
                           UnitActive(*host, *application.resource) == v1::ANSWER_YES;
  return !is_compared && HttpHealthy(*host, *application.resource) == v1::ANSWER_NO;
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

// The first nodes are watched for the full time because the release is new, and the last ones because nothing watches
// them afterwards.
bool MayEndEarly(const StepContext& context) {
  const Operation& operation = context.op;
  const bool is_first_group = operation.visits.front().Group() == operation.visits.back().Group();
  return operation.spec.rollout().bake_may_end_early() && !is_first_group && !operation.AllVisited() &&
         context.input.traffic.are_latest_nodes_proven && context.now >= WatchedSince(operation) + kShortestBake;
}

// Returns Done once the bake time, which ends at `end`, is over and needs no extension.
StepResult AwaitEndOfBake(const std::vector<const NodeRun*>& runs, absl::Time end, StepContext* context) {
  const Operation& operation = context->op;
  const bool is_over_anyway = operation.audit_began_at != absl::InfinitePast() || !operation.paused_by.empty();
  if (!is_over_anyway) RETURN_UNLESS_DONE(AwaitHealthySite(WatchedSince(operation), context));
  const std::optional<AwaitedRealTraffic>& awaited = context->input.traffic.real_traffic_awaits;
  if (awaited.has_value() && context->now < end + awaited->longest) {
    return StepResult::Watching(awaited->what)
        .WithNode(awaited->node)
        .WithProgress(awaited->requests, awaited->needed, "requests")
        .Until(end + awaited->longest);
  }
  if (context->now >= end || MayEndEarly(*context)) return StepResult::Done();
  return StepResult::Watching(runs.size() == 1 ? "its health during the bake time"
                                               : "the nodes' health during the bake time")
      .WithNode(runs.size() == 1 ? runs.front()->node : "")
      .Until(end);
}

StepResult WatchNodesForBakeTime(StepContext* context) {
  const Operation& operation = context->op;
  const absl::Time end = WatchedUntil(operation);
  // The bake time is skipped if none is due, or while other nodes are still broken and wait for their repair.
  if (end == absl::InfinitePast() || AwaitsMoreRepairs(operation, context->view)) return StepResult::Done();
  context->WakeAt(end);
  const std::vector<const NodeRun*> runs = NodesToWatchDuringBake(operation);
  StepResult waiting = AwaitEndOfBake(runs, end, context);
  if (waiting.done() || waiting.failed()) return waiting;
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
