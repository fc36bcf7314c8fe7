// Builds a cluster's row on the start page: that of `jettyfleet clusters`, with its release and progress.
#ifndef JETTYFLEET_COORDINATOR_PAGE_FLEET_ROW_H_
#define JETTYFLEET_COORDINATOR_PAGE_FLEET_ROW_H_

#include <map>
#include <string>
#include <vector>

#include "common/render/text.h"
#include "proto/fleet.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Maps the ids of running rollouts to their reports.
using RunningRollouts = std::map<std::string, v1::OperationReport>;

std::vector<Column> FleetColumns();

// If `rollouts` lacks the cluster's running rollout, the row names its state but does not count its nodes.
std::vector<Cell> FleetRow(const v1::ClusterStatus& cluster, const RunningRollouts& rollouts);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PAGE_FLEET_ROW_H_
