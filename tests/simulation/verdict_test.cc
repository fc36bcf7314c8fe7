// Shows in simulated rollouts that neither a failure of the entire site nor a long first start is blamed on the
// release.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "coordinator/rolling/decide.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/exposure_watch.h"
#include "tests/simulation/sim_operator.h"
#include "tests/simulation/sim_world.h"
#include "tests/simulation/transcript.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

struct RolloutRun {
  // This has the end of each operation, so a rollback adds a second entry.
  std::vector<v1::OperationEnded> ends;
  std::vector<std::string> evicted;
  absl::Duration length;
  absl::Duration stopped_after;
  // These belong to the first node that was returned to its clients because of trouble elsewhere.
  absl::Duration postponed_after;
  std::string why_postponed;
};

RolloutRun RunRolloutOn(SimSetup setup) {
  setup.scenario = v1::SCENARIO_ROLLOUT;
  SimWorld world(setup);
  world.Run();
  // The invariants are those of a single operation, to which readmission adds its own.
  if (!setup.has_readmission) {
    EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), IsEmpty());
  }
  RolloutRun run;
  for (const HistoryEvent& event : world.history().events()) {
    if (event.kind != HistoryEvent::kDurable) continue;
    run.length = event.at - SimWorld::Start();
    if (event.record.has_stop_requested() && run.ends.empty()) run.stopped_after = run.length;
    if (event.record.milestone_reached().step() == v1::NODE_STEP_POSTPONED && run.why_postponed.empty()) {
      run.postponed_after = run.length;
      run.why_postponed = event.record.why();
    }
    if (event.record.has_operation_ended()) run.ends.push_back(event.record.operation_ended());
    const v1::ActionIssued& issued = event.record.action_issued();
    if (issued.action().has_evict_node()) run.evicted.push_back(issued.node());
  }
  return run;
}

TEST(Verdict, AShortOutageAtAnyTimeOnlyDelaysTheRollout) {
  for (const int clients : {0, 4}) {
    for (absl::Duration after = absl::Seconds(4); after < absl::Seconds(70); after += absl::Milliseconds(700)) {
      const RolloutRun run = RunRolloutOn(
          {.outage_after = after, .outage_lasts = absl::Seconds(12), .clients = {.requests_per_second = clients}});
      ASSERT_THAT(run.ends, SizeIs(1)) << after << ": " << run.ends[0].reason();
      EXPECT_EQ(run.ends[0].state(), v1::OPERATION_STATE_PASSED) << after << ": " << run.ends[0].reason();
    }
  }
}

TEST(Verdict, OneSlowHealthCheckAtAnyTimeDoesNotStopARolloutWithoutSpareCapacity) {
  for (const char* const node : {"node-01", "node-03"}) {
    for (absl::Duration after = absl::Seconds(4); after < absl::Seconds(70); after += absl::Milliseconds(1900)) {
      const RolloutRun run = RunRolloutOn({.min_serving = 2, .slow_health_checks = {{node, after, absl::Seconds(2)}}});
      EXPECT_EQ(run.ends.at(0).state(), v1::OPERATION_STATE_PASSED) << after << ": " << run.ends[0].reason();
    }
  }
}

TEST(Verdict, APeerWhoseHealthChecksKeepTimingOutPostponesTheNodeWithinSeconds) {
  int postponed = 0;
  for (absl::Duration after = absl::Seconds(4); after < absl::Seconds(30); after += absl::Seconds(1)) {
    const RolloutRun run =
        RunRolloutOn({.min_serving = 2, .slow_health_checks = {{"node-03", after, absl::Minutes(10)}}});
    EXPECT_NE(run.ends.at(0).state(), v1::OPERATION_STATE_PASSED) << after;
    if (!absl::StrContains(run.why_postponed, "min_serving is 2; the health check fails on node-03")) continue;
    ++postponed;
    EXPECT_LT(run.postponed_after - after, absl::Seconds(5)) << after;
  }
  EXPECT_GT(postponed, 0);
}

TEST(Verdict, PeersThatDoNotRespondDoNotGetTheTimeOfAnOutage) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .stop_time = absl::Seconds(25)});
  SimOperator person(&world, v1::ON_FAILURE_ROLLBACK);
  world.RunFor(absl::Seconds(3));
  ASSERT_TRUE(person.Run("rollout start sim --archive app:2").ok());
  // The first node is still stopping at the end of this time.
  world.RunFor(absl::Seconds(15));
  for (const char* const node : {"node-01", "node-02", "node-03"}) world.cluster().SetHealthCheckTimesOut(node, true);
  world.RunFor(absl::Seconds(5));

  std::vector<std::string> reasons;
  for (const HistoryEvent& event : world.history().events()) {
    if (event.kind == HistoryEvent::kDurable && event.record.milestone_reached().step() == v1::NODE_STEP_POSTPONED)
      reasons.push_back(event.record.why());
  }
  EXPECT_THAT(reasons, ElementsAre(HasSubstr("min_serving is 1; the health check fails on")));
}

TEST(Verdict, AShortOutageDoesNotUseUpTheTimeOfReadyForNext) {
  for (absl::Duration after = absl::Seconds(10); after < absl::Seconds(24); after += absl::Seconds(1)) {
    const RolloutRun run =
        RunRolloutOn({.longest_fill = absl::Seconds(4), .outage_after = after, .outage_lasts = absl::Seconds(15)});
    ASSERT_THAT(run.ends, SizeIs(1)) << after << ": " << run.ends[0].reason();
    EXPECT_EQ(run.ends[0].state(), v1::OPERATION_STATE_PASSED) << after << ": " << run.ends[0].reason();
  }
}

TEST(Verdict, AnInstanceThatAnOutageHasBrokenAtItsStartIsStartedAgainByFollowingStatus) {
  int paused = 0;
  for (absl::Duration after = absl::Seconds(2); after < absl::Seconds(70); after += absl::Seconds(2)) {
    SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .start_needs_database = true, .has_readmission = true});
    SimOperator person(&world, v1::ON_FAILURE_ROLLBACK);
    world.RunFor(absl::Seconds(3));
    ASSERT_TRUE(person.Run("rollout start sim --archive app:2").ok());
    world.RunFor(after);
    world.cluster().SetDatabaseAway(true);
    world.RunFor(absl::Seconds(10));
    world.cluster().SetDatabaseAway(false);
    world.RunFor(absl::Minutes(4));
    person.BeginFollowingOperation();
    if (const std::string next = person.NextCommand(); !next.empty()) {
      ++paused;
      ASSERT_THAT(next, HasSubstr("deploy --continue")) << after;
      ASSERT_TRUE(person.Run(std::string(absl::StripPrefix(next, "jettyfleet "))).ok()) << after;
    }
    world.RunFor(absl::Minutes(4));
    EXPECT_EQ(person.NextCommand(), "") << after;
    for (const auto& [name, node] : world.cluster().nodes()) {
      EXPECT_TRUE(node.serves == kSimNew && world.cluster().Serves(name)) << name << " after " << after;
    }
  }
  EXPECT_GT(paused, 0);
}

TEST(Verdict, AnOutageBeforeTheStartDoesNotExcuseABadRelease) {
  const RolloutRun run =
      RunRolloutOn({.archive_is_bad = true, .outage_after = absl::Seconds(3), .outage_lasts = absl::Seconds(2)});
  ASSERT_THAT(run.ends, SizeIs(2)) << run.ends[0].reason();
  EXPECT_THAT(run.ends[0].remark_codes(), Contains(v1::REMARK_CODE_SITE_PROBLEM));
  EXPECT_EQ(run.ends[1].state(), v1::OPERATION_STATE_PASSED);
}

TEST(Verdict, ALongOutagePausesTheRolloutWithoutARollback) {
  const RolloutRun run = RunRolloutOn(
      {.outage_after = absl::Seconds(20), .outage_lasts = absl::Minutes(4), .clients = {.requests_per_second = 4}});
  ASSERT_THAT(run.ends, SizeIs(1));
  EXPECT_EQ(run.ends[0].code(), v1::RESULT_CODE_SITE_PROBLEM);
  EXPECT_THAT(run.ends[0].remark_codes(), Contains(v1::REMARK_CODE_PAUSED_AFTER_FAILURE));
  EXPECT_THAT(run.ends[0].kept_out(), IsEmpty());
}

TEST(Verdict, AMigrationOutlastsTheStepDeadlineAndTheLease) {
  const RolloutRun run = RunRolloutOn({.migration_time = absl::Minutes(6)});
  ASSERT_THAT(run.ends, SizeIs(1));
  EXPECT_EQ(run.ends[0].state(), v1::OPERATION_STATE_PASSED) << run.ends[0].reason();
  EXPECT_GT(run.length, absl::Minutes(6));
}

TEST(Verdict, ANodeThatServesAgainWaitsForTheMigrationOnAnotherNodeOfItsGroup) {
  const RolloutRun run =
      RunRolloutOn({.nodes = 5, .clone_max = 5, .max_unavailable = 2, .migration_time = absl::Minutes(6)});
  ASSERT_THAT(run.ends, SizeIs(1)) << run.ends[0].reason();
  EXPECT_EQ(run.ends[0].state(), v1::OPERATION_STATE_PASSED) << run.ends[0].reason();
}

TEST(Verdict, AnOutageOfAllNodesIsRepairedAlthoughNoLoadBalancerConfirmsIt) {
  const std::vector<std::string> all = {"node-01", "node-02", "node-03"};
  const SimSetup setups[] = {{.sick = all, .check_interval = absl::Seconds(20)}, {.sick = all, .has_check_port = true}};
  for (const SimSetup& setup : setups) {
    const RolloutRun run = RunRolloutOn(setup);
    ASSERT_THAT(run.ends, SizeIs(1));
    EXPECT_EQ(run.ends[0].state(), v1::OPERATION_STATE_PASSED) << setup.has_check_port << ": " << run.ends[0].reason();
  }
}

TEST(Verdict, ARollbackLeavesOutALaterNodeThatHasLeftTheCluster) {
  for (absl::Duration after = absl::Seconds(3); after < absl::Seconds(9); after += absl::Milliseconds(250)) {
    SimWorld world({.nodes = 4,
                    .clone_max = 4,
                    .scenario = v1::SCENARIO_ROLLOUT,
                    .rollout = SimSetup::Rollout::kBack,
                    .targets = {"node-01", "node-03"}});
    world.events().After(after, [&world] { world.RemoveNode("node-03", /*agent_too=*/false); });
    world.Run();
    ASSERT_EQ(world.outcome(), v1::OPERATION_STATE_PASSED) << Transcript(world.history(), SimWorld::Start());
  }
}

TEST(Verdict, TheNodeThatIsStillStartingStopsItsGroupAndNothingIsRolledBack) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    const RolloutRun run = RunRolloutOn({.seed = seed,
                                         .nodes = 5,
                                         .clone_max = 5,
                                         .max_unavailable = 2,
                                         .migration_time = absl::Minutes(11),
                                         .has_readmission = true});
    ASSERT_THAT(run.ends, SizeIs(1)) << seed;
    EXPECT_EQ(run.ends[0].code(), v1::RESULT_CODE_STILL_STARTING) << run.ends[0].reason();
  }
}

Decision DecideWithShortStartDeadline(Operation operation, const ClusterView& view, const OperationInput& input,
                                      absl::Time now) {
  const bool is_starting = operation.Current() != nullptr && operation.Current()->step >= v1::NODE_STEP_RESTORE;
  if (is_starting && !operation.is_stopped()) operation.spec.mutable_step_deadline()->set_seconds(1);
  return Decide(operation, view, input, now);
}

TEST(Verdict, ARollbackThatMissesItsDeadlineFailsIfTheLoadBalancerNeverConfirmsItsNode) {
  const auto with_server_down = [](const Operation& operation, ClusterView view, const OperationInput& input,
                                   absl::Time now) {
    if (operation.is_stopped() && operation.Current() != nullptr) {
      for (auto& [name, balancer] : view.load_balancers) {
        for (v1::LbServerFact& server : *balancer.report.mutable_lb_servers()) {
          if (server.node() == "node-01") server.set_server_state(v1::LbServerFact::SERVER_STATE_FAILING);
        }
      }
    }
    return DecideWithShortStartDeadline(operation, view, input, now);
  };
  const RolloutRun run =
      RunRolloutOn({.rollout = SimSetup::Rollout::kBack, .targets = {"node-01"}, .decide = with_server_down});
  ASSERT_THAT(run.ends, SizeIs(1));
  EXPECT_EQ(run.ends[0].state(), v1::OPERATION_STATE_FAILED);
  EXPECT_THAT(run.ends[0].reason(), testing::HasSubstr("node-01: the instance had not recovered 1s after"));
}

TEST(Verdict, ARollbackThatMissesItsDeadlinePassesOnceItsNodeHasClients) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const RolloutRun run = RunRolloutOn({.seed = seed,
                                         .rollout = SimSetup::Rollout::kBack,
                                         .targets = {"node-01"},
                                         .check_interval = absl::Seconds(5),
                                         .decide = DecideWithShortStartDeadline,
                                         .has_check_port = true});
    ASSERT_THAT(run.ends, SizeIs(1));
    EXPECT_EQ(run.ends[0].state(), v1::OPERATION_STATE_PASSED);
    EXPECT_THAT(run.ends[0].reason(), HasSubstr("--step-deadline"));
  }
}

TEST(Verdict, TheBanOfAVirtualIpIsNoStrayEntryBetweenARolloutAndItsRollback) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT,
                  .targets = {"node-01"},
                  .address_node = "node-01",
                  .address_follows_jetty = true,
                  .archive_is_faulty = true,
                  .has_readmission = true});
  SimOperator person(&world, v1::ON_FAILURE_ROLLBACK);
  world.RunFor(absl::Seconds(3));
  ASSERT_TRUE(person.Run("rollout start sim --archive app:2").ok());
  for (int second = 0; second < 180; ++second) {
    world.RunFor(absl::Seconds(1));
    person.BeginFollowingOperation();
  }
  std::vector<std::string> order;
  for (const HistoryEvent& event : world.history().events()) {
    if (event.kind != HistoryEvent::kBegun) continue;
    if (event.action.has_switch_archive()) order.push_back("switch");
    if (event.action.remove_cib_lease().lease_id().ends_with("-ip")) order.push_back("unban");
  }
  ASSERT_GE(order.size(), 3);
  order.resize(3);
  EXPECT_THAT(order, ElementsAre("switch", "switch", "unban"));
}

TEST(Verdict, AnOutageOfAllNodesIsRepairedWheneverTheLoadBalancerConfirmsIt) {
  for (absl::Duration interval = absl::Seconds(3); interval < absl::Seconds(10); interval += absl::Milliseconds(100)) {
    const RolloutRun run = RunRolloutOn({.sick = {"node-01", "node-02", "node-03"}, .check_interval = interval});
    ASSERT_THAT(run.ends, SizeIs(1)) << interval;
    EXPECT_EQ(run.ends[0].state(), v1::OPERATION_STATE_PASSED) << interval << ": " << run.ends[0].reason();
  }
}

TEST(Verdict, AStartThatOutlastsItsDeadlineIsLeftRunning) {
  const RolloutRun run = RunRolloutOn({.migration_time = absl::Minutes(11), .has_readmission = true});
  ASSERT_THAT(run.ends, SizeIs(1));
  EXPECT_EQ(run.ends[0].code(), v1::RESULT_CODE_STILL_STARTING);
  EXPECT_THAT(run.ends[0].reason(), HasSubstr("still starting after 10m (--start-deadline)"));
  EXPECT_THAT(run.evicted, SizeIs(1));
  EXPECT_THAT(run.ends[0].kept_out(), ElementsAre(run.evicted[0]));
}

TEST(Verdict, StatusNamesNoCommandUntilALongStartIsOver) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .migration_time = absl::Minutes(12), .has_readmission = true});
  SimOperator person(&world, v1::ON_FAILURE_ROLLBACK);
  world.RunFor(absl::Seconds(3));
  ASSERT_TRUE(person.Run("rollout start sim --archive app:2").ok());
  world.RunFor(absl::Minutes(11));
  EXPECT_EQ(world.coordinator().Holder(), "");
  EXPECT_EQ(person.NextCommand(), "");
  world.RunFor(absl::Minutes(3));
  EXPECT_THAT(person.NextCommand(), HasSubstr("deploy --continue"));
}

// Agents report their changes meanwhile, and automatic rollbacks begin.
void RunUnattended(absl::Duration duration, SimWorld* world, SimOperator* person) {
  for (; duration > absl::ZeroDuration(); duration -= absl::Seconds(2)) {
    for (const auto& [host, agent] : world->agents()) agent->ReportChanges();
    person->BeginFollowingOperation();
    world->RunFor(absl::Seconds(2));
  }
}

TEST(Verdict, ACanaryThatWasOffDuringTheSecondAttemptServesAndIsRolledBackWithItsPeers) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .has_readmission = true});
  SimOperator person(&world, v1::ON_FAILURE_ROLLBACK);
  const auto transcript = [&world] { return Transcript(world.history(), SimWorld::Start()); };
  const SimCluster::Node& canary = world.cluster().nodes().at("node-01");
  world.RunFor(absl::Seconds(3));
  ASSERT_TRUE(person.Run("rollout start sim --archive app:2").ok());
  for (int i = 0; i < 120 && !(canary.serves == kSimNew && world.balancers().GetsClients("node-01")); ++i) {
    world.RunFor(absl::Seconds(1));
  }
  world.RunFor(absl::Seconds(2));
  world.cluster().StopUnit("node-01");
  world.cluster().StopCluster("node-01");
  RunUnattended(absl::Minutes(5), &world, &person);
  ASSERT_TRUE(person.Run("rollout start sim --archive app:2").ok()) << transcript();
  RunUnattended(absl::Minutes(1), &world, &person);
  EXPECT_EQ(person.NextCommand(), "");

  world.cluster().StartCluster("node-01");
  RunUnattended(absl::Minutes(1), &world, &person);
  // The canary has not failed, so it returns without a command.
  ASSERT_EQ(person.NextCommand(), "") << transcript();
  ASSERT_THAT(CheckOneGoodRelease(&world), IsEmpty()) << transcript();
  EXPECT_EQ(canary.serves, kSimNew);

  ASSERT_TRUE(person.Run("rollout rollback").ok());
  RunUnattended(absl::Minutes(2), &world, &person);
  EXPECT_THAT(CheckOneGoodRelease(&world), IsEmpty()) << transcript();
  EXPECT_EQ(canary.serves, kSimOld);
}

TEST(Verdict, ANodeThatMissedTwoDeploymentsIsRolledBackWithItsPeersTwice) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT, .has_readmission = true});
  SimOperator person(&world, v1::ON_FAILURE_ROLLBACK);
  const auto transcript = [&world] { return Transcript(world.history(), SimWorld::Start()); };
  world.cluster().StopUnit("node-03");
  world.cluster().StopCluster("node-03");
  RunUnattended(absl::Seconds(20), &world, &person);
  for (const char* command : {"rollout start sim --archive app:2", "rollout start sim --archive app:3"}) {
    ASSERT_TRUE(person.Run(command).ok()) << transcript();
    RunUnattended(absl::Minutes(1), &world, &person);
  }
  world.cluster().StartCluster("node-03");
  RunUnattended(absl::Minutes(1), &world, &person);
  ASSERT_EQ(world.cluster().nodes().at("node-03").serves, kSimCorrected) << transcript();

  for (const char* release : {kSimNew, kSimOld}) {
    ASSERT_TRUE(person.Run("rollout rollback").ok());
    RunUnattended(absl::Minutes(1), &world, &person);
    ASSERT_THAT(CheckOneGoodRelease(&world), IsEmpty()) << transcript();
    EXPECT_EQ(world.cluster().nodes().at("node-03").serves, release);
  }
}

TEST(Verdict, ANodeThatWasCutOffDuringItsRollbackReturnsByItself) {
  for (const bool has_check_port : {false, true}) {
    for (const int seconds : {2, 4, 6, 60}) {
      SimWorld world({.scenario = v1::SCENARIO_ROLLOUT,
                      .unit_lives = absl::ZeroDuration(),
                      .has_check_port = has_check_port,
                      .has_readmission = true});
      SimOperator person(&world, v1::ON_FAILURE_ROLLBACK);
      world.RunFor(absl::Seconds(3));
      ASSERT_TRUE(person.Run("rollout start sim --archive app:2").ok());
      for (int i = 0; i < 120 && !world.coordinator().Holder().empty(); ++i) world.RunFor(absl::Seconds(1));
      ASSERT_EQ(world.cluster().nodes().at("node-01").archive, kSimNew);
      world.cluster().Partition({"node-01"});
      world.RunFor(absl::Seconds(5));
      person.BeginFollowingOperation();
      world.RunFor(absl::Seconds(seconds));
      EXPECT_EQ(person.NextCommand(), "");
      world.cluster().Heal(/*away_side_wins=*/false);
      RunUnattended(absl::Minutes(1), &world, &person);
      EXPECT_EQ(person.NextCommand(), "");
      const std::string transcript = Transcript(world.history(), SimWorld::Start());
      ASSERT_THAT(transcript, HasSubstr("left out: it is offline"));
      ASSERT_THAT(CheckOneGoodRelease(&world), IsEmpty()) << transcript;
    }
  }
}

TEST(Verdict, AReleaseThatAnswersWithAnErrorGetsNoMoreTime) {
  const RolloutRun run = RunRolloutOn({.archive_is_bad = true, .migration_time = absl::Seconds(1)});
  ASSERT_THAT(run.ends, SizeIs(2));
  EXPECT_THAT(run.ends[0].reason(), HasSubstr("had not recovered 1m after"));
  EXPECT_EQ(run.ends[1].state(), v1::OPERATION_STATE_PASSED);
}

}  // namespace
}  // namespace jettyfleet
