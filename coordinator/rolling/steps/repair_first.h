// Changes the order of the nodes so that those which serve nobody are repaired before any healthy node leaves: one
// first, and the rest together once that one serves. If it is unclear whether a node serves, that node comes next,
// alone.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_REPAIR_FIRST_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_REPAIR_FIRST_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kRepairFirstStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_REPAIR_FIRST_H_
