// Adds a step before `undrain`, as CONTRIBUTING.md describes it, and shows that it holds clients back.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "coordinator/rolling/decide.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/steps/undrain.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/sim_world.h"

namespace jettyfleet {
namespace {

using ::testing::IsEmpty;

constexpr absl::Duration kCheckTakes = absl::Seconds(15);

StepResult PassAfterAWhile(const NodeRun& run, StepContext* context) {
  return StepResult::DoneIf(context->now >= run.Entered(v1::NODE_STEP_LB_READY) + kCheckTakes, "the added check");
}

// Returns the engine with a step that runs `check` right before `undrain`.
OperationRunner::Decider WithCheck(StepResult (*check)(const NodeRun&, StepContext*)) {
  const Step step = {.name = "check", .state = v1::NODE_STEP_LB_READY, .run = check, .deadline = &kRecoveryDeadline};
  return [step](const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
    Procedure procedure = ProcedureOf(KindOf(operation.spec));
    procedure.per_node.insert(absl::c_find(procedure.per_node, &kUndrainStep), &step);
    return DecideWithProcedure(procedure, operation, view, input, now);
  };
}

// Returns for how long each node had been in the state LB_READY when its first server was returned.
std::map<std::string, absl::Duration> TimesUntilFirstReturn(const SimWorld& world) {
  std::map<std::string, absl::Time> entered;
  std::map<std::string, absl::Duration> times;
  for (const HistoryEvent& event : world.history().events()) {
    const v1::StepEntered& state = event.record.step_entered();
    if (state.step() == v1::NODE_STEP_LB_READY) entered[state.node()] = event.at;
    const v1::ActionIssued& issued = event.record.action_issued();
    if (!issued.undo() || !issued.action().has_set_lb_server()) continue;
    times.emplace(issued.node(),
                  entered.contains(issued.node()) ? event.at - entered[issued.node()] : absl::Seconds(-1));
  }
  return times;
}

TEST(CheckBeforeUndrain, HoldsBackTheClientsOfEveryApplication) {
  const std::map<std::string, SimSetup> setups = {
      {"evict drill", {.scenario = v1::SCENARIO_EVICT}},
      {"standby drill", {.scenario = v1::SCENARIO_STANDBY, .others = {3}}},
      {"restart", {.scenario = v1::SCENARIO_ROLLOUT, .rollout = SimSetup::Rollout::kRestart}},
      {"deployment", {.scenario = v1::SCENARIO_ROLLOUT}},
      {"patch night", {.scenario = v1::SCENARIO_ROLLOUT, .rollout = SimSetup::Rollout::kTask, .others = {3}}},
  };
  for (auto [name, setup] : setups) {
    SCOPED_TRACE(name);
    setup.decide = WithCheck(PassAfterAWhile);
    SimWorld world(setup);
    world.Run();
    EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), IsEmpty());
    EXPECT_EQ(world.outcome(), v1::OPERATION_STATE_PASSED);
    const std::map<std::string, absl::Duration> times = TimesUntilFirstReturn(world);
    EXPECT_EQ(times.size(), 3u);
    for (const auto& [node, time] : times) EXPECT_GE(time, kCheckTakes) << node;
  }
}

TEST(CheckBeforeUndrain, AFailedCheckLeavesItsNodeOutOfRotation) {
  const auto fail = [](const NodeRun&, StepContext*) {
    return StepResult::Failed(v1::RESULT_CODE_SMOKE_TEST_FAILED, "the added check has failed");
  };
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .decide = WithCheck(fail)});
  world.spec().mutable_rollout()->set_on_failure(v1::ON_FAILURE_PAUSE);
  world.Run();
  EXPECT_THAT(TimesUntilFirstReturn(world), IsEmpty());
  const auto end = absl::c_find_if(world.history().events(),
                                   [](const HistoryEvent& event) { return event.record.has_operation_ended(); });
  ASSERT_NE(end, world.history().events().end());
  EXPECT_EQ(end->record.operation_ended().code(), v1::RESULT_CODE_SMOKE_TEST_FAILED);
  EXPECT_THAT(end->record.operation_ended().kept_out(), testing::ElementsAre("node-01"));
}

}  // namespace
}  // namespace jettyfleet
