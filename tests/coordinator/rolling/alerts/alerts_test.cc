// Tests single decisions about the site's alerts. tests/simulation/stop_on_test.cc runs whole operations.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>

#include "coordinator/rolling/alerts/alert_rules.h"
#include "coordinator/rolling/decide.h"
#include "coordinator/rolling/procedure/apply.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class AlertsTest : public testing::Test {
 protected:
  AlertsTest() {
    operation_ = OperationFrom(Visiting(v1::NODE_STEP_GATE), Noon());
    operation_.spec.set_scenario(v1::SCENARIO_ROLLOUT);
    operation_.spec.mutable_rollout()->set_restart_only(true);
    operation_.policy = PolicyOf(operation_.spec);
  }

  // Decides and applies the decisions, after the gate's deadline, until nothing more is recorded.
  void DecideLate() {
    const absl::Time now = Noon() + absl::Seconds(45);
    ClusterView view = HealthyView(now);
    view.description.mutable_alerts()->set_stop_on(stop_on_);
    for (int i = 0; i < 10; ++i) {
      const Decision decision = Decide(operation_, view, input_, now);
      for (const v1::JournalRecord& record : decision.records) EXPECT_TRUE(Apply(record, &operation_).ok());
    }
  }

  void Answer(std::map<std::string, std::set<std::string>> series) {
    stop_on_ = "query";
    input_.stop_on = {.asked_at = Noon(), .series = std::move(series)};
  }

  Operation operation_;
  OperationInput input_;
  std::string stop_on_;
};

TEST_F(AlertsTest, TheRefusalOfARolloutNamesTheFlag) {
  input_.alerts = "CheckoutFails fires";
  DecideLate();
  ASSERT_TRUE(operation_.stop.has_value());
  EXPECT_THAT(operation_.stop->reason(), HasSubstr("CheckoutFails fires; to deploy anyway, add --despite-alerts"));
}

TEST_F(AlertsTest, TheFlagPassesWhatFiresAndASilentPrometheus) {
  for (const bool is_silent : {false, true}) {
    operation_.visits.back().step = v1::NODE_STEP_GATE;
    operation_.spec.set_despite_alerts(true);
    input_.alerts = "CheckoutFails fires";
    input_.are_alerts_unknown = is_silent;
    DecideLate();
    EXPECT_FALSE(operation_.stop.has_value());
    EXPECT_EQ(operation_.visits.back().step, v1::NODE_STEP_BASELINE);
  }
}

TEST_F(AlertsTest, TheBaselineOfOneNodeDoesNotExcuseAnother) {
  Answer({{"", {"Disk{}"}}, {"node-01", {"Disk{}", "Slow{}"}}, {"node-02", {"Disk{}"}}});
  DecideLate();
  ASSERT_TRUE(operation_.alert_baseline.has_value());
  EXPECT_EQ(operation_.alert_baseline->series_size(), 2);
  Answer({{"node-01", {"Disk{}", "Slow{}"}}});
  DecideLate();
  EXPECT_FALSE(operation_.stop.has_value());
  Answer({{"node-02", {"Disk{}", "Slow{}"}}});
  operation_.paused_by = "alice";
  operation_.spec.set_despite_alerts(true);
  DecideLate();
  ASSERT_TRUE(operation_.stop.has_value());
  EXPECT_EQ(operation_.stop->cause(), v1::StopRequested::CAUSE_ALERT);
  EXPECT_THAT(operation_.stop->reason(), HasSubstr("Slow{}"));
}

TEST_F(AlertsTest, ARepairIsNotStopped) {
  operation_.alert_baseline.emplace();
  Answer({{"", {"JettyDown{}"}}});
  EXPECT_THAT(NewAlertProblem(operation_, HealthyView(), input_.stop_on), Not(IsEmpty()));
  operation_.visits.back().health = v1::NODE_HEALTH_SICK;
  EXPECT_THAT(NewAlertProblem(operation_, HealthyView(), input_.stop_on), IsEmpty());
}

TEST_F(AlertsTest, RollbacksAndCatchUpsAreNotWatched) {
  v1::ClusterDescription description;
  description.mutable_alerts()->set_stop_on("query");
  v1::DrillSpec spec = operation_.spec;
  EXPECT_TRUE(WatchesAlerts(PolicyOf(spec), description));
  spec.mutable_rollout()->set_catches_up(true);
  EXPECT_FALSE(WatchesAlerts(PolicyOf(spec), description));
  spec = operation_.spec;
  spec.mutable_rollout()->set_rolls_back("ro-1");
  EXPECT_FALSE(WatchesAlerts(PolicyOf(spec), description));
}

TEST_F(AlertsTest, TheNodeChangedLastIsOneThatIsInRotationAgain) {
  EXPECT_THAT(NodesChangedLast(operation_), IsEmpty());
  operation_.visits.back().step = v1::NODE_STEP_AUDIT;
  NodeVisit& second = operation_.visits.emplace_back();
  second.node = "node-03";
  second.step = v1::NODE_STEP_HTTP_READY;
  EXPECT_THAT(NodesChangedLast(operation_), ElementsAre("node-01"));
  second.step = v1::NODE_STEP_CLUSTER_IDLE;
  EXPECT_THAT(NodesChangedLast(operation_), ElementsAre("node-03"));
}

}  // namespace
}  // namespace jettyfleet
