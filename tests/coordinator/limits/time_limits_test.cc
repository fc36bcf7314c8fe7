#include "coordinator/limits/time_limits.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/spec.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

void AddPrimitive(const std::string& id, const std::string& unit, const std::string& stop_timeout, ClusterView* view) {
  v1::PrimitiveFact* const primitive = view->nodes["node-02"].report.mutable_cib()->add_primitives();
  primitive->set_id(id);
  primitive->set_resource_class("systemd");
  primitive->set_type(unit);
  v1::OperationFact* const stop = primitive->add_operations();
  stop->set_name("stop");
  stop->set_timeout(stop_timeout);
}

ClusterView SiteThatStopsWithin(const std::string& stop_timeout) {
  ClusterView view = HealthyView();
  view.start_times["web"] = absl::Seconds(5);
  for (auto& [name, node] : view.nodes) node.report.mutable_cib()->clear_primitives();
  AddPrimitive("web", view.description.resources(0).unit(), stop_timeout, &view);
  return view;
}

v1::DrillSpec Defaults(const ClusterView& view, v1::Scenario scenario) {
  v1::DrillSpec spec;
  spec.set_scenario(scenario);
  if (scenario == v1::SCENARIO_ROLLOUT) spec.mutable_rollout()->set_restart_only(true);
  FillDefaults(view, &spec);
  EXPECT_TRUE(CheckSpec(view.description, spec).ok()) << CheckSpec(view.description, spec);
  return spec;
}

void ExpectNested(const v1::DrillSpec& spec, const TimeLimits& limits, absl::Duration health,
                  const ApplicationTimes& times) {
  EXPECT_GT(limits.observation, 2 * health);
  EXPECT_GE(limits.fresh_answer, 2 * limits.observation);
  EXPECT_GT(FromProto(spec.gate_deadline()), limits.fresh_answer);
  EXPECT_GT(FromProto(spec.gate_deadline()) / 2, 4 * health);
  EXPECT_GE(StopDeadline(spec), times.stop + limits.fresh_answer);
  EXPECT_GT(FromProto(spec.step_deadline()), times.start + limits.fresh_answer);
  const absl::Duration lease = FromProto(spec.lease());
  const absl::Duration until_stopped = ConnectionsDeadline(spec) + StopDeadline(spec) + kLeaseEndMargin;
  EXPECT_GT(lease * 3 / 4, until_stopped);
  EXPECT_GT(lease, until_stopped + FromProto(spec.step_deadline()));
  EXPECT_GT(LongestVisit(spec), FromProto(spec.gate_deadline()) + lease);
}

TEST(TimeLimitsTest, EachOuterLimitExceedsThoseInsideIt) {
  for (const int health : {1, 2, 3, 10, 60}) {
    for (const int start : {0, 5, 29, 90, 600}) {
      for (const int stop : {5, 20, 100, 300, 900}) {
        SCOPED_TRACE(absl::StrCat("health ", health, " s, start ", start, " s, stop ", stop, " s"));
        ClusterView view = SiteThatStopsWithin(absl::StrCat(stop, "s"));
        view.description.mutable_resources(0)->mutable_health()->mutable_timeout()->set_seconds(health);
        view.start_times["web"] = absl::Seconds(start);
        for (const v1::Scenario scenario : {v1::SCENARIO_EVICT, v1::SCENARIO_STANDBY, v1::SCENARIO_ROLLOUT}) {
          ExpectNested(Defaults(view, scenario), LimitsFor(view), absl::Seconds(health),
                       {.start = absl::Seconds(start), .stop = absl::Seconds(stop)});
        }
      }
    }
  }
}

TEST(TimeLimitsTest, AStopEndsWhenSystemdKillsOrPacemakerGivesUp) {
  ClusterView view = SiteThatStopsWithin("10min");
  EXPECT_EQ(TimesOf(SiteTimesOf(view), "web").stop, absl::Minutes(10));
  for (auto& [name, node] : view.nodes) node.report.mutable_units(0)->mutable_stop_timeout()->set_seconds(30);
  EXPECT_EQ(TimesOf(SiteTimesOf(view), "web").stop, absl::Seconds(70));
}

TEST(TimeLimitsTest, OtherResourcesCountOnlyIfTheyLeaveWithTheNode) {
  ClusterView view = SiteThatStopsWithin("20s");
  AddPrimitive("db", "postgresql", "5min", &view);
  EXPECT_EQ(StopDeadline(Defaults(view, v1::SCENARIO_EVICT)), absl::Minutes(1));
  EXPECT_GT(StopDeadline(Defaults(view, v1::SCENARIO_STANDBY)), absl::Minutes(5));
}

TEST(TimeLimitsTest, ALongStopDoesNotDelayTheVerdictOnAReturn) {
  EXPECT_EQ(FromProto(Defaults(SiteThatStopsWithin("5min"), v1::SCENARIO_EVICT).step_deadline()), absl::Minutes(1));
}

TEST(TimeLimitsTest, AnOperatorsStepDeadlineAppliesToTheStop) {
  v1::DrillSpec spec;
  spec.set_scenario(v1::SCENARIO_EVICT);
  spec.mutable_step_deadline()->set_seconds(20);
  FillDefaults(SiteThatStopsWithin("5min"), &spec);
  EXPECT_EQ(StopDeadline(spec), absl::Seconds(20));
}

}  // namespace
}  // namespace jettyfleet
