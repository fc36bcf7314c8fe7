// Decides once which nodes the operation works on, and records where the instances run at that moment.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_PLAN_NODES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_PLAN_NODES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kPlanNodesStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_PLAN_NODES_H_
