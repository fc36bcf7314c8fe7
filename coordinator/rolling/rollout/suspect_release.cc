#include "coordinator/rolling/rollout/suspect_release.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "coordinator/clearance/smoke_plan.h"
#include "coordinator/rolling/model/release_content.h"

namespace jettyfleet {
namespace {

// Returns the latest deployment of that digest that has passed or failed, or null.
const v1::Deployment* FindVerdictOn(const ClusterView& view, const std::string& sha256, bool counts_rollback = false) {
  for (auto deployment = view.deployments.rbegin(); deployment != view.deployments.rend(); ++deployment) {
    if (FindBy(deployment->parts(), &v1::RolloutPart::sha256, sha256) == nullptr) continue;
    if (deployment->has_failed() || deployment->state() == v1::OPERATION_STATE_PASSED ||
        (counts_rollback && deployment->has_rollback())) {
      return &*deployment;
    }
  }
  return nullptr;
}

// Makes the rollout test the front pages that this release was tested with when it failed, because an outage can hide
// them from the trial. A page is dropped if the description no longer leads to it.
void AddFrontPagesOf(const std::string& sha256, const ClusterView& view, v1::DrillSpec* spec) {
  const v1::Deployment* const earlier = FindVerdictOn(view, sha256);
  if (earlier == nullptr || !earlier->has_failed() || earlier->resource() != spec->resource()) return;
  const std::optional<SmokeTestPlan> trial = PlanSmokeTrial(view.description, spec->resource());
  if (!trial.has_value()) return;
  for (const std::string& page : earlier->front_pages()) {
    const bool is_added = absl::c_linear_search(spec->rollout().front_pages(), page);
    if (!is_added && absl::c_linear_search(trial->test.front_pages(), page)) {
      spec->mutable_rollout()->add_front_pages(page);
    }
  }
}

// A deployment tests every node anyway. This only keeps a failed trial from exempting a node.
void MarkNodesOfDeployment(const ClusterView& view, v1::DrillSpec* spec) {
  for (const v1::RolloutPart& part : PartsOf(spec->rollout())) AddFrontPagesOf(part.sha256(), view, spec);
  if (spec->rollout().smoke_test() != v1::SMOKE_TEST_MODE_ON) return;
  bool repeats_failed_release = false;
  for (const v1::RolloutPart& part : PartsOf(spec->rollout())) {
    const v1::Deployment* const earlier = FindVerdictOn(view, part.sha256());
    if (earlier == nullptr || !earlier->has_failed()) continue;
    repeats_failed_release = true;
    if (earlier->has_failed_smoke_test()) spec->mutable_rollout()->set_smoke_test(v1::SMOKE_TEST_MODE_NO_TRIAL);
  }
  for (const auto& [node, host] : view.nodes) {
    const bool is_held = FindBy(view.quarantined, &v1::QuarantinedNode::node, node) != nullptr;
    if (repeats_failed_release || is_held) spec->mutable_rollout()->add_suspect_nodes(node);
  }
}

}  // namespace

bool HasFailedBefore(const ClusterView& view, const std::string& sha256) {
  const v1::Deployment* const deployment = FindVerdictOn(view, sha256);
  return deployment != nullptr && deployment->has_failed();
}

bool HasFailedOrBeenRolledBack(const ClusterView& view, const std::string& sha256) {
  const v1::Deployment* const deployment = FindVerdictOn(view, sha256, /*counts_rollback=*/true);
  return deployment != nullptr && (deployment->has_failed() || deployment->has_rollback());
}

void MarkSuspectNodes(const ClusterView& view, const Policy& policy, v1::DrillSpec* spec) {
  if (!spec->has_rollout()) return;
  v1::RolloutSpec* const rollout = spec->mutable_rollout();
  rollout->clear_suspect_nodes();
  rollout->clear_front_pages();
  if (!policy.changes_release()) {
    for (const v1::QuarantinedNode& quarantine : view.quarantined) {
      if (!quarantine.has_new_release()) continue;
      rollout->add_suspect_nodes(quarantine.node());
      const v1::Deployment* const origin =
          FindBy(view.deployments, &v1::Deployment::operation_id, quarantine.operation_id());
      if (origin == nullptr) continue;
      for (const v1::RolloutPart& part : origin->parts()) AddFrontPagesOf(part.sha256(), view, spec);
    }
    return;
  }
  if (policy.release == Policy::Release::kNew) return MarkNodesOfDeployment(view, spec);
  // A part that the undone rollout has left unchanged is not restored, although it belongs to a failed release.
  const v1::Deployment* const undone = FindBy(view.deployments, &v1::Deployment::operation_id, rollout->rolls_back());
  for (const std::string& node : spec->nodes()) {
    bool restores_failed_part = false;
    for (const v1::RolloutPart& part : PartsOf(*rollout)) {
      const std::string sha256 = ContentFor(*spec, node, part.target());
      const bool stays = undone != nullptr && FindBy(undone->parts(), &v1::RolloutPart::sha256, sha256) != nullptr;
      if (stays || !HasFailedBefore(view, sha256)) continue;
      restores_failed_part = true;
      AddFrontPagesOf(sha256, view, spec);
    }
    if (restores_failed_part) rollout->add_suspect_nodes(node);
  }
}

}  // namespace jettyfleet
