// Controls the traffic probe, which sends test requests during an operation, and polls HAProxy's counts of real
// clients' errors.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_TRAFFIC_CONTROL_H_
#define JETTYFLEET_COORDINATOR_ROLLING_TRAFFIC_CONTROL_H_

#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Starts the traffic probe if it should run but does not, as at the first baseline or after the coordinator's restart,
// and tells it under which phase (baseline, node out or bake time) to count its requests. The step `stop_probe` stops
// it.
void ControlTrafficProbe(StepContext* context);

// Polls HAProxy's counts of real clients' errors from a node's baseline to the end of its bake time, unless the
// operation was stopped. A rollout that compares real traffic polls all the time, including pauses.
void PollClientErrors(StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_TRAFFIC_CONTROL_H_
