// Measures the traffic while all nodes serve, and records the state of the cluster for the later audit. Meanwhile
// crm_simulate predicts the effect of the node's absence and return, and the operation stops if that would do harm.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_BASELINE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_BASELINE_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kBaselineStep;

// The following three functions implement this step. They are exported for the step `baseline_for_repair`.
StepResult TakeBaseline(const NodeRun& run, StepContext* context);
void CountProbeRequestsAsBaseline(const NodeRun& run, StepContext* context);
void CountProbeRequestsAsNodeOut(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_BASELINE_H_
