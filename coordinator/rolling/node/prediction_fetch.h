// Asks the DC's agent what Pacemaker would do if a node were taken out (crm_simulate), and records the prediction.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_PREDICTION_FETCH_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_PREDICTION_FETCH_H_

#include <string>

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Returns Done when Pacemaker's prediction for the node is recorded, or if there is none to ask for. An incomplete one
// is requested twice more, and then recorded with its error. If it shows harm, remedies are first simulated on a copy
// of the CIB.
StepResult FetchPrediction(const NodeRun& run, StepContext* context);

// Requests the prediction for `node`, whose turn need not have come. Returns Waiting while another one is being made.
StepResult RequestPrediction(const std::string& node, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_PREDICTION_FETCH_H_
