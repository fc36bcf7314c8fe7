// Finds out from the nodes' agents whom requests have reached, behind load balancers that count nothing. It is pure.
#ifndef JETTYFLEET_COORDINATOR_VERIFY_ARRIVAL_COUNTS_H_
#define JETTYFLEET_COORDINATOR_VERIFY_ARRIVAL_COUNTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/probe/reach_check.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Returns true if only the agents could tell which nodes the test requests reach. They have to be asked for their
// arrivals before the first request, because they only watch while they are asked.
bool CountsOnNodes(const ClusterView& view);

// Returns at least how many requests each node has got through a load balancer since `began`. The result is empty
// unless the answer needs it, and all nodes have reported since `ended`.
std::map<std::string, uint32_t> CountArrivals(const ClusterView& view, const ReachQuestion& question,
                                              const ReachAnswer& answer, absl::Time began, absl::Time ended);

// Takes a result of CountArrivals that is not empty.
v1::VerifyFinding JudgeArrivals(const ReachAnswer& answer, const std::map<std::string, uint32_t>& arrivals);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_VERIFY_ARRIVAL_COUNTS_H_
