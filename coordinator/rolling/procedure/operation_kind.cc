#include "coordinator/rolling/procedure/operation_kind.h"

#include "coordinator/rolling/scenario.h"

namespace jettyfleet {
namespace {

OperationKind KindOfRollout(const v1::RolloutSpec& rollout) {
  if (rollout.task().has_by_hand()) return OperationKind::kManualMaintenance;
  if (rollout.has_task()) return OperationKind::kPatch;
  if (rollout.catches_up()) return OperationKind::kCatchUp;
  if (!rollout.rolls_back().empty()) return OperationKind::kRollback;
  return rollout.restart_only() ? OperationKind::kRestart : OperationKind::kDeploy;
}

}  // namespace

OperationKind KindOf(const v1::DrillSpec& spec) {
  if (spec.has_rollout()) return KindOfRollout(spec.rollout());
  const ScenarioTraits traits = TraitsOf(spec);
  if (traits.may_fence) return OperationKind::kNodeLossDrill;
  if (traits.leaves_failure) return OperationKind::kCrashDrill;
  if (traits.without_warning) return OperationKind::kFaultDrill;
  if (traits.slows_stop) return OperationKind::kSlowStopDrill;
  return spec.scenario() == v1::SCENARIO_STANDBY ? OperationKind::kStandbyDrill : OperationKind::kEvictDrill;
}

}  // namespace jettyfleet
