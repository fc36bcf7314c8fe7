// Estimates how long a planned operation will take, from earlier ones on the same cluster.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_DURATION_ESTIMATE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_DURATION_ESTIMATE_H_

#include <vector>

#include "coordinator/rolling/model/operation.h"
#include "proto/operation.pb.h"
#include "proto/rollout.pb.h"

namespace jettyfleet {

using PlannedVisits = google::protobuf::RepeatedPtrField<v1::PlannedVisit>;

// Returns true if the operation passed, took a healthy node out, and was not interrupted by a coordinator's restart.
bool IsTypicalRun(const Operation& operation);

// Every one of `earlier` has to be a typical run.
v1::DurationEstimate EstimateDuration(const v1::DrillSpec& spec, const PlannedVisits& visits,
                                      const std::vector<Operation>& earlier);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_DURATION_ESTIMATE_H_
