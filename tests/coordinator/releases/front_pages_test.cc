// Tests that a release that has failed is tested with its earlier front pages, even if no trial has found them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/rollout/suspect_release.h"
#include "coordinator/rolling/smoke/smoke_progress.h"
#include "tests/coordinator/releases/planned_rollback.h"
#include "tests/coordinator/rolling/ended_rollout.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class FrontPagesOfFailedReleaseTest : public testing::Test {
 protected:
  FrontPagesOfFailedReleaseTest() {
    view_.description.mutable_resources(0)->mutable_health()->set_path("/shop/health");
    v1::Deployment& failed = view_.deployments.emplace_back();
    failed.set_operation_id("d-0");
    failed.set_resource(rollout_.spec.resource());
    failed.add_parts()->set_sha256(kRolledOut);
    failed.set_has_failed(true);
    failed.add_front_pages("/");
    failed.add_front_pages("/shop/");
    rollout_.spec.mutable_rollout()->set_smoke_test(v1::SMOKE_TEST_MODE_ON);
  }

  // Returns the pages that `node` has to pass in an operation that has had no trial.
  std::vector<std::string> PagesFor(const v1::DrillSpec& spec, const std::string& node) const {
    Operation operation;
    operation.spec = spec;
    MarkSuspectNodes(view_, PolicyOf(spec), &operation.spec);
    operation.policy = PolicyOf(operation.spec);
    return WorkingFrontPages(operation, node, spec.resource());
  }

  ClusterView view_ = HealthyView();
  Operation rollout_ = OperationFrom(FailedRollout(), Noon());
};

TEST_F(FrontPagesOfFailedReleaseTest, CountInTheNextDeploymentWithOrWithoutATrial) {
  EXPECT_THAT(PagesFor(rollout_.spec, "node-01"), ElementsAre("/", "/shop/"));
  rollout_.spec.mutable_rollout()->set_smoke_test(v1::SMOKE_TEST_MODE_NO_TRIAL);
  EXPECT_THAT(PagesFor(rollout_.spec, "node-01"), ElementsAre("/", "/shop/"));
}

TEST_F(FrontPagesOfFailedReleaseTest, DoNotCountForAnotherReleaseEvenIfTheRequestNamesThem) {
  rollout_.spec.mutable_rollout()->set_sha256(kBefore2);
  rollout_.spec.mutable_rollout()->add_front_pages("/");
  EXPECT_THAT(PagesFor(rollout_.spec, "node-01"), IsEmpty());
}

TEST_F(FrontPagesOfFailedReleaseTest, AreDroppedWhenTheDescriptionNoLongerLeadsToThem) {
  view_.description.mutable_resources(0)->mutable_health()->set_path("/store/health");
  EXPECT_THAT(PagesFor(rollout_.spec, "node-01"), ElementsAre("/"));
  view_.description.mutable_resources(0)->mutable_smoke_test()->add_requests()->set_path("/cart");
  EXPECT_THAT(PagesFor(rollout_.spec, "node-01"), IsEmpty());
}

TEST_F(FrontPagesOfFailedReleaseTest, CountInARestartOnlyOnTheNodeInQuarantine) {
  v1::QuarantinedNode& quarantine = view_.quarantined.emplace_back();
  quarantine.set_node("node-02");
  quarantine.set_operation_id("d-0");
  quarantine.set_has_new_release(true);
  v1::DrillSpec restart = rollout_.spec;
  restart.mutable_rollout()->Clear();
  restart.mutable_rollout()->set_restart_only(true);
  EXPECT_THAT(PagesFor(restart, "node-02"), ElementsAre("/", "/shop/"));
  EXPECT_THAT(PagesFor(restart, "node-01"), IsEmpty());
}

TEST_F(FrontPagesOfFailedReleaseTest, CountInARollbackOnlyOnTheNodeThatGetsItBack) {
  v1::DrillSpec rollback = *RollbackOf(rollout_);
  rollback.mutable_rollout()->mutable_back_to(0)->set_sha256(kRolledOut);
  EXPECT_THAT(PagesFor(rollback, rollback.rollout().back_to(0).node()), ElementsAre("/", "/shop/"));
  EXPECT_THAT(PagesFor(rollback, rollback.rollout().back_to(1).node()), IsEmpty());
}

}  // namespace
}  // namespace jettyfleet
