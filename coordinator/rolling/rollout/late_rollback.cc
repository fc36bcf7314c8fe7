#include "coordinator/rolling/rollout/late_rollback.h"

#include <string>

#include "absl/algorithm/container.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/release_content.h"

namespace jettyfleet {

bool MayRollbackPassLate(const Operation& operation) {
  return operation.policy.tolerates_timeouts && operation.is_stopped() &&
         operation.stop->cause() == v1::StopRequested::CAUSE_DEADLINE &&
         ConsequenceOf(operation).blame() == v1::BLAME_ENVIRONMENT &&
         absl::c_all_of(operation.nodes, [&](const std::string& node) { return IsInPlace(operation, node); });
}

bool HasRollbackPassedLate(const Operation& operation) {
  const auto has_clients_again = [&](const std::string& node) {
    return absl::c_any_of(operation.visits, [&](const NodeRun& run) {
      return run.node == node && run.HasReached(v1::NODE_STEP_HTTP_READY) && run.HasReached(v1::NODE_STEP_LB_READY);
    });
  };
  return MayRollbackPassLate(operation) && absl::c_all_of(operation.nodes, has_clients_again);
}

}  // namespace jettyfleet
