// Virtual IPs, where clients connect, and the coordinator itself, where Pacemaker runs it: what a visit makes leave its
// node goes first, by itself, while everything else still runs, and may come back last. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_VISIT_ADDRESS_MOVE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_VISIT_ADDRESS_MOVE_H_

#include <string>
#include <vector>

#include "coordinator/fleet/view.h"
#include "coordinator/rolling/operation.h"
#include "coordinator/rolling/turn.h"
#include "proto/audit.pb.h"
#include "proto/rollout.pb.h"

namespace jettyfleet {

struct LeavingAddress {
  // With what clients have under way through HAProxy on that node.
  v1::AddressMove move;
  std::string to;  // empty: nowhere
};

// Those on the node now that Pacemaker is expected to stop there.
std::vector<LeavingAddress> LeavingAddresses(const ClusterView& view, const v1::PredictedTransition& predicted);

// DRAIN: true once the node has none of them any more, and the cluster rests.
bool MoveAddresses(const NodeVisit& visit, Turn* turn);

// CLUSTER_IDLE: true once the cluster was seen at rest after they were let come back.
bool RestsWithAddresses(const NodeVisit& visit, const Turn& turn);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_VISIT_ADDRESS_MOVE_H_
