// In which order nodes are visited, how many of them are out of service at once, and what of that is known beforehand.
// Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_VISIT_ORDER_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_VISIT_ORDER_H_

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/policy.h"
#include "proto/observation.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// By name; the coordinator's own node after the others, and the DC after all: each later move of the DC or loss of the
// coordinator's node would disturb the visits that follow it.
std::vector<std::string> VisitingOrder(const std::set<std::string>& nodes, const std::string& dc,
                                       const std::string& coordinator_node);

struct AtOnce {
  std::size_t nodes = 1;
  // Why it is less than the rollout asks for; empty: it is not.
  std::string limited_by;
};

// What max_unavailable asks for, as far as the cluster bears it by `fact`, where `holders` have an instance that is
// started: min_serving others go on, and quorum would survive the loss of all who are out. At least 1: whether even
// that is too much is the gate's question. Drills have 1.
AtOnce MostAtOnce(const v1::DrillSpec& spec, const v1::ClusterFact& fact, const std::set<std::string>& holders);

// Who is visited next of `left`, which is not empty, after `begun` visits: `most` at a time, canaries one after the
// other. A rollback keeps the order of its nodes, so that all whom the last visits of its rollout have left without
// service come back together: nobody can be waited for who needs a visit himself.
std::vector<std::string> NextTogether(const v1::DrillSpec& spec, const Policy& policy,
                                      const std::set<std::string>& left, std::size_t begun, std::size_t most,
                                      const std::string& dc, const std::string& coordinator_node);

// The order in which a rollout would visit nodes, as far as it is known beforehand. Pure.

// `spec` is filled in and checked. FailedPrecondition, in one line: nobody knows who holds instances, or the rollout
// would be stopped when it is planned. From what was seen last; the rollout looks anew.
absl::StatusOr<std::vector<v1::PlannedVisit>> PlanVisits(const v1::DrillSpec& spec, const Policy& policy,
                                                         const ClusterView& view);

// Nodes of the cluster that hold no instance now: during the rollout none may come to run there, and afterwards not
// before they were brought up to date. None where nothing is put in place.
std::vector<std::string> NodesHeldBack(const v1::DrillSpec& spec, const Policy& policy, const ClusterView& view);

// Why fewer nodes would be out at once now than the rollout allows; empty: they are not.
std::string FewerAtOnce(const v1::DrillSpec& spec, const ClusterView& view);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_VISIT_ORDER_H_
