// Lists the kinds of operation. procedures.cc has the steps of each.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_OPERATION_KIND_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_OPERATION_KIND_H_

#include "proto/operation.pb.h"

namespace jettyfleet {

enum class OperationKind {
  kEvictDrill,
  kStandbyDrill,
  kSlowStopDrill,
  // This drill stops or kills the systemd unit without warning, and Pacemaker restarts it.
  kCrashDrill,
  // This drill injects a fault, such as a frozen unit or a full disk, that stays in force until it is undone.
  kFaultDrill,
  // This drill takes down the node or one of its cluster daemons, so the node may be fenced.
  kNodeLossDrill,
  kRestart,
  kDeploy,
  kRollback,
  kRollbackToFailedRelease,
  // This operation gives a node that missed a rollout the release that the others serve.
  kCatchUp,
  // This operation runs a maintenance task, such as `os-update`, on each node.
  kPatch,
  // `node out` hands a node to an operator, and the operation ends with the node still out.
  kManualMaintenance,
};

OperationKind KindOf(const v1::DrillSpec& spec);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_OPERATION_KIND_H_
