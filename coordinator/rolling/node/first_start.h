// Follows the first start of a new release on a node, which may take minutes because it migrates a database.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_FIRST_START_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_FIRST_START_H_

#include <string>

#include "absl/time/time.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Returns true if the new release runs and has not answered its health check yet, so that `start_deadline` applies.
bool IsStillStarting(const NodeRun& run, const StepContext& context);

// Returns the time until which a node with a long first start has to recover, or InfinitePast for any other node.
absl::Time FirstStartDeadline(const NodeRun& run, const StepContext& context);

// Returns the latest `lines` log lines of a unit that is still starting, as a clause that begins with "; ", or "".
std::string DescribeStartingLog(const NodeRun& run, int lines, const StepContext& context);

// Fails if the new release has exited, has reported an unexpected version, or is still starting at its deadline. It
// also renews the leases that keep clients away meanwhile.
StepResult FollowFirstStart(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_FIRST_START_H_
