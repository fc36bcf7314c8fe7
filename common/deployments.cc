#include "common/deployments.h"

#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/hints.h"
#include "common/operation_name.h"

namespace jettyfleet {
namespace {

std::string FirstPartOf(const v1::OperationReport& report) {
  return report.spec().rollout().has_continues() ? report.spec().rollout().continues().first_id() : report.id();
}

bool IsDeploymentOrRollback(const v1::DrillSpec& spec) {
  return spec.has_rollout() && !spec.rollout().restart_only() && !spec.rollout().has_task() &&
         !spec.rollout().catches_up() && spec.who() != kAutomaticRepairAuthor;
}

bool MayHaveReplacedARelease(const v1::OperationReport& report) {
  if (!report.has_ended_at() || report.spec().rollout().has_continues()) return true;
  return report.state() != v1::OPERATION_STATE_REFUSED &&
         absl::c_any_of(report.nodes(), [](const v1::NodeReport& node) {
           const auto had_another = [](const v1::PartRelease& part) { return !part.before_sha256().empty(); };
           return !node.release().before_sha256().empty() || absl::c_any_of(node.release().also(), had_another);
         });
}

}  // namespace

bool IsUnfinished(const v1::ReleaseStatus& release) {
  // A rollout that waits between two nodes is still running, as somebody has planned.
  const bool has_paused_after_failure =
      release.state() == v1::ReleaseStatus::STATE_PAUSED && release.deployment().state() != v1::OPERATION_STATE_RUNNING;
  return has_paused_after_failure || release.state() == v1::ReleaseStatus::STATE_UNFINISHED;
}

absl::StatusOr<std::string> ChooseDeploymentToRollBack(const v1::ListOperationsResponse& rollouts) {
  // The map leads from the id of an undone rollout to its rollback. A rollout that was resumed is entered under the id
  // that the rollback names, and under the id that it first had.
  std::map<std::string, std::string> rollbacks;
  bool is_newest = true;
  std::string already_undone;
  for (auto report = rollouts.operations().rbegin(); report != rollouts.operations().rend(); ++report) {
    if (!IsDeploymentOrRollback(report->spec())) continue;
    if (const std::string& undone = report->spec().rollout().rolls_back(); !undone.empty()) {
      if (report->state() == v1::OPERATION_STATE_PASSED) rollbacks.try_emplace(undone, report->id());
      continue;
    }
    if (const auto own = rollbacks.find(report->id()); own != rollbacks.end())
      rollbacks.try_emplace(FirstPartOf(*report), own->second);
    const auto rollback = rollbacks.find(FirstPartOf(*report));
    if (rollback != rollbacks.end()) {
      if (std::exchange(is_newest, false) && report->state() != v1::OPERATION_STATE_PASSED) {
        already_undone = absl::StrCat("there is nothing to do: ", report->id(), " did not pass, and ", rollback->second,
                                      " has already rolled it back");
      }
      continue;
    }
    if (!MayHaveReplacedARelease(*report)) continue;
    if (already_undone.empty()) return report->id();
    return absl::FailedPreconditionError(absl::StrCat(already_undone, "; to undo the deployment before it too, run '",
                                                      RollbackByIdCommand(report->id()), "'"));
  }
  return absl::FailedPreconditionError(
      already_undone.empty() ? "there is nothing to roll back to: no deployment that replaced a release is in effect"
                             : already_undone);
}

}  // namespace jettyfleet
