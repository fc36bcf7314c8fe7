// Shows in simulated rollouts that the error budget applies again once a broken node has been repaired.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "coordinator/rolling/decide.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/sim_world.h"

namespace jettyfleet {
namespace {

// Makes 400 test requests fail during the first bake time.
Decision DecideWithFailuresInBake(const Operation& operation, const ClusterView& view, OperationInput input,
                                  absl::Time now) {
  for (const NodeRun& run : operation.visits) {
    if (input.traffic.windows.contains(BakeWindow(run))) input.traffic.windows[BakeWindow(run)].set_failures(400);
  }
  return Decide(operation, view, input, now);
}

// Returns the end of each operation in the run.
std::vector<v1::OperationEnded> RunRollout(SimSetup setup) {
  setup.scenario = v1::SCENARIO_ROLLOUT;
  SimWorld world(setup);
  world.change_watch().NoteFakedFailure();
  world.spec().mutable_rollout()->mutable_bake()->set_seconds(10);
  world.spec().mutable_budget()->set_failed_requests(0);
  world.Run();
  EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), testing::IsEmpty());
  std::vector<v1::OperationEnded> ends;
  for (const HistoryEvent& event : world.history().events()) {
    // Failures in a bake time have to stop the rollout before a healthy node gets its turn.
    if (ends.empty() && event.record.step_entered().step() == v1::NODE_STEP_BASELINE) {
      EXPECT_THAT(setup.sick, testing::Contains(event.record.step_entered().node()));
    }
    if (event.record.has_operation_ended()) ends.push_back(event.record.operation_ended());
  }
  return ends;
}

auto HasCode(v1::ResultCode code) { return testing::Property(&v1::OperationEnded::code, code); }

TEST(BudgetAfterRepair, TheFailuresOfTheOutageStopNothing) {
  EXPECT_THAT(RunRollout({.sick = {"node-01", "node-02", "node-03"}}),
              testing::ElementsAre(HasCode(v1::RESULT_CODE_PASSED)));
}

TEST(BudgetAfterRepair, TheOnlyRepairedNodeIsTakenOutAndDoesNotGetItsBrokenReleaseBack) {
  const std::vector<v1::OperationEnded> ends = RunRollout({.sick = {"node-01"}, .decide = DecideWithFailuresInBake});
  ASSERT_THAT(ends, testing::ElementsAre(HasCode(v1::RESULT_CODE_BUDGET_EXCEEDED)));
  EXPECT_THAT(ends[0].kept_out(), testing::ElementsAre("node-01"));
  EXPECT_THAT(ends[0].remark_codes(), testing::Contains(v1::REMARK_CODE_ROLLBACK_OMITTED));
}

TEST(BudgetAfterRepair, ARollbackFollowsIfARepairedNodeStillHasClients) {
  const std::vector<v1::OperationEnded> ends =
      RunRollout({.sick = {"node-01", "node-02"}, .decide = DecideWithFailuresInBake});
  // The rollback can pass only with the release of node-03, because the other two were broken with their own.
  ASSERT_THAT(ends, testing::ElementsAre(HasCode(v1::RESULT_CODE_BUDGET_EXCEEDED), HasCode(v1::RESULT_CODE_PASSED)));
  EXPECT_THAT(ends[0].remark_codes(), testing::Contains(v1::REMARK_CODE_ROLLBACK_FOLLOWS));
}

TEST(BudgetAfterRepair, AReleaseThatServedNowhereIsNotRestored) {
  EXPECT_THAT(RunRollout({.sick = {"node-01", "node-02", "node-03"}, .decide = DecideWithFailuresInBake}),
              testing::ElementsAre(HasCode(v1::RESULT_CODE_BUDGET_EXCEEDED)));
}

}  // namespace
}  // namespace jettyfleet
