// Tests how an operation's time is divided among its steps, and the estimates that follow from it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/proto_time.h"
#include "coordinator/rolling/duration/estimate.h"
#include "coordinator/rolling/duration/time_spent.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/spec.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

using absl::Seconds;
using testing::ElementsAre;
using testing::Pair;

absl::Time Second(int second) { return Noon() + Seconds(second); }

// The node takes 10 s, plus the time that its application needs to start.
NodeVisit Visit(const std::string& node, int from, int start_takes) {
  NodeVisit visit;
  visit.node = node;
  visit.entered = {{v1::NODE_STEP_GATE, Second(from)},
                   {v1::NODE_STEP_DRAIN, Second(from + 1)},
                   {v1::NODE_STEP_ACT, Second(from + 5)},
                   {v1::NODE_STEP_CLUSTER_START, Second(from + 6)},
                   {v1::NODE_STEP_LB_READY, Second(from + 7 + start_takes)}};
  visit.reached[v1::NODE_STEP_HTTP_READY] = Second(from + 6 + start_takes);
  visit.ended = true;
  visit.ended_at = Second(from + 10 + start_takes);
  return visit;
}

// The restart ends 1 s after its last bake time.
Operation Restart(std::vector<NodeVisit> visits, int bake = 0) {
  Operation operation;
  operation.spec.set_scenario(v1::SCENARIO_ROLLOUT);
  operation.spec.mutable_rollout()->set_restart_only(true);
  *operation.spec.mutable_rollout()->mutable_bake() = ToProto(Seconds(bake));
  operation.policy = PolicyOf(operation.spec);
  operation.began_at = Noon();
  operation.visits = std::move(visits);
  operation.audit_began_at = operation.visits.back().ended_at + Seconds(bake);
  operation.ended_at = operation.audit_began_at + Seconds(1);
  operation.end.emplace().set_state(v1::OPERATION_STATE_PASSED);
  return operation;
}

Operation PausedRestart() {
  Operation operation = Restart({Visit("a", 2, 20), Visit("b", 1000, 20)}, /*bake=*/30);
  operation.past_pauses[Second(10)] = Second(1000);
  return operation;
}

PlannedVisits Turns(const std::vector<int>& turns) {
  PlannedVisits visits;
  for (const int turn : turns) visits.Add()->set_turn(turn);
  return visits;
}

TEST(TimeSpentTest, EachMomentBelongsToOneStep) {
  EXPECT_THAT(TimeByStep(PausedRestart()),
              ElementsAre(Pair(TimedStep::kPreparation, Seconds(2)), Pair(TimedStep::kGate, Seconds(2)),
                          Pair(TimedStep::kDrain, Seconds(8)), Pair(TimedStep::kRules, Seconds(2)),
                          Pair(TimedStep::kStart, Seconds(40)), Pair(TimedStep::kUndrain, Seconds(6)),
                          Pair(TimedStep::kSettle, Seconds(2)), Pair(TimedStep::kBake, Seconds(60)),
                          Pair(TimedStep::kPause, Seconds(938)), Pair(TimedStep::kCompletion, Seconds(1))));
}

TEST(TimeSpentTest, NodesThatAreOutTogetherCountOnce) {
  auto times = TimeByStep(Restart({Visit("a", 2, 5), Visit("b", 2, 20)}));
  EXPECT_EQ(times[TimedStep::kDrain], Seconds(4));
  EXPECT_EQ(times[TimedStep::kStart], Seconds(20));
}

TEST(TimeSpentTest, SmokeTestIsNotBlamedOnTheLoadBalancer) {
  Operation operation = Restart({Visit("a", 0, 0)});
  operation.actions.push_back({.issued_at = Second(7), .ended_at = Second(9)});
  operation.actions.back().action.mutable_run_smoke_test();
  auto times = TimeByStep(operation);
  EXPECT_EQ(times[TimedStep::kSmokeTest], Seconds(2));
  EXPECT_EQ(times[TimedStep::kUndrain], Seconds(1));
}

TEST(TimeSpentTest, WaitingForTheFirstVerdictIsNotBlamedOnTheLoadBalancer) {
  Operation operation = Restart({Visit("a", 0, 0), Visit("b", 10, 0)});
  operation.visits[1].entered[v1::NODE_STEP_MAINT] = operation.visits[1].reached[v1::NODE_STEP_MAINT] = Second(12);
  auto times = TimeByStep(operation);
  EXPECT_EQ(times[TimedStep::kDrain], Seconds(5));
  EXPECT_EQ(times[TimedStep::kBake], Seconds(3));
}

TEST(TimeSpentTest, WaitingForTheDrainOfAnotherNodeInTheGroupIsNoBakeTime) {
  Operation operation = Restart({Visit("a", 0, 0), Visit("b", 10, 0), Visit("c", 10, 0)});
  operation.visits[2].along_with = "b";
  operation.visits[1].entered[v1::NODE_STEP_MAINT] = operation.visits[1].reached[v1::NODE_STEP_MAINT] = Second(12);
  operation.visits[2].entered[v1::NODE_STEP_MAINT] = Second(12);
  operation.visits[2].reached[v1::NODE_STEP_MAINT] = Second(15);
  EXPECT_EQ(TimeByStep(operation)[TimedStep::kBake], Seconds(0));
}

TEST(TimeSpentTest, WaitingForLatenciesIsBakeTimeEvenIfThatIsZero) {
  Operation operation = Restart({Visit("a", 0, 0), Visit("b", 14, 0)});
  operation.spec.mutable_budget()->set_slower_percent(50);
  EXPECT_EQ(TimeByStep(operation)[TimedStep::kBake], Seconds(4));
  EXPECT_EQ(FromProto(EstimateDuration(operation.spec, Turns({1, 2, 3, 4}), {operation}).likely()),
            Seconds(1 + 4 * 12));
}

TEST(EstimateTest, ScalesToThePlannedRoundsAndBakeTimeWithoutPauses) {
  v1::DrillSpec spec = PausedRestart().spec;
  *spec.mutable_rollout()->mutable_bake() = ToProto(Seconds(5));
  EXPECT_EQ(FromProto(EstimateDuration(spec, Turns({1, 2, 2, 3}), {PausedRestart()}).likely()), Seconds(3 + 3 * 35));
}

TEST(EstimateTest, TheDefaultBakeTimeCountsOnlyForTheFirstAndTheLastNode) {
  Operation run = Restart({Visit("a", 0, 0), Visit("b", 20, 0), Visit("c", 30, 0), Visit("d", 40, 0)}, /*bake=*/10);
  run.spec.mutable_rollout()->set_bake_may_end_early(true);
  EXPECT_EQ(FromProto(EstimateDuration(run.spec, Turns({1, 2, 3, 4}), {run}).likely()), run.ended_at - run.began_at);
  EXPECT_EQ(FromProto(EstimateDuration(run.spec, Turns({1}), {run}).likely()), Seconds(1 + 10 + 10));
  v1::DrillSpec every_node = run.spec;
  every_node.mutable_rollout()->set_bake_may_end_early(false);
  EXPECT_EQ(FromProto(EstimateDuration(every_node, Turns({1, 2, 3, 4}), {run}).likely()), Seconds(1 + 4 * 20));
}

TEST(EstimateTest, OneSlowRunOnlyWidensTheRange) {
  const std::vector<Operation> runs = {Restart({Visit("a", 0, 589)}), Restart({Visit("a", 0, 9)}),
                                       Restart({Visit("a", 0, 19)})};
  const v1::DurationEstimate estimate = EstimateDuration(runs[0].spec, Turns({1}), runs);
  EXPECT_EQ(estimate.operations(), 3);
  EXPECT_EQ(estimate.shortest().seconds(), 20);
  EXPECT_EQ(estimate.likely().seconds(), 30);
  EXPECT_EQ(estimate.longest().seconds(), 600);
}

TEST(EstimateTest, UsesOnlyUninterruptedPassesOfTheSameKind) {
  Operation operation = PausedRestart();
  EXPECT_TRUE(IsTypicalRun(operation));
  EXPECT_TRUE(DoSameWork(operation.spec, Restart({Visit("a", 0, 1)}).spec));
  EXPECT_FALSE(DoSameWork(operation.spec, EvictSpec()));
  v1::DrillSpec long_drain = operation.spec;
  long_drain.mutable_drain_min()->set_seconds(600);
  EXPECT_FALSE(DoSameWork(operation.spec, long_drain));
  operation.resumed_at = Second(5);
  EXPECT_FALSE(IsTypicalRun(operation));
  operation = PausedRestart();
  operation.end->set_state(v1::OPERATION_STATE_FAILED);
  EXPECT_FALSE(IsTypicalRun(operation));
  EXPECT_FALSE(EstimateDuration(operation.spec, Turns({1}), {}).has_likely());
}

TEST(TimeSpentTest, SpansLeaveNoGapAndReachUntilNow) {
  Operation running = PausedRestart();
  running.end.reset();
  absl::Time covered_until = running.began_at;
  for (const v1::StepSpan& span : StepSpans(running, Second(2000))) {
    EXPECT_EQ(FromProto(span.from()), covered_until) << span.step();
    EXPECT_FALSE(span.step().empty());
    covered_until = FromProto(span.to());
  }
  EXPECT_EQ(covered_until, Second(2000));
}

}  // namespace
}  // namespace jettyfleet
