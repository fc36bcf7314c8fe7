// Says which operations the site's query alerts.stop_on applies to, and which of its series stop them.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ALERTS_ALERT_RULES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ALERTS_ALERT_RULES_H_

#include <set>
#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/model/operation_input.h"

namespace jettyfleet {

// Returns true if the description has alerts.stop_on and the operation is subject to it.
bool WatchesAlerts(const Policy& policy, const v1::ClusterDescription& description);

// Returns true while the operation works on nodes that did not serve, which an alert must neither stop nor delay.
bool IsRepairingNodes(const Operation& operation, const ClusterView& view);

// Returns the nodes that "${node}" stands for: the latest group that was changed and is in rotation again.
std::set<std::string> NodesChangedLast(const Operation& operation);

// Returns when the last node and its bake time are over, or the infinite future while nodes remain.
absl::Time EndOfLastNode(const Operation& operation);

v1::AlertBaselineTaken AlertBaselineOf(const StopOnAnswer& answer);

// Returns the reason to stop the operation if `answer` has a series that its baseline lacks, and otherwise "".
std::string NewAlertProblem(const Operation& operation, const ClusterView& view, const StopOnAnswer& answer);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ALERTS_ALERT_RULES_H_
