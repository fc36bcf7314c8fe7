#include "coordinator/rolling/steps/await_peers_before_repair.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "coordinator/rolling/node/gate_check.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

// Returns true if observations after `since` show that enough other nodes take clients, or that this node takes none
// anyway.
bool CanNodeLeaveWithoutHarmingClients(const NodeRun& run, absl::Time since, const StepContext& context) {
  const HostView* const host = ConnectedNode(context.view, run.node);
  if (context.dc == nullptr || host == nullptr || host->fresh.http < since) return false;
  const v1::ClusterFact& fact = context.dc->report.cluster();
  const Peers peers = CountPeers(context.view, *context.resource, {context.op.NodesUnderWay(), since});
  return peers.serving.size() >= std::max<std::size_t>(1, context.op.spec.min_serving()) ||
         !TakesClients(context.view, fact, *context.resource, run.node, since);
}

StepResult AwaitPeersBeforeRepair(const NodeRun& run, StepContext* context) {
  const Operation& operation = context->op;
  if (context->resource == nullptr || run.health == v1::NODE_HEALTH_SICK) return StepResult::Done();
  const absl::Time since = operation.Since(run, v1::NODE_STEP_BASELINE);
  if (run.health == v1::NODE_HEALTH_UNCLEAR) return AwaitOpenGate(run, GateScope::kBeforeVisit, since, context);
  PollGateFacts(since, context);
  if (CanNodeLeaveWithoutHarmingClients(run, since, *context)) return StepResult::Done();
  const absl::Time baseline_end = BaselineSince(operation, run) + FromProto(operation.spec.baseline());
  const absl::Time deadline = std::max(since, baseline_end) + FromProto(operation.spec.gate_deadline());
  context->WakeAt(deadline);
  if (context->now < deadline)
    return StepResult::Waiting("enough other nodes to receive client traffic").Until(deadline);
  return GateClosedFailure(
      run, v1::RESULT_CODE_TOO_FEW_SERVING,
      absl::StrCat("too few other instances receive client traffic; min_serving is ", operation.spec.min_serving()));
}

}  // namespace

const Step kAwaitPeersBeforeRepairStep = {
    .name = "await peers before repair",
    .state = v1::NODE_STEP_BASELINE,
    .run = AwaitPeersBeforeRepair,
};

}  // namespace jettyfleet
