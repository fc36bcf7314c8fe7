// Finds leases (evictions and drains that expire by themselves) that ended while the coordinator was down or cut off.
// That does not fail the operation, because nobody could have renewed them.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_ABSENCE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_ABSENCE_H_

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Returns true if the agent that held the lease has ended it after losing the coordinator.
bool EndedInSilence(const Operation& operation, const Lease& lease, const ClusterView& view);

// Returns true if an eviction or drain ended while the coordinator was down or cut off, or had too little time left for
// another step when it came back.
bool RanOutUnwatched(const Operation& operation, const Lease& lease, const ClusterView& view);

// Returns true if any lease that keeps the node out has run out while the coordinator was away.
bool HasLostHold(const Operation& operation, const NodeVisit& visit, const ClusterView& view);

// Returns true if the node is being taken out or is out (DRAIN to LEAVE), and one of its leases has run out while the
// coordinator was away. It is false once a maintenance task has begun.
bool IsHoldOver(const Operation& operation, const NodeVisit& visit, const ClusterView& view);

// Returns when the coordinator was back in contact with every agent that had ended one of the node's leases in its
// absence. Without such agents, it returns when the operation was last resumed.
absl::Time HeardAgainAt(const Operation& operation, const NodeVisit& visit, const ClusterView& view);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_ABSENCE_H_
