// What those want to know of an operation that do not drive it.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REPORT_OPERATION_NEWS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REPORT_OPERATION_NEWS_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// A drill or rollout that has begun, was taken up again, or has ended.
struct OperationNews {
  std::string id;
  v1::DrillSpec spec;
  bool ended = false;
  bool resumed = false;
  v1::OperationState state = v1::OPERATION_STATE_RUNNING;
  std::string reason;              // why it did not pass
  std::vector<std::string> nodes;  // whose visit is over, and nothing was wrong with it
  // Of a task: the nodes that it had, by whether they served when their visit was over.
  std::vector<std::string> serving;
  std::vector<std::string> silent;
  absl::Time at;  // of its beginning, or of its end
};

OperationNews NewsOf(const Operation& operation);
// The same, as it was reported when it was over.
OperationNews NewsOf(const v1::OperationReport& report);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REPORT_OPERATION_NEWS_H_
