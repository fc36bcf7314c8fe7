#include "coordinator/rolling/traffic/budget.h"

#include <gtest/gtest.h>

#include <optional>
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

// Judges an operation on a site with three simulated users, and with five for the application "shop".
std::optional<std::string> Overspent(const Operation& operation, const TrafficView& traffic) {
  v1::ClusterDescription description;
  description.add_resources()->set_name(operation.spec.resource());
  description.mutable_resources(0)->mutable_traffic()->set_url("http://lb-01/");
  description.mutable_resources(0)->mutable_traffic()->set_virtual_users(3);
  description.add_resources()->set_name("shop");
  description.mutable_resources(1)->mutable_traffic()->set_url("http://lb-01/shop/");
  description.mutable_resources(1)->mutable_traffic()->set_virtual_users(5);
  return OverspentBudget(operation, description, traffic);
}

TEST(Budget, HoldsWithoutTraffic) { EXPECT_FALSE(Overspent(WithBudget({}), {}).has_value()); }

TEST(Budget, IsOverspentByOneRequestMore) {
  v1::TrafficBudget budget;
  budget.set_failed_requests(2);
  TrafficView traffic;
  traffic.windows[""].set_failures(2);
  EXPECT_FALSE(Overspent(WithBudget(budget), traffic).has_value());
  traffic.windows[""].set_failures(3);
  EXPECT_EQ(Overspent(WithBudget(budget), traffic), "3 test requests failed; the limit is 2; see --budget-failed");
}

TEST(Budget, JudgesSessionsOnlyWhenAskedTo) {
  v1::TrafficBudget budget;
  TrafficView traffic;
  traffic.windows[""].set_sessions_lost(1);
  EXPECT_FALSE(Overspent(WithBudget(budget), traffic).has_value());
  budget.set_judge_sessions(true);
  EXPECT_EQ(Overspent(WithBudget(budget), traffic), "1 session was lost; the limit is 0");
  budget.set_lost_sessions(1);
  EXPECT_FALSE(Overspent(WithBudget(budget), traffic).has_value());
  traffic.windows[""].set_sessions_regressed(1);
  EXPECT_EQ(Overspent(WithBudget(budget), traffic), "1 session regressed; the limit is 0");
}

TEST(Budget, JudgesTheGapWhenOneIsNamed) {
  v1::TrafficBudget budget;
  TrafficView traffic;
  traffic.windows[""].set_longest_gap_ms(900);
  EXPECT_FALSE(Overspent(WithBudget(budget), traffic).has_value());
  budget.set_longest_gap_ms(500);
  EXPECT_EQ(Overspent(WithBudget(budget), traffic), "no response arrived for 900 ms; the limit is 500 ms");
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
  EXPECT_EQ(Overspent(out, traffic),
            "the 99th percentile of response times was 200 ms while node-01 was out; the limit is 200 ms");
  visit.set_p99_us(200'000);
  EXPECT_FALSE(Overspent(out, traffic).has_value());
  visit.set_p99_us(900'000);
  visit.set_requests(99);
  EXPECT_FALSE(Overspent(out, traffic).has_value()) << "too few to tell";
  visit.set_requests(100);
  visit.set_failures(1);
  EXPECT_FALSE(Overspent(WithBudget(budget), traffic).has_value()) << "that node is not visited";
  // By the record of a visit that is over, whatever the probe still knows of it.
  v1::JournalRecord ended;
  ended.mutable_node_ended()->mutable_report()->set_node("node-01");
  v1::TrafficSummary* const told = ended.mutable_node_ended()->mutable_report()->mutable_traffic();
  told->set_requests(1000);
  told->set_p99_us(300'000);
  EXPECT_TRUE(Overspent(OperationFrom({began, Entered("node-01", v1::NODE_STEP_GATE), ended}, Noon()), {}).has_value());
}

TEST(Budget, CountsWhatAnEarlierLifeSaw) {
  v1::JournalRecord node_ended;
  node_ended.mutable_node_ended()->mutable_report()->set_node("node-01");
  node_ended.mutable_node_ended()->mutable_report()->mutable_traffic()->set_failures(1);
  v1::JournalRecord resumed;
  resumed.mutable_operation_resumed();
  TrafficView traffic;
  // Without a restart the probe's own total holds the visit already.
  EXPECT_FALSE(Overspent(OperationFrom({Began(), Entered("node-01", v1::NODE_STEP_GATE), node_ended}, Noon()), traffic)
                   .has_value());
  EXPECT_TRUE(
      Overspent(OperationFrom({Began(), Entered("node-01", v1::NODE_STEP_GATE), node_ended, resumed}, Noon()), traffic)
          .has_value());
}

TEST(Budget, WhatClientsFeltBeforeTheFirstGateIsWhatARolloutMayEnd) {
  TrafficView traffic;
  traffic.clients[""].set_errors(81);
  traffic.clients[""].set_unusual(63);
  v1::JournalRecord began = Began();
  began.mutable_operation_began()->mutable_spec()->mutable_rollout()->set_name("app");
  const auto overspent = [&](v1::NodeStep step) {
    return Overspent(OperationFrom({began, Entered("node-01", step)}, Noon()), traffic).has_value();
  };
  EXPECT_FALSE(overspent(v1::NODE_STEP_GATE));
  EXPECT_TRUE(overspent(v1::NODE_STEP_BASELINE));
}

TEST(Budget, WhereNodesAreComparedTheDefaultIsOnlyForTheirAbsence) {
  TrafficView traffic;
  traffic.windows[""].set_failures(40);
  traffic.clients[""].set_unusual(300);
  CostOfAbsence& cost = traffic.cost_of_absence[WithBudget({}).spec.resource()];
  EXPECT_FALSE(Overspent(WithBudget({}), traffic).has_value());

  v1::TrafficBudget given;
  given.set_failed_requests(39);
  EXPECT_TRUE(Overspent(WithBudget(given), traffic).has_value());
  given.set_failed_requests(40);
  given.set_client_errors(299);
  EXPECT_TRUE(Overspent(WithBudget(given), traffic).has_value());

  cost = {.client_errors = 21};
  EXPECT_TRUE(Overspent(WithBudget({}), traffic).has_value());
  cost = {.test_failures = 1};
  EXPECT_EQ(Overspent(WithBudget({}), traffic),
            "40 test requests failed as a node was taken out; the limit is 0; see --budget-failed");
}

// Returns a drill that has banned a virtual IP address from node-01.
Operation MovingAnAddress(const v1::TrafficBudget& budget) {
  Operation operation = WithBudget(budget);
  operation.visits.emplace_back().node = "node-01";
  operation.visits.emplace_back().node = "node-02";
  operation.actions.push_back({.node = "node-01", .role = v1::ActionIssued::ROLE_ADDRESS_BAN});
  return operation;
}

TrafficView WithFailures(const std::string& window, const std::string& kind, uint64_t count) {
  TrafficView traffic;
  for (const std::string& name : {std::string(), window}) {
    traffic.windows[name].set_failures(count);
    (*traffic.windows[name].mutable_failures_by_kind())[kind] = count;
  }
  return traffic;
}

TEST(Budget, AllowsByDefaultOnlyForRequestsInProgressOnAMovingAddress) {
  struct Case {
    const char* window;
    const char* kind;
    uint64_t count;
    bool is_exceeded;
  };
  const Case cases[] = {
      {"node-01/visit", "reset", 6, false},     {"node-01/visit", "timeout", 6, false},
      {"node-01/bake", "reset", 1, false},      {"baseline", "reset", 1, false},
      {"node-01/visit", "reset", 7, true},      {"node-01/visit", "connect", 1, true},
      {"node-01/visit", "status_5xx", 1, true}, {"node-02/visit", "reset", 1, true},
  };
  for (const auto& [window, kind, count, is_exceeded] : cases) {
    const TrafficView traffic = WithFailures(window, kind, count);
    EXPECT_EQ(Overspent(MovingAnAddress({}), traffic).has_value(), is_exceeded) << window << " " << kind << count;
  }
}

TEST(Budget, AllowsNothingForAMovingAddressIfTheOperatorGaveALimit) {
  v1::TrafficBudget none;
  none.set_failed_requests(0);
  EXPECT_TRUE(Overspent(MovingAnAddress(none), WithFailures("node-01/visit", "reset", 1)).has_value());
}

TEST(Budget, AllowsForAMovingAddressByTheUsersOfEachApplication) {
  Operation operation = MovingAnAddress({});
  operation.others["shop"];
  const auto with_resets = [](uint64_t count) {
    TrafficView traffic;
    traffic.others["shop"] = WithFailures("node-01/visit", "reset", count).windows;
    traffic.others["shop"]["baseline"].set_requests(50);
    return traffic;
  };
  EXPECT_EQ(Overspent(operation, with_resets(10)), std::nullopt);
  EXPECT_EQ(Overspent(operation, with_resets(11)),
            "shop: 11 test requests failed; the limit is 10 (11 x reset); see --budget-failed");
}

TEST(Budget, DoesNotCountAMovingAddressAsTheAbsenceOfANode) {
  const Operation operation = MovingAnAddress({});
  TrafficView traffic = WithFailures("node-01/visit", "reset", 2);
  traffic.windows[""].set_failures(40);
  traffic.cost_of_absence[operation.spec.resource()].test_failures = 2;
  EXPECT_FALSE(Overspent(operation, traffic).has_value());
  traffic.cost_of_absence[operation.spec.resource()].test_failures = 3;
  EXPECT_TRUE(Overspent(operation, traffic).has_value());
}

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
  return Overspent(operation, traffic).has_value();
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
  EXPECT_FALSE(Overspent(repaired, traffic).has_value());
  traffic.clients[kAfterRepairsWindow].set_unusual(100);
  EXPECT_TRUE(Overspent(repaired, traffic).has_value());
}

}  // namespace
}  // namespace jettyfleet
