// Tells an operator what a node that leaves or returns is still waiting for, as far as that was observed.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_RETURN_WAIT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_RETURN_WAIT_H_

#include <string>

#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Describes what a returning node waits for in its current state, such as "HTTP as described (it answered 503)".
std::string WaitsFor(const Operation& operation, const ClusterView& view, const NodeVisit& visit);

// Names the resources that have not left a node that is to become empty. Returns "" if all have left.
std::string StillThere(const Operation& operation, const ClusterView& view, const NodeVisit& visit);

// Describes what a node that is being taken out was still waiting for when its deadline passed.
std::string WhyNotLeft(const Operation& operation, const ClusterView& view, const NodeVisit& visit);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_RETURN_WAIT_H_
