// Estimates how much longer a running rollout takes.
#ifndef JETTYFLEET_COORDINATOR_PAGE_TIME_LEFT_H_
#define JETTYFLEET_COORDINATOR_PAGE_TIME_LEFT_H_

#include <optional>
#include <string>

#include "absl/time/time.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Assumes that the remaining nodes take as long as the finished ones did, with their bake times and without pauses.
// Returns nullopt before the second node has begun, while the rollout is paused or stopping, and when it is overdue.
std::optional<absl::Duration> EstimateTimeLeft(const v1::OperationReport& rollout, absl::Time now);

// Returns a rounded text such as "about 40 s" or "about 3 min".
std::string ApproximateTimeText(absl::Duration time);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PAGE_TIME_LEFT_H_
