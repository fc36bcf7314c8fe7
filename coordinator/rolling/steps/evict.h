// Bans the operation's target resource from the node, by a location rule that expires. Other resources stay there.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_EVICT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_EVICT_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kEvictStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_EVICT_H_
