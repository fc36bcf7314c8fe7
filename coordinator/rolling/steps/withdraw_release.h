// Takes the nodes that were updated last out of rotation if the rollout has stopped because of what their clients got.
// A rollback would reach them only after the audit, its own gate and a drain.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_WITHDRAW_RELEASE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_WITHDRAW_RELEASE_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kWithdrawReleaseStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_WITHDRAW_RELEASE_H_
