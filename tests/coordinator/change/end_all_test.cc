#include <gtest/gtest.h>

#include "common/drill/actions.h"
#include "common/proto_time.h"
#include "coordinator/change/end_all_run.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

// Everything that a drill can leave: a rule, a drained server, the lock.
ClusterView LeftOver() {
  ClusterView view = HealthyView();
  v1::CibEntryFact* rule = view.nodes["node-02"].report.mutable_cib()->add_ours();
  rule->set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
  rule->set_id("jettyfleet-d-1-node-01");
  rule->set_node("node-01");
  rule->set_operation_id("d-1");
  v1::LeaseFact* lease = view.load_balancers["lb-01"].report.add_leases();
  lease->set_id("jettyfleet-d-1-node-01-lb");
  lease->set_operation_id("d-1");
  lease->set_kind("lb-server");
  lease->set_target("app/node-01");
  return view;
}

TEST(Restore, HasNothingToDoInACleanCluster) {
  ClusterView view = HealthyView();
  for (auto& [name, host] : view.nodes) host.report.mutable_cib()->clear_ours();
  EXPECT_TRUE(PlanEndAll(view, /*take_over=*/false, Noon()).empty());
}

TEST(Restore, UndoesServersThenTheCibThenTheLock) {
  const std::vector<EndStep> steps = PlanEndAll(LeftOver(), /*take_over=*/false, Noon());
  ASSERT_EQ(steps.size(), 3u);
  EXPECT_EQ(steps[0].host, "lb-01");
  EXPECT_EQ(steps[0].action.set_lb_server().server(), "node-01");
  EXPECT_EQ(steps[0].action.set_lb_server().state(), v1::LbServerFact::ADMIN_STATE_READY);
  EXPECT_EQ(steps[0].action.set_lb_server().lease_id(), "jettyfleet-d-1-node-01-lb");
  EXPECT_EQ(steps[1].host, "node-02");
  EXPECT_EQ(steps[1].action.remove_cib_lease().lease_id(), "jettyfleet-d-1-node-01");
  EXPECT_TRUE(steps[2].action.has_release_lock());
  for (const EndStep& step : steps) {
    EXPECT_TRUE(Undoes(step.action));
    EXPECT_EQ(step.action.operation_id(), "d-1") << "whoever left it";
  }
}

// Their clusters have them on the same load balancer, in a backend of their own or in the same.
TEST(Restore, LeavesServersOfOtherClustersAlone) {
  for (const char* target : {"other/node-01", "app/node-09"}) {
    ClusterView view = LeftOver();
    view.load_balancers["lb-01"].report.mutable_leases(0)->set_target(target);
    EXPECT_EQ(PlanEndAll(view, /*take_over=*/false, Noon()).size(), 2u) << target;
  }
}

TEST(Restore, EndsRecordsOfOtherNodesToo) {
  ClusterView view = HealthyView();
  view.nodes["node-02"].report.mutable_cib()->clear_ours();
  v1::LeaseFact* lease = view.nodes["node-03"].report.add_leases();
  lease->set_id("jettyfleet-d-1-node-01");
  lease->set_kind("evict");
  lease->set_target("node-01");
  std::vector<EndStep> steps = PlanEndAll(view, /*take_over=*/false, Noon());
  ASSERT_EQ(steps.size(), 1u);
  EXPECT_EQ(steps[0].host, "node-03") << "where the record is, not the DC";
  EXPECT_EQ(steps[0].action.remove_cib_lease().lease_id(), "jettyfleet-d-1-node-01");
  v1::CibEntryFact* rule = view.nodes["node-02"].report.mutable_cib()->add_ours();
  rule->set_id("jettyfleet-d-1-node-01");
  rule->set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
  steps = PlanEndAll(view, /*take_over=*/false, Noon());
  ASSERT_EQ(steps.size(), 2u);
  EXPECT_EQ(steps[0].host, "node-02") << "the rule first";
  EXPECT_EQ(steps[1].host, "node-03");
}

TEST(Restore, GivesAWeightBack) {
  ClusterView view = LeftOver();
  v1::LeaseFact* lease = view.load_balancers["lb-01"].report.mutable_leases(0);
  lease->set_kind("lb-weight");
  const std::vector<EndStep> steps = PlanEndAll(view, /*take_over=*/false, Noon());
  ASSERT_EQ(steps.size(), 3u);
  EXPECT_EQ(steps[0].action.set_lb_weight().mode(), v1::SetLbWeight::MODE_BACK);
  EXPECT_EQ(steps[0].action.set_lb_weight().lease_id(), "jettyfleet-d-1-node-01-lb");
  EXPECT_EQ(steps[0].action.set_lb_weight().server(), "node-01");
}

TEST(Restore, LeavesTheLockOfAnotherThatStillHoldsIt) {
  ClusterView view = LeftOver();
  view.nodes["node-02"].report.mutable_cib()->mutable_ours(0)->set_holder("uuid-2");
  std::vector<EndStep> steps = PlanEndAll(view, /*take_over=*/false, Noon());
  ASSERT_EQ(steps.size(), 3u);
  EXPECT_NE(steps[2].problem.find("uuid-2 holds the lock"), std::string::npos) << steps[2].problem;
  EXPECT_EQ(steps[2].host, "");
  steps = PlanEndAll(view, /*take_over=*/false, Noon() + absl::Minutes(3));
  EXPECT_TRUE(steps[2].action.has_release_lock());
}

TEST(Restore, TakesOverFromOneThatIsGone) {
  ClusterView view = LeftOver();
  view.nodes["node-02"].report.mutable_cib()->mutable_ours(0)->set_holder("uuid-2");
  const std::vector<EndStep> steps = PlanEndAll(view, /*take_over=*/true, Noon());
  ASSERT_EQ(steps.size(), 3u);
  EXPECT_EQ(steps[2].problem, "");
  EXPECT_EQ(steps[2].action.release_lock().holder(), "uuid-2");
}

TEST(Restore, SaysWhatItCannotReach) {
  ClusterView view = LeftOver();
  view.load_balancers["lb-01"].connected = false;
  Dc(&view)->set_dc_with_quorum(v1::ANSWER_NO);
  const std::vector<EndStep> steps = PlanEndAll(view, /*take_over=*/false, Noon());
  ASSERT_EQ(steps.size(), 2u);
  EXPECT_NE(steps[0].problem.find("not connected"), std::string::npos);
  EXPECT_NE(steps[1].problem.find("no DC with quorum"), std::string::npos);
}

TEST(Restore, LeavesAnOperatorsDrainAlone) {
  ClusterView view = HealthyView();
  for (auto& [name, host] : view.nodes) host.report.mutable_cib()->clear_ours();
  Server(&view, "node-03")->set_admin_state(v1::LbServerFact::ADMIN_STATE_DRAIN);
  EXPECT_TRUE(PlanEndAll(view, /*take_over=*/false, Noon()).empty());
}

}  // namespace
}  // namespace jettyfleet
