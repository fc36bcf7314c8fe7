#include "coordinator/rolling/procedure/operation_kind.h"

namespace jettyfleet {
namespace {

OperationKind KindOfRollout(const v1::RolloutSpec& rollout) {
  if (rollout.task().has_by_hand()) return OperationKind::kManualMaintenance;
  if (rollout.has_task()) return OperationKind::kPatch;
  if (rollout.catches_up()) return OperationKind::kCatchUp;
  if (!rollout.rolls_back().empty()) {
    return rollout.suspect_nodes().empty() ? OperationKind::kRollback : OperationKind::kRollbackToFailedRelease;
  }
  return rollout.restart_only() ? OperationKind::kRestart : OperationKind::kDeploy;
}

}  // namespace

OperationKind KindOf(const v1::DrillSpec& spec) {
  if (spec.has_rollout()) return KindOfRollout(spec.rollout());
  switch (spec.scenario()) {
    case v1::SCENARIO_STANDBY:
      return OperationKind::kStandbyDrill;
    case v1::SCENARIO_SLOW_STOP:
      return OperationKind::kSlowStopDrill;
    case v1::SCENARIO_UNIT_STOP:
    case v1::SCENARIO_UNIT_KILL:
      return OperationKind::kCrashDrill;
    case v1::SCENARIO_UNIT_FREEZE:
    case v1::SCENARIO_PORT_BLACKHOLE:
    case v1::SCENARIO_STORE_OUTAGE:
    case v1::SCENARIO_DISK_FULL:
      return OperationKind::kFaultDrill;
    case v1::SCENARIO_PEER_PARTITION:
    case v1::SCENARIO_DAEMON_KILL:
    case v1::SCENARIO_NODE_CRASH:
    case v1::SCENARIO_DC_LOSS:
      return OperationKind::kNodeLossDrill;
    default:
      return OperationKind::kEvictDrill;
  }
}

}  // namespace jettyfleet
