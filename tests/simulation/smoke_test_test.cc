// Shows in simulated rollouts what the smoke test's trial decides, and which nodes a stopped rollout leaves out.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "coordinator/rolling/decide.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/sim_world.h"

namespace jettyfleet {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;

constexpr absl::Duration kDescribed = absl::Seconds(1);

// Returns the engine with its input changed by `change`.
OperationRunner::Decider WithInput(std::function<void(const Operation&, OperationInput*)> change) {
  return [change](const Operation& operation, const ClusterView& view, OperationInput input, absl::Time now) {
    change(operation, &input);
    return Decide(operation, view, input, now);
  };
}

// Makes the tests fail whose action ids contain `part`.
OperationRunner::Decider FailingTests(const std::string& part) {
  return WithInput([part](const Operation&, OperationInput* input) {
    for (auto& [id, result] : input->results) {
      if (!absl::StrContains(id, part)) continue;
      result.mutable_smoke_test()->set_passed(false);
      result.mutable_smoke_test()->set_problem("GET /cart returned 404");
    }
  });
}

// Makes a request of the test traffic fail once the first node is finished.
OperationRunner::Decider FailingClientsAfterFirstNode() {
  return WithInput([](const Operation& operation, OperationInput* input) {
    if (operation.policy.release == Policy::Release::kPrevious) return;
    if (operation.visits.empty() || !operation.visits.front().ended || input->traffic.real_traffic.empty()) return;
    input->traffic.real_traffic[0].set_verdict(v1::RealTrafficReport::VERDICT_WORSE);
    input->traffic.real_traffic[0].set_code(v1::RESULT_CODE_BUDGET_EXCEEDED);
  });
}

v1::OperationEnded RunToEnd(SimWorld* world) {
  world->Run();
  EXPECT_THAT(CheckHistory(world->history(), /*must_end=*/true), IsEmpty());
  for (const HistoryEvent& event : world->history().events()) {
    if (event.record.has_operation_ended()) return event.record.operation_ended();
  }
  return {};
}

std::vector<std::string> NodesTested(const SimWorld& world) {
  std::vector<std::string> nodes;
  for (const HistoryEvent& event : world.history().events()) {
    const bool is_test = event.action.has_run_smoke_test() && !event.action.run_smoke_test().is_trial();
    if (event.kind == HistoryEvent::kSent && is_test) nodes.push_back(event.host);
  }
  return nodes;
}

TEST(SmokeTrial, ATestThatNoNodePassesIsRefusedBeforeAnyChange) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .decide = FailingTests("/trial-"), .smoke_test_takes = kDescribed});
  const v1::OperationEnded end = RunToEnd(&world);
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_REFUSED);
  EXPECT_THAT(end.reason(), AllOf(HasSubstr("GET /cart returned 404"), HasSubstr("--smoke-test no-trial")));
}

TEST(SmokeTrial, CanBeLeftOutForAFix) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .decide = FailingTests("/trial-"), .smoke_test_takes = kDescribed});
  world.spec().mutable_rollout()->set_smoke_test(v1::SMOKE_TEST_MODE_NO_TRIAL);
  EXPECT_EQ(RunToEnd(&world).state(), v1::OPERATION_STATE_PASSED);
  EXPECT_THAT(NodesTested(world), SizeIs(3));
}

TEST(SmokeTrial, OneFailingNodeStopsAPatchNightButNotADeployment) {
  SimSetup setup = {
      .scenario = v1::SCENARIO_ROLLOUT, .decide = FailingTests("node-02/trial-"), .smoke_test_takes = kDescribed};
  SimWorld deployment(setup);
  EXPECT_EQ(RunToEnd(&deployment).state(), v1::OPERATION_STATE_PASSED);
  setup.rollout = SimSetup::Rollout::kTask;
  SimWorld patch_night(setup);
  EXPECT_THAT(RunToEnd(&patch_night).reason(), HasSubstr("node-02 already fails the smoke test before any change"));
}

TEST(SmokeTrial, AnImplicitTestThatDoesNotWorkIsLeftOutWithARemark) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .decide = FailingTests("/trial-")});
  world.cluster().faulty_archives.insert(kSimOld);
  const v1::OperationEnded end = RunToEnd(&world);
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_PASSED);
  EXPECT_THAT(NodesTested(world), IsEmpty());
  EXPECT_THAT(end.remarks(), Contains(AllOf(HasSubstr("no smoke test on node-0"), HasSubstr("returned 404"))));
}

TEST(SmokeTrial, ANodeThatFailsAnImplicitTestIsExemptOnlyIfItHasTheReleaseOfTheOthers) {
  const auto nodes_tested = [](const std::string& release_of_second_node) {
    SimWorld world({.scenario = v1::SCENARIO_ROLLOUT});
    world.cluster().node("node-02").fails_smoke_test = true;
    world.cluster().Redeploy("node-02", release_of_second_node);
    EXPECT_EQ(RunToEnd(&world).state(), v1::OPERATION_STATE_PASSED);
    return NodesTested(world);
  };
  EXPECT_THAT(nodes_tested(kSimOld), UnorderedElementsAre("node-01", "node-03"));
  EXPECT_THAT(nodes_tested(kSimSitesOwn), UnorderedElementsAre("node-01", "node-02", "node-03"));
}

TEST(SmokeTest, ANodeThatFailsItStaysOutWhateverFollows) {
  for (const SimSetup::Rollout kind : {SimSetup::Rollout::kForward, SimSetup::Rollout::kRestart}) {
    SimWorld world({.scenario = v1::SCENARIO_ROLLOUT,
                    .rollout = kind,
                    .decide = FailingTests("/smoke-"),
                    .smoke_test_takes = kDescribed,
                    .archive_is_faulty = true});
    world.spec().mutable_rollout()->set_on_failure(v1::ON_FAILURE_STOP);
    const v1::OperationEnded end = RunToEnd(&world);
    EXPECT_THAT(end.reason(), HasSubstr("failed its smoke test: GET /cart returned 404"));
    ASSERT_THAT(NodesTested(world), SizeIs(1));
    EXPECT_THAT(end.kept_out(), ElementsAre(NodesTested(world).front()));
  }
}

TEST(SmokeTest, AnAbortDoesNotReturnANodeUntested) {
  const auto abort_after_switch = WithInput([](const Operation& operation, OperationInput* input) {
    if (!operation.visits.empty() && operation.visits.front().step >= v1::NODE_STEP_RESTORE) input->aborted_by = "test";
  });
  for (const bool is_faulty : {false, true}) {
    SimWorld world({.scenario = v1::SCENARIO_ROLLOUT,
                    .decide = abort_after_switch,
                    .smoke_test_takes = kDescribed,
                    .archive_is_faulty = is_faulty});
    const v1::OperationEnded end = RunToEnd(&world);
    EXPECT_EQ(end.state(), v1::OPERATION_STATE_ABORTED);
    EXPECT_THAT(NodesTested(world), SizeIs(1));
    EXPECT_THAT(end.kept_out(), SizeIs(is_faulty ? 1 : 0));
  }
}

// Returns the number of the journal's append that has the answer to the first switch.
int AppendOfFirstSwitchAnswer(const SimSetup& setup) {
  SimWorld world(setup);
  world.Run();
  for (const HistoryEvent& event : world.history().events()) {
    if (absl::StrContains(event.record.action_ended().result().action_id(), "/switch/")) return event.append;
  }
  return 0;
}

// The leases expire while the coordinator is away, so clients reach the node until it is back.
TEST(SmokeTest, ANodeWhoseSwitchWasNotAnsweredIsNotReturnedUntested) {
  const SimSetup setup = {.scenario = v1::SCENARIO_ROLLOUT, .smoke_test_takes = kDescribed, .archive_is_faulty = true};
  SimWorld world(setup);
  world.KillAtAppend(AppendOfFirstSwitchAnswer(setup), /*before=*/true, absl::Minutes(10));
  EXPECT_EQ(RunToEnd(&world).code(), v1::RESULT_CODE_SMOKE_TEST_FAILED);
  bool is_back = false;
  for (const HistoryEvent& event : world.history().events()) {
    is_back = is_back || event.kind == HistoryEvent::kRestarted;
    EXPECT_FALSE(is_back && event.kind == HistoryEvent::kServing && event.text == kSimNew) << event.host;
  }
  EXPECT_TRUE(is_back);
  EXPECT_EQ(world.rollback_outcome(), v1::OPERATION_STATE_PASSED);
}

TEST(SmokeTest, ANodeThatFailsItStaysOutIfItsRollbackCannotSwitchTheRelease) {
  const auto fail_switch_back = WithInput([](const Operation&, OperationInput* input) {
    for (auto& [id, result] : input->results) {
      if (absl::StrContains(id, "-back/node-01/switch/")) result.set_outcome(v1::ActionResult::OUTCOME_FAILED);
    }
  });
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT,
                  .decide = fail_switch_back,
                  .smoke_test_takes = kDescribed,
                  .archive_is_faulty = true});
  world.Run();
  ASSERT_EQ(world.rollback_outcome(), v1::OPERATION_STATE_FAILED);
  for (const HistoryEvent& event : world.history().events()) {
    if (!event.record.has_operation_ended()) continue;
    EXPECT_THAT(event.record.operation_ended().kept_out(), ElementsAre("node-01")) << event.record.operation_id();
  }
}

TEST(ReleaseAttribute, NamesTheNewReleaseAfterAnAbortDuringTheSwitch) {
  const auto abort_at_switch = WithInput([](const Operation& operation, OperationInput* input) {
    if (!operation.visits.empty() && MayHaveChanged(operation, operation.visits[0].node)) input->aborted_by = "test";
  });
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .decide = abort_at_switch});
  EXPECT_EQ(RunToEnd(&world).state(), v1::OPERATION_STATE_ABORTED);
  const auto& nodes = world.cluster().nodes();
  std::vector<std::string> releases;
  for (const v1::NodeMark& mark : nodes.begin()->second.releases.begin()->second.nodes()) {
    EXPECT_EQ(mark.release(), nodes.at(mark.node()).archive) << mark.node();
    releases.push_back(mark.release());
  }
  EXPECT_THAT(releases, UnorderedElementsAre(kSimNew, kSimOld, kSimOld));
}

TEST(WithdrawRelease, TheUpdatedNodeLeavesTheRotationAtTheVerdict) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .decide = FailingClientsAfterFirstNode()});
  world.change_watch().NoteFakedFailure();
  const v1::OperationEnded end = RunToEnd(&world);
  EXPECT_THAT(end.kept_out(), ElementsAre(NodesTested(world).front()));
  absl::Time stopped_at = absl::InfiniteFuture();
  for (const HistoryEvent& event : world.history().events()) {
    if (event.record.has_stop_requested()) stopped_at = event.at;
    const bool serves_new_release = event.kind == HistoryEvent::kServing && event.text == kSimNew;
    EXPECT_FALSE(serves_new_release && event.at > stopped_at);
    if (event.kind != HistoryEvent::kServing || event.at < stopped_at) continue;
    EXPECT_LT(event.at - stopped_at, absl::Milliseconds(200));
    break;
  }
  EXPECT_EQ(world.rollback_outcome(), v1::OPERATION_STATE_PASSED);
}

TEST(WithdrawRelease, ARollbackToAFailedReleaseStopsAtTheNodeThatIsWorse) {
  const auto decide = [](Operation operation, const ClusterView& view, OperationInput input, absl::Time now) {
    *operation.spec.mutable_rollout()->mutable_suspect_nodes() = operation.spec.nodes();
    operation.policy = PolicyOf(operation.spec);
    if (!operation.visits.empty() && operation.visits.front().ended) {
      v1::RealTrafficReport& report = input.traffic.real_traffic.emplace_back();
      report.set_node(operation.visits.front().node);
      report.set_verdict(v1::RealTrafficReport::VERDICT_WORSE);
      report.set_code(v1::RESULT_CODE_BUDGET_EXCEEDED);
    }
    return Decide(operation, view, input, now);
  };
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT,
                  .rollout = SimSetup::Rollout::kBack,
                  .targets = {"node-01", "node-02", "node-03"},
                  .decide = decide});
  const v1::OperationEnded end = RunToEnd(&world);
  EXPECT_EQ(end.code(), v1::RESULT_CODE_BUDGET_EXCEEDED);
  ASSERT_THAT(NodesTested(world), SizeIs(1));
  EXPECT_THAT(end.kept_out(), ElementsAre(NodesTested(world).front()));
}

TEST(WithdrawRelease, NotIfTooFewOthersServe) {
  const auto fail_with_a_peer_down = [decide = FailingClientsAfterFirstNode()](
                                         const Operation& operation, ClusterView view, const OperationInput& input,
                                         absl::Time now) {
    if (operation.stop.has_value()) view.nodes.at(operation.nodes.back()).report.clear_http();
    return decide(operation, view, input, now);
  };
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .min_serving = 2, .decide = fail_with_a_peer_down});
  world.change_watch().NoteFakedFailure();
  const v1::OperationEnded end = RunToEnd(&world);
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_FAILED);
  EXPECT_THAT(end.kept_out(), IsEmpty());
}

}  // namespace
}  // namespace jettyfleet
