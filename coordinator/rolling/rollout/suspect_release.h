// Makes sure that a release that has failed is never exempt from tests.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_SUSPECT_RELEASE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_SUSPECT_RELEASE_H_

#include <string>

#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/policy.h"

namespace jettyfleet {

// Returns true if the latest deployment of that digest has failed.
bool HasFailedBefore(const ClusterView& view, const std::string& sha256);
bool HasFailedOrBeenRolledBack(const ClusterView& view, const std::string& sha256);

// Fills in the rollout's `suspect_nodes` and `front_pages` before it begins. A deployment with --smoke-test off has no
// suspect nodes, because only somebody who may deploy can ask for that.
void MarkSuspectNodes(const ClusterView& view, const Policy& policy, v1::DrillSpec* spec);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_SUSPECT_RELEASE_H_
