// Clears the instance's failed actions if a catch-up has replaced a release that failed or was rolled back. The node
// has then missed the operation that would have cleared them, and a failed start keeps Pacemaker from trying again.
// Failures under any other release are not known to be jettyfleet's own, and stay.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_CLEAR_RELEASE_FAILURES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_CLEAR_RELEASE_FAILURES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kClearReleaseFailuresStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_CLEAR_RELEASE_FAILURES_H_
