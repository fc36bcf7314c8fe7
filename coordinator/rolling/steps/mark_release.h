// Writes the node's new release into its node attribute in the CIB, so that the location rule that admits only allowed
// releases lets its instance start.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_MARK_RELEASE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_MARK_RELEASE_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kMarkReleaseStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_MARK_RELEASE_H_
