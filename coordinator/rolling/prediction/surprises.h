// Compares what Pacemaker did while a node was out with what crm_simulate had predicted.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PREDICTION_SURPRISES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PREDICTION_SURPRISES_H_

#include <vector>

#include "coordinator/rolling/interface/step_context.h"
#include "proto/audit.pb.h"

namespace jettyfleet {

// Returns each resource that has moved, stopped or started unpredicted, and each predicted move of the target instance
// that has not happened. The list is empty without a prediction, and after a daemon kill, where fencing was only one
// possible outcome.
std::vector<v1::Surprise> FindDeviationsFromPrediction(const NodeRun& run, const StepContext& context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PREDICTION_SURPRISES_H_
