// Tests the decisions of the step `clear_release_failures`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/catch_up.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

v1::Deployment* AddDeploymentOf(const std::string& sha256, ClusterView* view) {
  v1::Deployment& deployment = view->deployments.emplace_back();
  deployment.add_parts()->set_sha256(sha256);
  return &deployment;
}

// In each case, node-03 has a failed action, and the catch-up has just replaced kMissed there.
DecideCase CaseAfter(const char* name, void (*add_deployments)(ClusterView*), const char* expected) {
  const auto change_view = [add_deployments](ClusterView* view) {
    HeldBack(view);
    Fail(view, "node-03");
    add_deployments(view);
  };
  return {name, SwitchedWhileHeldBack(), change_view, kCatchingUp, expected};
}

std::vector<DecideCase> CasesInACatchUp() {
  const char* const clears = "act d-1/node-03/cleanup-web/7.1 on node-02\n";
  const char* const only_marks = "act d-1/node-03/release/7.1 on node-02\n";
  const auto failed = [](ClusterView* view) { AddDeploymentOf(kMissed, view)->set_has_failed(true); };
  const auto rolled_back = [](ClusterView* view) { AddDeploymentOf(kMissed, view)->mutable_rollback(); };
  const auto another_failed = [](ClusterView* view) { AddDeploymentOf(kSitesOwn, view)->set_has_failed(true); };
  const auto passed_later = [](ClusterView* view) {
    AddDeploymentOf(kMissed, view)->set_has_failed(true);
    AddDeploymentOf(kMissed, view)->set_state(v1::OPERATION_STATE_PASSED);
  };
  return {
      CaseAfter("clears_after_a_failed_release", failed, clears),
      CaseAfter("clears_after_a_release_that_was_rolled_back", rolled_back, clears),
      CaseAfter("keeps_failures_if_another_release_failed", another_failed, only_marks),
      CaseAfter("keeps_failures_if_the_release_passed_later", passed_later, only_marks),
  };
}

INSTANTIATE_TEST_SUITE_P(ClearReleaseFailuresInACatchUp, Decides, testing::ValuesIn(CasesInACatchUp()), CaseName);

}  // namespace
}  // namespace jettyfleet
