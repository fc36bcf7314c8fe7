// Stops the traffic probe, which sends jettyfleet's own test requests, waits for those in flight, and checks the error
// budget one last time.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_STOP_PROBE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_STOP_PROBE_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kStopProbeStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_STOP_PROBE_H_
