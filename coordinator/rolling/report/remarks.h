// Collects the remarks of an operation's report, which give caveats and advice beside its figures.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REPORT_REMARKS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REPORT_REMARKS_H_

#include <vector>

#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/codes.pb.h"

namespace jettyfleet {

// Returns the remarks on an operation that is about to end with `outcome`. `traffic` has the totals of its test
// traffic.
std::vector<v1::Remark> Remarks(const Operation& operation, v1::OperationState outcome, const ClusterView& view,
                                const v1::TrafficSummary& traffic);

v1::Remark UnwatchedAlertsRemark(const v1::AlertsUnwatched& unwatched);

// Returns true if the description says that the operation's application has no sessions.
bool KeepsNoSessions(const Operation& operation, const ClusterView& view);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REPORT_REMARKS_H_
