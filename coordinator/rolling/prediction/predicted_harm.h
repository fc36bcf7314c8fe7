// Decides from Pacemaker's prediction whether taking a node out, or returning it, would harm anything else.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PREDICTION_PREDICTED_HARM_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PREDICTION_PREDICTED_HARM_H_

#include <optional>
#include <string>

#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/policy.h"
#include "proto/audit.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Returns one line that says what harm taking the node out would do and how to avoid it, or "" if there is none. Harm
// is a stop on another node, an unplanned fencing, fewer instances afterwards, or a failed prediction. A rollback
// always gets "", because the rollout that it undoes has passed this check.
//
// `view` shows the cluster before the node leaves. `has_begun` says that other nodes have been changed already, in
// which case a resource without clients may move.
std::string PredictedHarm(const v1::DrillSpec& spec, const Policy& policy, const ClusterView& view,
                          const v1::PredictedTransition& predicted, bool has_begun);

// Returns the next remedy to simulate on a copy of the CIB, or nullopt if none is left to try. PredictedHarm recommends
// a pcs command only after such a trial has shown that it stops nothing and prevents the harm.
std::optional<v1::Remedy> NextRemedyToTry(const v1::DrillSpec& spec, const Policy& policy, const ClusterView& view,
                                          const v1::PredictedTransition& predicted, bool has_begun);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PREDICTION_PREDICTED_HARM_H_
