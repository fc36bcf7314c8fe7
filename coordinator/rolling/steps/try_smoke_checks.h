// Runs the smoke test on the nodes as they are, before any is touched, so that a wrong test is refused instead of being
// blamed on the change.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_TRY_SMOKE_CHECKS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_TRY_SMOKE_CHECKS_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kTrySmokeChecksStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_TRY_SMOKE_CHECKS_H_
