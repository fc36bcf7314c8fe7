#include "coordinator/rolling/traffic/budget.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/proto_time.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

Operation WithBudget(const v1::TrafficBudget& budget) {
  v1::JournalRecord began = Began();
  *began.mutable_operation_began()->mutable_spec()->mutable_budget() = budget;
  return OperationFrom({began}, Noon());
}

TEST(Budget, HoldsWithoutTraffic) { EXPECT_FALSE(OverspentBudget(WithBudget({}), {}).has_value()); }

TEST(Budget, IsOverspentByOneRequestMore) {
  v1::TrafficBudget budget;
  budget.set_failed_requests(2);
  TrafficView traffic;
  traffic.windows[""].set_failures(2);
  EXPECT_FALSE(OverspentBudget(WithBudget(budget), traffic).has_value());
  traffic.windows[""].set_failures(3);
  EXPECT_EQ(OverspentBudget(WithBudget(budget), traffic), "3 requests failed; the limit is 2");
}

TEST(Budget, JudgesSessionsOnlyWhenAskedTo) {
  v1::TrafficBudget budget;
  TrafficView traffic;
  traffic.windows[""].set_sessions_lost(1);
  EXPECT_FALSE(OverspentBudget(WithBudget(budget), traffic).has_value());
  budget.set_judge_sessions(true);
  EXPECT_EQ(OverspentBudget(WithBudget(budget), traffic), "1 session was lost; the limit is 0");
  budget.set_lost_sessions(1);
  EXPECT_FALSE(OverspentBudget(WithBudget(budget), traffic).has_value());
  traffic.windows[""].set_sessions_regressed(1);
  EXPECT_EQ(OverspentBudget(WithBudget(budget), traffic), "1 session regressed; the limit is 0");
}

TEST(Budget, JudgesTheGapWhenOneIsNamed) {
  v1::TrafficBudget budget;
  TrafficView traffic;
  traffic.windows[""].set_longest_gap_ms(900);
  EXPECT_FALSE(OverspentBudget(WithBudget(budget), traffic).has_value());
  budget.set_longest_gap_ms(500);
  EXPECT_EQ(OverspentBudget(WithBudget(budget), traffic), "no response arrived for 900 ms; the limit is 500 ms");
}

TEST(Budget, JudgesTheSlowestOfAHundredWhileANodeIsOut) {
  v1::TrafficBudget budget;
  budget.set_p99_ms(200);
  v1::JournalRecord began = Began();
  *began.mutable_operation_began()->mutable_spec()->mutable_budget() = budget;
  const Operation out = OperationFrom({began, Entered("node-01", v1::NODE_STEP_LEAVE)}, Noon());
  TrafficView traffic;
  v1::TrafficSummary& visit = traffic.windows["node-01/visit"];
  visit.set_requests(100);
  visit.set_p99_us(200'999);
  EXPECT_EQ(OverspentBudget(out, traffic),
            "the 99th percentile of response times was 200 ms while node-01 was out; the limit is 200 ms");
  visit.set_p99_us(200'000);
  EXPECT_FALSE(OverspentBudget(out, traffic).has_value());
  visit.set_p99_us(900'000);
  visit.set_requests(99);
  EXPECT_FALSE(OverspentBudget(out, traffic).has_value()) << "too few to tell";
  visit.set_requests(100);
  visit.set_failures(1);
  EXPECT_FALSE(OverspentBudget(WithBudget(budget), traffic).has_value()) << "that node is not visited";
  // By the record of a visit that is over, whatever the probe still knows of it.
  v1::JournalRecord ended;
  ended.mutable_node_ended()->mutable_report()->set_node("node-01");
  v1::TrafficSummary* const told = ended.mutable_node_ended()->mutable_report()->mutable_traffic();
  told->set_requests(1000);
  told->set_p99_us(300'000);
  EXPECT_TRUE(
      OverspentBudget(OperationFrom({began, Entered("node-01", v1::NODE_STEP_GATE), ended}, Noon()), {})
          .has_value());
}

TEST(Budget, CountsWhatAnEarlierLifeSaw) {
  v1::JournalRecord node_ended;
  node_ended.mutable_node_ended()->mutable_report()->set_node("node-01");
  node_ended.mutable_node_ended()->mutable_report()->mutable_traffic()->set_failures(1);
  v1::JournalRecord resumed;
  resumed.mutable_operation_resumed();
  TrafficView traffic;
  // Without a restart the probe's own total holds the visit already.
  EXPECT_FALSE(
      OverspentBudget(OperationFrom({Began(), Entered("node-01", v1::NODE_STEP_GATE), node_ended}, Noon()), traffic)
          .has_value());
  EXPECT_TRUE(OverspentBudget(
                  OperationFrom({Began(), Entered("node-01", v1::NODE_STEP_GATE), node_ended, resumed}, Noon()), traffic)
                  .has_value());
}

TEST(Budget, WhatClientsFeltBeforeTheFirstGateIsWhatARolloutMayEnd) {
  TrafficView traffic;
  traffic.clients[""].set_errors(81);
  traffic.clients[""].set_unusual(63);
  v1::JournalRecord began = Began();
  began.mutable_operation_began()->mutable_spec()->mutable_rollout()->set_name("app");
  const auto overspent = [&](v1::NodeStep step) {
    return OverspentBudget(OperationFrom({began, Entered("node-01", step)}, Noon()), traffic).has_value();
  };
  EXPECT_FALSE(overspent(v1::NODE_STEP_GATE));
  EXPECT_TRUE(overspent(v1::NODE_STEP_BASELINE));
}

struct SlowerCase {
  const char* name;
  uint32_t percent;
  uint32_t before_us;
  uint32_t now_us;
  uint64_t answers_before;
  uint64_t answers_now;
  bool is_over;
  bool slower;
};

const SlowerCase kCases[] = {
    {"twice_as_slow", 50, 50'000, 100'000, 40, 40, true, true},
    {"within_the_budget", 50, 50'000, 75'000, 40, 40, true, false},
    {"just_beyond_it", 50, 50'000, 75'001, 40, 40, true, true},
    {"ten_times_as_slow_and_yet_fast", 50, 2'000, 20'000, 40, 40, true, false},
    {"not_fast_any_more", 50, 2'000, 22'001, 40, 40, true, true},
    {"too_few_before", 50, 50'000, 100'000, 29, 40, true, false},
    {"too_few_now", 50, 50'000, 100'000, 40, 29, true, false},
    {"a_cold_start_is_waited_for", 50, 50'000, 100'000, 40, 499, false, false},
    {"but_not_after_many", 50, 50'000, 100'000, 40, 500, false, true},
    {"not_judged", 0, 50'000, 100'000, 40, 40, true, false},
};

class SlowerThanBeforeTest : public testing::TestWithParam<SlowerCase> {};

TEST_P(SlowerThanBeforeTest, IsToldByTheMedians) {
  Operation operation;
  operation.spec = EvictSpec();
  operation.policy = PolicyOf(operation.spec);
  operation.spec.mutable_budget()->set_slower_percent(GetParam().percent);
  NodeVisit visit;
  visit.node = "node-01";
  v1::NodeLatency& before = (*visit.report.mutable_baseline()->mutable_by_node())["node-01"];
  before.set_answers(GetParam().answers_before);
  before.set_p50_us(GetParam().before_us);
  TrafficView traffic;
  EXPECT_FALSE(SlowerThanBefore(operation, traffic, visit, GetParam().is_over).has_value()) << "nothing was measured";
  v1::NodeLatency& now = (*traffic.windows["node-01/bake"].mutable_by_node())["node-01"];
  now.set_answers(GetParam().answers_now);
  now.set_p50_us(GetParam().now_us);
  EXPECT_EQ(SlowerThanBefore(operation, traffic, visit, GetParam().is_over).has_value(), GetParam().slower);
}

INSTANTIATE_TEST_SUITE_P(Each, SlowerThanBeforeTest, testing::ValuesIn(kCases),
                         [](const testing::TestParamInfo<SlowerCase>& info) { return std::string(info.param.name); });

// Returns a restart that has finished `nodes`, which were all broken. The last of them has ended the repairs if
// `are_repairs_over`.
Operation AfterRepairing(const std::vector<std::string>& nodes, bool are_repairs_over) {
  Operation operation = OperationFrom({Began(), Planned({"node-01", "node-02", "node-03"})}, Noon());
  operation.spec.set_scenario(v1::SCENARIO_ROLLOUT);
  operation.spec.mutable_rollout()->set_restart_only(true);
  operation.policy = PolicyOf(operation.spec);
  for (const std::string& node : nodes) {
    NodeRun& run = operation.visits.emplace_back();
    run.node = node;
    run.health = v1::NODE_HEALTH_SICK;
    run.ended = true;
  }
  if (are_repairs_over) operation.visits.back().reached[v1::NODE_STEP_REPAIRS_DONE] = Noon();
  return operation;
}

bool IsOverspentBy(const std::string& window, const Operation& operation) {
  TrafficView traffic;
  for (const std::string& name : {std::string(), window}) traffic.windows[name].set_failures(400);
  return OverspentBudget(operation, traffic).has_value();
}

TEST(Budget, AppliesAgainOnceTheLastBrokenNodeServes) {
  const Operation repaired = AfterRepairing({"node-01", "node-02"}, /*are_repairs_over=*/true);
  EXPECT_FALSE(IsOverspentBy("node-01/bake", repaired));
  EXPECT_FALSE(IsOverspentBy("node-02/visit", repaired));
  EXPECT_TRUE(IsOverspentBy("node-02/bake", repaired));
  EXPECT_FALSE(IsOverspentBy("node-02/bake", AfterRepairing({"node-01", "node-02"}, /*are_repairs_over=*/false)));
}

TEST(Budget, CountsOnlyTheErrorsThatRealClientsHadAfterTheRepairs) {
  const Operation repaired = AfterRepairing({"node-01"}, /*are_repairs_over=*/true);
  TrafficView traffic;
  traffic.clients[""].set_unusual(1000);
  traffic.clients[kAfterRepairsWindow].set_unusual(0);
  EXPECT_FALSE(OverspentBudget(repaired, traffic).has_value());
  traffic.clients[kAfterRepairsWindow].set_unusual(100);
  EXPECT_TRUE(OverspentBudget(repaired, traffic).has_value());
}

}  // namespace
}  // namespace jettyfleet
