// Tests which operations may make a node leave a cluster with two versions of Pacemaker.
#include "coordinator/rolling/gate/mixed_versions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "agent/pacemaker/tool_facts.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/testing/files/fixture.h"

namespace jettyfleet {
namespace {

using ::testing::HasSubstr;

class MixedVersionsTest : public testing::Test {
 protected:
  std::string Refusal(const std::string& node) const { return WhyNodeCouldNotRejoin(operation_, cluster_, node); }
  void RunTask() {
    operation_.spec.set_scenario(v1::SCENARIO_ROLLOUT);
    operation_.spec.mutable_rollout()->mutable_task()->set_name("os-update");
    operation_.policy = PolicyOf(operation_.spec);
  }

  Operation operation_;
  v1::ClusterFact cluster_ = *ParseCrmMon(ClusterFixture("trixie/crm_mon-mixed-last-older-node.xml"));
};

TEST_F(MixedVersionsTest, OnlyTheLastOlderNodeMustNotLeave) {
  operation_.spec.set_scenario(v1::SCENARIO_STANDBY);
  operation_.policy = PolicyOf(operation_.spec);
  EXPECT_EQ(Refusal("node-01"), "");
  operation_.spec.set_scenario(v1::SCENARIO_NODE_CRASH);
  operation_.policy = PolicyOf(operation_.spec);
  EXPECT_THAT(Refusal("node-01"), HasSubstr("would be unable to rejoin"));
  EXPECT_EQ(Refusal("node-02"), "");
  cluster_ = *ParseCrmMon(ClusterFixture("crm_mon-mixed-versions.xml"));
  EXPECT_EQ(Refusal("node-01"), "");
}

TEST_F(MixedVersionsTest, APersonMayNameItAndAScheduleMayNot) {
  RunTask();
  EXPECT_THAT(Refusal("node-01"), HasSubstr("--node node-01"));
  operation_.spec.add_nodes("node-01");
  EXPECT_EQ(Refusal("node-01"), "");
  operation_.spec.set_schedule("night");
  EXPECT_THAT(Refusal("node-01"), HasSubstr("would be unable to rejoin"));
}

TEST_F(MixedVersionsTest, APatchNightFinishesTheUpgradeThatItHasBegun) {
  RunTask();
  v1::PackageChange* const change = operation_.visits.emplace_back().report.mutable_maintenance()->add_packages();
  change->set_name("pacemaker");
  change->set_before("3.0.0-1");
  change->set_after("3.0.0-2");
  EXPECT_THAT(Refusal("node-01"), HasSubstr("would be unable to rejoin"));
  change->set_before("2.1.5-1+deb12u1");
  EXPECT_EQ(Refusal("node-01"), "");
}

}  // namespace
}  // namespace jettyfleet
