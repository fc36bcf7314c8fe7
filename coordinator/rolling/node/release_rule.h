// Writes the release rule and its node attributes to the CIB. Each node's attribute names its release, and the rule is
// a location constraint that lets Jetty run only on allowed releases. rollout/releases.h decides what to write.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_RELEASE_RULE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_RELEASE_RULE_H_

#include <string>

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// Writes `marks`, the release rule and the nodes' attributes, to the CIB, and returns Done once the CIB shows them. A
// retry under the same `purpose` resends the content of the first attempt. `node` is empty for a cluster-wide change.
StepResult EnsureReleaseRuleUpdated(const std::string& purpose, const std::string& node, v1::MarkReleases marks,
                                    StepContext* context);

// Prefixes the reason of a failed `result` with "`what` cannot be written to the CIB". Other results are returned
// unchanged.
StepResult AddContextToCibWriteFailure(const std::string& what, StepResult result);

std::string DescribeMissingReleaseRule(const std::string& mark);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_RELEASE_RULE_H_
