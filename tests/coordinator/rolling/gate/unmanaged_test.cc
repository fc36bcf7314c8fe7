// These tests show when the gate refuses because Pacemaker cannot take somebody else's resource off a node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "coordinator/rolling/gate/gate.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

class UnmanagedTest : public testing::Test {
 protected:
  UnmanagedTest() {
    operation_.spec.set_scenario(v1::SCENARIO_ROLLOUT);
    task()->set_name("firmware");
    task()->set_reboot(v1::REBOOT_POLICY_IF_NEEDED);
    operation_.policy = PolicyOf(operation_.spec);
  }

  v1::TaskSpec* task() { return operation_.spec.mutable_rollout()->mutable_task(); }

  v1::InstanceFact* AddResource(const char* id, const char* group, const char* node, bool managed) {
    v1::PrimitiveFact* const primitive = view_.nodes["node-02"].report.mutable_cib()->add_primitives();
    primitive->set_id(id);
    primitive->set_group(group);
    v1::InstanceFact* const instance = Dc(&view_)->add_instances();
    instance->set_resource(id);
    instance->set_role("Started");
    instance->set_active(true);
    instance->set_managed(managed);
    instance->add_nodes(node);
    return instance;
  }

  std::string Refusal() const {
    return Describe(JudgeGate(operation_, view_, "node-01", GateScope::kBeforeVisit, Noon(), Noon()));
  }

  ClusterView view_ = HealthyView();
  Operation operation_ = OperationFrom({Began(), Planned({"node-01", "node-03"})}, Noon());
};

TEST_F(UnmanagedTest, AGroupMemberOnALaterNodeIsNamedBeforeTheFirstLeaves) {
  AddResource("mail-address", "mail", "node-03", true);
  EXPECT_EQ(Refusal(), "");
  AddResource("mail-log", "mail", "node-03", false);
  for (const v1::RebootPolicy reboot : {v1::REBOOT_POLICY_IF_NEEDED, v1::REBOOT_POLICY_NEVER}) {
    task()->set_reboot(reboot);
    EXPECT_THAT(Refusal(),
                testing::StartsWith("mail-log on node-03 is unmanaged, so Pacemaker cannot stop mail-address"));
  }
}

TEST_F(UnmanagedTest, ASingleResourceCountsIfTheNodeMayGoDown) {
  AddResource("db", "", "node-01", false);
  EXPECT_THAT(Refusal(), testing::EndsWith("or use --reboot never"));
  task()->set_reboot(v1::REBOOT_POLICY_NEVER);
  EXPECT_EQ(Refusal(), "");
  task()->mutable_by_hand()->set_seconds(3600);
  operation_.policy = PolicyOf(operation_.spec);
  EXPECT_THAT(Refusal(), testing::HasSubstr("db on node-01 is unmanaged"));
  operation_.spec.clear_rollout();
  operation_.spec.set_scenario(v1::SCENARIO_NODE_CRASH);
  operation_.policy = PolicyOf(operation_.spec);
  EXPECT_THAT(Refusal(), testing::HasSubstr("db on node-01 is unmanaged"));
  operation_.spec.set_scenario(v1::SCENARIO_EVICT);
  operation_.policy = PolicyOf(operation_.spec);
  EXPECT_EQ(Refusal(), "");
}

TEST_F(UnmanagedTest, WhatIsOrderedBeforeItCannotStopEvenWithoutAReboot) {
  task()->set_reboot(v1::REBOOT_POLICY_NEVER);
  AddResource("libvirtd", "", "node-03", true);
  AddResource("fs", "guests", "node-03", false);
  v1::OrderFact* const order = view_.nodes["node-02"].report.mutable_cib()->add_orders();
  order->set_first("libvirtd");
  order->set_then("guests");
  EXPECT_THAT(Refusal(), testing::StartsWith("fs on node-03 is unmanaged, so Pacemaker cannot stop libvirtd"));
}

TEST_F(UnmanagedTest, ABlockedResourceAlwaysCounts) {
  task()->set_reboot(v1::REBOOT_POLICY_NEVER);
  AddResource("db", "", "node-01", true)->set_blocked(true);
  EXPECT_THAT(Refusal(), testing::StartsWith("db on node-01 is blocked"));
}

TEST_F(UnmanagedTest, WhatIsNotInTheWayDoesNotCount) {
  AddResource("elsewhere", "", "node-02", false);
  AddResource("stopped", "", "node-01", false)->set_active(false);
  AddResource("switch", "", "node-01", false)->set_agent("stonith:fence_ipmilan");
  EXPECT_EQ(Refusal(), "");
}

}  // namespace
}  // namespace jettyfleet
