// Starts the maintenance task on the emptied node and waits until it is over. The node carries it out by itself: it
// stops the cluster's services, runs the program, reboots if that is due, and starts the services again. The program is
// never killed, so the node's standby and server leases are renewed for as long as it runs.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_RUN_TASK_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_RUN_TASK_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kRunTaskStep;

// The following three declarations implement this step. They are exported for the step `hand_over`.
StepResult RunTask(const NodeRun& run, StepContext* context);
bool WasTaskSent(const NodeRun& run, const StepContext& context);
extern const StepDeadline kTaskDeadline;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_RUN_TASK_H_
