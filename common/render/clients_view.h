// Says how a cluster's clients are doing, for `status` and the web page.
#ifndef JETTYFLEET_COMMON_RENDER_CLIENTS_VIEW_H_
#define JETTYFLEET_COMMON_RENDER_CLIENTS_VIEW_H_

#include <string>
#include <vector>

#include "common/render/fleet_views.h"
#include "common/render/text.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Returns a line for each application whose load balancers have reported counts.
std::vector<LabelledLine> ClientLines(const v1::ClusterStatus& cluster);

// Returns what has to be said next to "healthy", such as ", but 12% of requests fail", or an empty cell.
Cell ClientCaveat(const v1::ClusterStatus& cluster);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RENDER_CLIENTS_VIEW_H_
