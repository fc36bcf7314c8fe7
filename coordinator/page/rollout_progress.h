// Shows how far a running rollout has come, at the top of its page.
#ifndef JETTYFLEET_COORDINATOR_PAGE_ROLLOUT_PROGRESS_H_
#define JETTYFLEET_COORDINATOR_PAGE_ROLLOUT_PROGRESS_H_

#include <string>

#include "absl/time/time.h"
#include "proto/fleet.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Returns true for a rollout that has not ended, unless it only takes a node out for an operator.
bool HasProgressToShow(const v1::OperationReport& report);

// Returns HTML with the current step, the time left, real clients' errors, and a box for each node. The nodes' releases
// are those of `cluster`.
std::string RolloutProgressHtml(const v1::OperationReport& rollout, const v1::ClusterStatus& cluster, absl::Time now);

// Returns a text such as "1 of 3 nodes done, about 40 s left", or "" before the nodes are planned.
std::string RolloutProgressText(const v1::OperationReport& rollout, absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PAGE_ROLLOUT_PROGRESS_H_
