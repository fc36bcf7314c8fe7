// Asks Pacemaker what it would do if a node were taken out and returned, and reads its answer.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PREDICTION_PREDICTION_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PREDICTION_PREDICTION_H_

#include <optional>
#include <string>

#include "coordinator/rolling/model/policy.h"
#include "proto/action.pb.h"
#include "proto/audit.pb.h"
#include "proto/description.pb.h"
#include "proto/observation.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Returns the request to simulate the operation's effect on `node`, or nullopt if Pacemaker would notice nothing, as
// with a frozen unit. A killed cluster daemon is simulated as its worse outcome, a fencing.
std::optional<v1::PredictTransition> PredictionRequest(const Policy& policy, const v1::ClusterFact& fact,
                                                       const v1::ResourceDescription& resource,
                                                       const std::string& node);

// Converts an agent's answer into a prediction. If the answer contains none, the result's `error` says why.
v1::PredictedTransition ReadPrediction(const v1::ActionResult& answer);

// Returns what Pacemaker would do when `node` is taken out if the remedy that `trial` simulated were applied first.
v1::PredictedTransition PredictionAfterRemedy(const v1::RemedyTrial& trial, const std::string& node);

// Returns the id of the primitive that runs the described resource, or "" if the cluster has none.
std::string PrimitiveOfResource(const v1::ClusterFact& fact, const v1::ResourceDescription& resource);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PREDICTION_PREDICTION_H_
