// Puts the node into a standby that expires by itself, so that Pacemaker stops everything that runs there.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_STANDBY_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_STANDBY_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kStandbyStep;

// Returns the action that keeps the node in standby for `duration`. Set `renews` if the node is in standby already,
// because the agent refuses the action otherwise.
v1::Action StandbyAction(const NodeRun& run, absl::Duration duration, bool renews, const StepContext& context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_STANDBY_H_
