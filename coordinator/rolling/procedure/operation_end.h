// Builds the last journal record of an operation: its outcome, why it stopped early, and the totals of its traffic.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_OPERATION_END_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_OPERATION_END_H_

#include <string>

#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

// Returns the record that ends the operation. `lock_remark` says why the cluster's lock could not be released, and is
// empty if it was.
v1::OperationEnded BuildOperationEnd(const Operation& operation, const ClusterView& view, const TrafficView& traffic,
                                     const std::string& lock_remark);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_OPERATION_END_H_
