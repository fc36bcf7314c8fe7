// What operators are told about an operation, built from its records and, while it runs, from its traffic. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REPORT_REPORT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REPORT_REPORT_H_

#include <string>
#include <vector>

#include "common/proto_time.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

v1::OperationReport Report(const Operation& operation, const ClusterView& view, const TrafficView& traffic);

// One visit, as far as it has come. `ended_at` and `problem` are the caller's to say.
v1::NodeReport BuildNodeReport(const Operation& operation, const NodeVisit& visit, const ClusterView& view,
                               const TrafficView& traffic);

// How an operation that is over came out.
v1::OperationState Outcome(const Operation& operation);

// Sets a field of the report to the time from `from` to `to`; leaves it unset while either has not been seen.
template <typename AnyReport>
void SetSpan(absl::Time from, absl::Time to, google::protobuf::Duration* (AnyReport::*field)(), AnyReport* report) {
  if (from == absl::InfinitePast() || to < from) return;
  *(report->*field)() = ToProto(to - from);
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REPORT_REPORT_H_
