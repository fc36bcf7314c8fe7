// Sums up what the load balancers currently count for an application, for `status`.
#ifndef JETTYFLEET_COORDINATOR_FLEET_CLIENT_COUNTS_H_
#define JETTYFLEET_COORDINATOR_FLEET_CLIENT_COUNTS_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Sets the counts of `application` that all of its load balancers have reported in the last few seconds.
void AddClientCounts(const ClusterView& view, absl::Time now, v1::ApplicationStatus* application);

// Returns the connected hosts that can count clients and should be asked again. Agents send counts only on request.
std::vector<std::string> HostsWithOutdatedCounts(const ClusterView& view, absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_CLIENT_COUNTS_H_
