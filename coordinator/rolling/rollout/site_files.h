// Tells the nodes what the site keeps in its trees, and reports what they leave behind. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_SITE_FILES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_SITE_FILES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/action.pb.h"
#include "proto/description.pb.h"

namespace jettyfleet {

bool HasTree(const v1::RolloutSpec& rollout);

v1::TreeRules TreeRulesFor(const v1::ClusterDescription& description, const v1::DrillSpec& spec, const Policy& policy,
                           const std::string& node);

// Returns the purpose of the action that stages a part on `node` for the second time. `part` is its index in PartsOf.
std::string RestagingPurpose(const Operation& operation, const std::string& node, std::size_t part);

// Returns when the node last answered such an action, or InfinitePast.
absl::Time TreesRestagedAt(const Operation& operation, const std::string& node);

// Returns what the nodes have remarked while they staged and switched. What several have said is listed once.
std::vector<std::string> NodeFileRemarks(const Operation& operation);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_SITE_FILES_H_
