#include "coordinator/rolling/steps/begin_next_nodes.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/trouble_elsewhere.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/rollout/targets.h"
#include "coordinator/rolling/rollout/visit_order.h"

namespace jettyfleet {
namespace {

// Returns Done once the DC has reported since the last pause or coordinator restart. The order of the nodes depends on
// which one is the DC, and that may have changed meanwhile.
StepResult AwaitFreshDcReport(StepContext* context) {
  const Operation& operation = context->op;
  const absl::Time interrupted_until = std::max(operation.resumed_at, operation.continued_at);
  if (context->dc != nullptr && context->dc->fresh.cluster >= interrupted_until) return StepResult::Done();
  absl::Time since = std::max(interrupted_until, operation.began_at);
  for (const NodeRun& run : operation.visits) since = std::max(since, run.ended_at);
  context->AskAllNodes(Reach::Fact::kCluster, kGatePoll, since);
  const absl::Time deadline = since + TroubleTimeout(operation);
  context->WakeAt(deadline);
  // The deadline does not apply before the first node, because staging a release may have used it up, and no node is
  // out of service yet.
  if (context->now < deadline || operation.visits.empty())
    return StepResult::Waiting("a DC with quorum").Until(operation.visits.empty() ? absl::InfiniteFuture() : deadline);
  return StepResult::Failed(v1::RESULT_CODE_QUORUM_AT_RISK, "there is currently no DC with quorum");
}

StepResult CheckMaintenanceWindow(const std::set<std::string>& remaining, const StepContext& context) {
  const v1::DrillSpec& spec = context.op.spec;
  if (!spec.has_closes_at() || context.now + LongestVisit(spec) <= FromProto(spec.closes_at()))
    return StepResult::Done();
  return StepResult::Failed(
      v1::RESULT_CODE_WINDOW_CLOSED,
      absl::StrCat("another node could take ", absl::FormatDuration(LongestVisit(spec)),
                   ", but the schedule's window closes before then; nodes left out: ", absl::StrJoin(remaining, ", ")));
}

std::vector<std::string> ChooseNextGroup(std::set<std::string> remaining, const StepContext& context) {
  const Operation& operation = context.op;
  const v1::ClusterFact& fact = context.dc->report.cluster();
  std::set<std::string> started;
  if (context.resource != nullptr) {
    started = StartedOn(fact, *context.resource);
    remaining = WhoComesFirst(operation, context.view, fact, *context.resource, std::move(remaining));
  }
  const std::size_t max_size = MostAtOnce(operation.spec, fact, started).nodes;
  return NextTogether(operation.spec, operation.policy, remaining, operation.visits.size(), max_size, context.dc->host,
                      context.view.coordinator_node);
}

StepResult BeginNextNodes(StepContext* context) {
  const Operation& operation = context->op;
  if (!operation.paused_by.empty()) return StepResult::Waiting("an operator to end the pause");
  if (RestsAfterCanaries(operation)) return context->RecordPause("the rollout: its canaries serve");
  RETURN_UNLESS_DONE(AwaitFreshDcReport(context));
  std::set<std::string> remaining(operation.nodes.begin(), operation.nodes.end());
  for (const NodeRun& run : operation.visits) remaining.erase(run.node);
  RETURN_UNLESS_DONE(CheckMaintenanceWindow(remaining, *context));
  std::vector<v1::StepEntered> moves;
  for (const std::string& node : ChooseNextGroup(std::move(remaining), *context)) {
    moves.push_back(MakeStateTransition(node, v1::NODE_STEP_GATE));
  }
  return StepResult::Move(std::move(moves));
}

}  // namespace

const OperationStep kBeginNextNodesStep = {
    .name = "begin next nodes",
    .run = BeginNextNodes,
};

}  // namespace jettyfleet
