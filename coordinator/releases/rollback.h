// Plans every kind of rollback, and alone enforces --cannot-go-back. PlanRelease is the way in.
#ifndef JETTYFLEET_COORDINATOR_RELEASES_ROLLBACK_H_
#define JETTYFLEET_COORDINATOR_RELEASES_ROLLBACK_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/releases/plan.h"

namespace jettyfleet {

absl::StatusOr<ReleasePlan> PlanRollback(const v1::RollbackRolloutRequest& request, const ReleaseFacts& facts);

// The plan is to do nothing unless the deployment has failed, and a rollback follows from its stop.
absl::StatusOr<ReleasePlan> PlanAutomaticRollback(const std::string& operation_id, const ReleaseFacts& facts);

// The refusal to roll back `release`, such as "shop 1.4", which is marked with --cannot-go-back.
absl::Status CannotGoBackError(const std::string& release);

// Refuses a rollout that another one has continued. The message says how to give that one the same command.
enum class PartCommand { kContinue, kRollback };
absl::Status CheckIsLatestPart(const Operation& rollout, PartCommand command, const ReleaseFacts& facts);

// A rollback inherits the `min_serving` of its deployment. If too few nodes are left for that, this lowers it as far as
// necessary, but not below the value in the current description.
void LowerUnreachableMinServing(const ClusterView& view, v1::DrillSpec* back);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_RELEASES_ROLLBACK_H_
