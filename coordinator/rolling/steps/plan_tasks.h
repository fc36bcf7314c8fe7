// Asks every node what its maintenance task would do, before any node is touched. Refuses the operation if the task
// cannot run on a node, or if a package source is unavailable on only some of the nodes.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_PLAN_TASKS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_PLAN_TASKS_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kPlanTasksStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_PLAN_TASKS_H_
