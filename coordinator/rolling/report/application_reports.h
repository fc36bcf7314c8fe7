// Reports how an operation affected the applications and resources that it was not aimed at, and their clients.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REPORT_APPLICATION_REPORTS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REPORT_APPLICATION_REPORTS_H_

#include <string>
#include <vector>

#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Returns a report for each application or resource, other than the operation's target, that had to leave the node or
// whose traffic was measured while the node was out.
std::vector<v1::ApplicationReport> BuildNodeReportsOfOtherApplications(const Operation& operation, const NodeVisit& run,
                                                                       const ClusterView& view,
                                                                       const TrafficView& traffic);

// Returns the traffic totals of the entire operation for each application other than the operation's target.
std::vector<v1::ApplicationReport> BuildTrafficReportsOfOtherApplications(const Operation& operation,
                                                                          const ClusterView& view,
                                                                          const TrafficView& traffic);

// Returns a remark for the report if the traffic probe's URL for the target application was guessed from its health
// check instead of being configured. Returns "" otherwise.
std::string RemarkOnGuessedProbeUrl(const Operation& operation, const ClusterView& view, const TrafficView& traffic);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REPORT_APPLICATION_REPORTS_H_
