#include "coordinator/rolling/model/trouble_elsewhere.h"

#include "common/proto_time.h"
#include "coordinator/rolling/model/node_task.h"

namespace jettyfleet {
namespace {

// Trouble that returns whenever a node leaves is probably caused by that node's absence.
constexpr int kMostPostponements = 3;

bool DependsOnOtherNodes(const Policy& policy) {
  return policy.changes_nodes && policy.repairs != Policy::Repairs::kEveryNode;
}

}  // namespace

bool WaitsForTroubleElsewhere(const Operation& operation) {
  return DependsOnOtherNodes(operation.policy) && (operation.Touched() || operation.spec.rollout().has_continues());
}

absl::Duration TroubleTimeout(const Operation& operation) {
  const v1::DrillSpec& spec = operation.spec;
  const bool applies = spec.has_trouble_deadline() && WaitsForTroubleElsewhere(operation);
  return FromProto(applies ? spec.trouble_deadline() : spec.gate_deadline());
}

bool MayPostpone(const Operation& operation, const NodeRun& run) {
  const auto earlier = operation.postponements.find(run.node);
  if (earlier != operation.postponements.end() && earlier->second >= kMostPostponements) return false;
  return DependsOnOtherNodes(operation.policy) && run.step >= v1::NODE_STEP_BASELINE &&
         run.step <= v1::NODE_STEP_LEAVE && !TaskBegan(operation, run.node);
}

}  // namespace jettyfleet
