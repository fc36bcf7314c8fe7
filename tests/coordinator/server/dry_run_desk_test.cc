// A dry run asks one node after the other, and answers whatever comes of that.
#include "coordinator/server/rolling/dry_run_desk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "coordinator/core/core_loop.h"
#include "tests/coordinator/fleet/editable_view.h"
#include "tests/coordinator/rolling/healthy_view.h"
#include "tests/testing/coordinator/fake_agents.h"
#include "tests/testing/journal/memory_journal.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// A coordinator's core with one described cluster, "c", whose agents answer what they are told to.
class DryRunDeskTest : public testing::Test {
 protected:
  DryRunDeskTest() {
    registry_.Expect("c");
    ClusterView view = HealthyView(SystemClock().WallNow());
    // No drill holds the cluster.
    for (auto& [name, host] : view.nodes) host.report.mutable_cib()->clear_ours();
    *Editable(registry_.Find("c")) = view;
    agents_.on_ask = [this](const std::string&, const std::string& host, const v1::Action& action) {
      asked_.push_back(host + " " + action.id().substr(action.id().find('/') + 1));
      v1::ActionResult answer = answer_;
      answer.set_action_id(action.id());
      core_.Post([this, answer] { agents_.Answer(answer); });
    };
    thread_ = std::thread([this] { core_.Run(); });
  }
  ~DryRunDeskTest() override {
    core_.Stop();
    thread_.join();
  }

  static v1::DrillSpec Spec(v1::Scenario scenario) {
    v1::DrillSpec spec;
    spec.set_cluster("c");
    spec.set_scenario(scenario);
    spec.set_allow_fencing(true);
    return spec;
  }
  absl::Status DryRun(const v1::DrillSpec& spec) {
    std::promise<absl::Status> result;
    core_.Post([&] {
      desk_.DryRun(spec, &response_, [&result](absl::Status status) { result.set_value(std::move(status)); });
    });
    return result.get_future().get();
  }

  CoreLoop core_{SystemClock()};
  Registry registry_{"uuid-1", 7, "elsewhere"};
  FakeAgents agents_;
  v1::ActionResult answer_ = [] {
    v1::ActionResult answer;
    answer.set_outcome(v1::ActionResult::OUTCOME_DONE);
    answer.add_predictions()->set_predicted(v1::ANSWER_YES);
    answer.mutable_predictions(0)->add_operations()->set_task("stop");
    return answer;
  }();
  std::vector<std::string> asked_;
  MemoryJournal journal_;
  ClusterClaims claims_{journal_, SystemClock()};
  DryRunDesk desk_{{core_, registry_, SystemClock()}, agents_, claims_};
  v1::DryRunDrillResponse response_;
  std::thread thread_;
};

TEST_F(DryRunDeskTest, EveryNodeInItsOrder) {
  ASSERT_TRUE(DryRun(Spec(v1::SCENARIO_EVICT)).ok());
  EXPECT_THAT(asked_, ElementsAre("node-02 node-01/predict", "node-02 node-03/predict", "node-02 node-02/predict"));
  ASSERT_EQ(response_.visits_size(), 3);
  EXPECT_EQ(response_.visits(2).node(), "node-02");
  EXPECT_TRUE(response_.visits(2).is_dc());
  for (const v1::PlannedVisit& visit : response_.visits()) {
    EXPECT_THAT(visit.gate(), ElementsAre());
    EXPECT_EQ(visit.predicted().error(), "");
    EXPECT_EQ(visit.predicted().operations(0).task(), "stop");
  }
  EXPECT_TRUE(response_.spec().has_lease()) << "filled in";
}

TEST_F(DryRunDeskTest, WhatPacemakerDoesNotNoticeIsNotAskedFor) {
  ASSERT_TRUE(DryRun(Spec(v1::SCENARIO_UNIT_FREEZE)).ok());
  EXPECT_THAT(asked_, ElementsAre());
  ASSERT_EQ(response_.visits_size(), 3);
  EXPECT_FALSE(response_.visits(0).has_predicted());
}

TEST_F(DryRunDeskTest, WhoeverIsDc) {
  ASSERT_TRUE(DryRun(Spec(v1::SCENARIO_DC_LOSS)).ok());
  EXPECT_THAT(asked_, ElementsAre("node-02 node-02/predict"));
}

TEST_F(DryRunDeskTest, WhatTheGateWouldSay) {
  Dc(Editable(registry_.Find("c")))->set_maintenance_mode(true);
  ASSERT_TRUE(DryRun(Spec(v1::SCENARIO_EVICT)).ok());
  EXPECT_THAT(response_.visits(0).gate(), ElementsAre(HasSubstr("maintenance mode")));
}

TEST_F(DryRunDeskTest, TheLockOfARunningOperationIsNoLeftover) {
  *Editable(registry_.Find("c")) = HealthyView(SystemClock().WallNow());
  ASSERT_TRUE(DryRun(Spec(v1::SCENARIO_EVICT)).ok());
  EXPECT_THAT(response_.visits(0).gate(), ElementsAre(HasSubstr("'jettyfleet restore c'")));
  response_.Clear();
  const auto claim = claims_.Take("c", {.id = "d-20261122-235901-3f9c", .who = "operator admin"});
  ASSERT_TRUE(DryRun(Spec(v1::SCENARIO_EVICT)).ok());
  EXPECT_THAT(response_.visits(0).gate(), ElementsAre(HasSubstr("is in use by drill d-20261122-235901-3f9c")));
}

TEST_F(DryRunDeskTest, APredictionThatIsNotHadSaysWhy) {
  answer_.set_outcome(v1::ActionResult::OUTCOME_REFUSED);
  answer_.set_message("cannot read the CIB");
  ASSERT_TRUE(DryRun(Spec(v1::SCENARIO_EVICT)).ok());
  EXPECT_EQ(response_.visits(0).predicted().error(), "cannot read the CIB");
  response_.Clear();
  agents_.away = {"node-02"};
  ASSERT_TRUE(DryRun(Spec(v1::SCENARIO_EVICT)).ok());
  EXPECT_EQ(response_.visits(0).predicted().error(), "the agent of node-02, the DC, is not connected");
}

TEST_F(DryRunDeskTest, WhatCouldNotBegin) {
  v1::DrillSpec spec = Spec(v1::SCENARIO_EVICT);
  spec.set_resource("other");
  EXPECT_EQ(DryRun(spec).code(), absl::StatusCode::kInvalidArgument);
  Dc(Editable(registry_.Find("c")))->set_dc_with_quorum(v1::ANSWER_NO);
  EXPECT_EQ(DryRun(Spec(v1::SCENARIO_EVICT)).code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(DryRunDeskTest, HasTheLimitsOfARealDrill) {
  core_.Post([this] { registry_.SetStartTimes("c", {{"web", absl::Seconds(90)}}); });
  ASSERT_TRUE(DryRun(Spec(v1::SCENARIO_EVICT)).ok());
  EXPECT_EQ(response_.spec().step_deadline().seconds(), 180);
}

}  // namespace
}  // namespace jettyfleet
