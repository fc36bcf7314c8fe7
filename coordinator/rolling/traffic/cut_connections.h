// Counts the connections that outlast a node's drain, such as WebSockets, and holds them against their budget.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_TRAFFIC_CUT_CONNECTIONS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_TRAFFIC_CUT_CONNECTIONS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Returns why the node must not be stopped with `open` connections, or nullopt if the budget allows it. The budget is
// for the entire operation. It does not hold up a rollback or a repair.
std::optional<std::string> TooManyConnectionsToCut(const Operation& operation, const NodeVisit& run, uint64_t open);

// Returns 0 as long as nothing has been done that ends the node's open connections.
uint32_t CutConnections(const Operation& operation, const NodeVisit& run);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_TRAFFIC_CUT_CONNECTIONS_H_
