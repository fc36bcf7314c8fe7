// Tells from the reports of the other nodes whether a node has left the cluster or is back in it.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_FAULT_NODE_LOSS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_FAULT_NODE_LOSS_H_

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Returns true if another node is the DC and has reported after `since` that the node is offline and clean, so that it
// has been fenced or has left in good order.
bool NodeIsGone(const NodeVisit& visit, const ClusterView& view, absl::Time since);

// Returns true if the DC has reported after `since` that the node is a full cluster member again.
bool NodeIsBack(const NodeVisit& visit, const ClusterView& view, absl::Time since);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_FAULT_NODE_LOSS_H_
