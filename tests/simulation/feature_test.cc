// Each invariant of a single feature fires if a bug is planted for it, and is silent otherwise. Combinations of
// features in which the simulation has found a fault are run here without any trouble.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "tests/coordinator/fleet/editable_view.h"
#include "tests/simulation/calm.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/feature_invariants.h"
#include "tests/simulation/sim_world.h"

namespace jettyfleet {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

std::vector<std::string> ViolationsOfCalmRun(const SimSetup& setup) {
  SimWorld world(setup);
  world.Run();
  std::vector<std::string> violations = CheckHistory(world.history(), /*must_end=*/true);
  for (std::string& violation : CheckCalm(setup, &world)) violations.push_back(std::move(violation));
  return violations;
}

TEST(FeatureInvariants, ASwitchMustNotOutlastTheEviction) {
  SimSetup setup = {.scenario = v1::SCENARIO_ROLLOUT};
  EXPECT_THAT(ViolationsOfCalmRun(setup), IsEmpty());
  setup.bugs.tamper = [](v1::Action* action) {
    if (!action->has_switch_archive()) return true;
    action->mutable_switch_archive()->mutable_before()->set_seconds(action->switch_archive().before().seconds() + 15);
    return true;
  };
  EXPECT_THAT(ViolationsOfCalmRun(setup), Contains(StartsWith("switch-in-time:")));
}

TEST(FeatureInvariants, AllPartsOfAReleaseAreSwitchedTogether) {
  SimSetup setup = {.scenario = v1::SCENARIO_ROLLOUT, .second_part = kSimConfiguration};
  EXPECT_THAT(ViolationsOfCalmRun(setup), IsEmpty());
  setup.bugs.tamper = [](v1::Action* action) {
    if (action->has_switch_archive()) action->mutable_switch_archive()->clear_also();
    return true;
  };
  EXPECT_THAT(ViolationsOfCalmRun(setup), Contains(StartsWith("one-release:")));
}

TEST(FeatureInvariants, DataThatIsWrittenBeforeANodesTurnIsNotLeftBehind) {
  for (const absl::Duration after : {absl::ZeroDuration(), absl::Seconds(8)}) {
    SimSetup setup = {.scenario = v1::SCENARIO_ROLLOUT,
                      .second_part = kSimTree,
                      .site_data_node = "node-02",
                      .site_data_after = after};
    EXPECT_THAT(ViolationsOfCalmRun(setup), IsEmpty());
    setup.leaves_files_behind = true;
    EXPECT_THAT(ViolationsOfCalmRun(setup), IsEmpty());
    setup.leaves_files_behind = false;
    setup.bugs.tamper = [after](v1::Action* action) {
      const bool is_second_staging = action->id().find("restage") != std::string::npos;
      if (action->has_stage_archive() && (is_second_staging || after == absl::ZeroDuration())) {
        action->mutable_stage_archive()->clear_tree_rules();
      }
      return true;
    };
    EXPECT_THAT(ViolationsOfCalmRun(setup), Contains(StartsWith("site-data:")));
  }
}

TEST(CatchUp, InstallsOnlyWhatAServingNodeHas) {
  const struct {
    std::vector<std::string> sites_own_on;
    const char* archive;
    v1::OperationState outcome;
  } cases[] = {
      {{}, kSimNew, v1::OPERATION_STATE_PASSED},
      {{"node-03"}, kSimNew, v1::OPERATION_STATE_PASSED},
      {{"node-01", "node-03"}, kSimNew, v1::OPERATION_STATE_PASSED},
      {{"node-01", "node-02", "node-03"}, kSimSitesOwn, v1::OPERATION_STATE_PASSED},
      {{"node-01", "node-02"}, kSimOld, v1::OPERATION_STATE_REFUSED},
  };
  for (const auto& one : cases) {
    // The coordinator dies after each of the first records in turn. Zero stands for a run without that.
    for (int append = 0; append < 14; ++append) {
      SCOPED_TRACE(testing::Message() << testing::PrintToString(one.sites_own_on) << ", record " << append);
      SimWorld world({.scenario = v1::SCENARIO_ROLLOUT,
                      .rollout = SimSetup::Rollout::kCatchUp,
                      .targets = {"node-03"},
                      .sites_own_on = one.sites_own_on});
      if (append > 0) world.KillAtAppend(append, /*before=*/false, absl::Seconds(3));
      world.Run();
      EXPECT_EQ(world.outcome(), one.outcome);
      EXPECT_EQ(world.cluster().node("node-03").archive, one.archive);
      EXPECT_EQ(world.cluster().Serves("node-03"), one.outcome == v1::OPERATION_STATE_PASSED);
    }
  }
}

TEST(FeatureInvariants, APassedRolloutAllowsOnlyItsOwnRelease) {
  SimSetup setup = {.scenario = v1::SCENARIO_ROLLOUT, .few_answers = true};
  EXPECT_THAT(ViolationsOfCalmRun(setup), IsEmpty());
  setup.bugs.tamper = [](v1::Action* action) {
    const auto& allowed = action->mark_releases().allowed();
    if (allowed.size() == 1) action->mutable_mark_releases()->add_allowed(kSimOld);
    return true;
  };
  EXPECT_THAT(ViolationsOfCalmRun(setup), Contains(HasSubstr("still allows the earlier release")));
}

TEST(FeatureInvariants, AReleaseThatFailsItsSmokeTestGetsNoClients) {
  SimSetup setup = {.scenario = v1::SCENARIO_ROLLOUT, .smoke_test_takes = absl::Seconds(1), .archive_is_faulty = true};
  EXPECT_THAT(ViolationsOfCalmRun(setup), IsEmpty());
  setup.decide = [](Operation operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
    operation.spec.mutable_rollout()->set_smoke_test(v1::SMOKE_TEST_MODE_OFF);
    return Decide(operation, view, input, now);
  };
  EXPECT_THAT(ViolationsOfCalmRun(setup), Contains(StartsWith("smoke-first:")));
}

TEST(FeatureInvariants, ASmokeTestMayTakeLongerThanTheLeaseAndTheStepDeadline) {
  EXPECT_THAT(ViolationsOfCalmRun({.scenario = v1::SCENARIO_ROLLOUT,
                                   .lease = absl::Seconds(40),
                                   .smoke_test_takes = absl::Seconds(55),
                                   .archive_is_faulty = true}),
              IsEmpty());
}

TEST(FeatureInvariants, AVirtualIpStaysAwayFromAFaultyReleaseUntilItIsRolledBack) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT,
                  .targets = {"node-01"},
                  .address_node = "node-01",
                  .address_follows_jetty = true,
                  .archive_is_faulty = true});
  world.Run();
  ASSERT_EQ(world.rollback_outcome(), v1::OPERATION_STATE_PASSED);
  bool has_faulty_release = false;
  for (const HistoryEvent& event : world.history().events()) {
    if (event.kind == HistoryEvent::kBegun && event.action.has_switch_archive()) {
      has_faulty_release = event.action.switch_archive().sha256() == kSimNew;
    }
    EXPECT_FALSE(has_faulty_release &&
                 event.record.action_issued().action().remove_cib_lease().lease_id().ends_with("-ip"));
  }
}

TEST(FeatureInvariants, NoNodeLeavesWhileAnAlertFires) {
  SimSetup setup = {.alert_lasts = absl::Minutes(3)};
  EXPECT_THAT(ViolationsOfCalmRun(setup), IsEmpty());
  setup.decide = [](const Operation& operation, const ClusterView& view, OperationInput input, absl::Time now) {
    input.alerts.clear();
    return Decide(operation, view, input, now);
  };
  EXPECT_THAT(ViolationsOfCalmRun(setup), Contains(StartsWith("alert:")));
}

TEST(FeatureInvariants, AScheduleKeepsToItsWindow) {
  // Three nodes take longer than the window.
  SimSetup setup = {.start_time = absl::Seconds(60), .window = absl::Minutes(2)};
  EXPECT_THAT(ViolationsOfCalmRun(setup), IsEmpty());
  setup.decide = [](Operation operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
    operation.spec.clear_closes_at();
    return Decide(operation, view, input, now);
  };
  EXPECT_THAT(ViolationsOfCalmRun(setup), Contains(StartsWith("window:")));
}

TEST(FeatureInvariants, ASlowStartThatNobodyHasMeasuredNeedsNoOption) {
  SimWorld world({.targets = {"node-01"}, .start_time = absl::Seconds(200)});
  Editable(&world.coordinator().view())->start_times.clear();
  world.Run();
  EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), IsEmpty());
}

TEST(FeatureInvariants, ANodeGetsTheTimeThatItsStartIsKnownToTake) {
  const SimSetup setup = {.targets = {"node-01"}, .start_time = absl::Seconds(330)};
  EXPECT_THAT(ViolationsOfCalmRun(setup), IsEmpty());
  SimWorld world(setup);
  Editable(&world.coordinator().view())->start_times.clear();
  world.Run();
  EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), Contains(StartsWith("time-to-start:")));
}

TEST(FeatureInvariants, TheVirtualAddressLeavesFirst) {
  SimSetup setup = {.targets = {"node-01"}, .address_node = "node-01", .address_follows_jetty = true};
  EXPECT_THAT(ViolationsOfCalmRun(setup), IsEmpty());
  setup.bugs.see = [](ClusterView* view) {
    for (auto& [name, node] : view->nodes) node.report.mutable_cib()->clear_primitives();
  };
  EXPECT_THAT(ViolationsOfCalmRun(setup), Contains(HasSubstr("while it has the virtual IP")));
}

TEST(FeaturesTogether, ADrillPassesAlthoughItsFaultsMeetTransitions) {
  for (const v1::Scenario scenario : {v1::SCENARIO_SLOW_STOP, v1::SCENARIO_UNIT_KILL, v1::SCENARIO_UNIT_FREEZE,
                                      v1::SCENARIO_PEER_PARTITION, v1::SCENARIO_NODE_CRASH}) {
    SimSetup setup = {.scenario = scenario};
    setup.trouble.fault_meets_transition = 75;
    SimWorld world(setup);
    world.Run();
    SCOPED_TRACE(v1::Scenario_Name(scenario));
    EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), IsEmpty());
    EXPECT_EQ(world.outcome(), v1::OPERATION_STATE_PASSED);
    EXPECT_TRUE(absl::c_any_of(world.history().events(), [](const HistoryEvent& event) {
      return event.record.action_ended().result().in_transition();
    }));
  }
}

TEST(FeaturesTogether, ADrillEndsAndSaysWhyIfEveryFaultMeetsATransition) {
  for (const v1::Scenario scenario : {v1::SCENARIO_SLOW_STOP, v1::SCENARIO_UNIT_KILL, v1::SCENARIO_NODE_CRASH}) {
    SimSetup setup = {.scenario = scenario};
    setup.trouble.fault_meets_transition = 100;
    SimWorld world(setup);
    world.Run();
    SCOPED_TRACE(v1::Scenario_Name(scenario));
    EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), IsEmpty());
    EXPECT_NE(world.outcome(), v1::OPERATION_STATE_PASSED);
    std::vector<std::string> reasons;
    for (const HistoryEvent& event : world.history().events()) {
      if (event.record.has_stop_requested()) reasons.push_back(event.record.stop_requested().reason());
    }
    EXPECT_THAT(reasons, Contains(HasSubstr("because Pacemaker was in a transition at each attempt")));
  }
}

TEST(FeaturesTogether, ARequestLostToAMovingAddressFailsNoDrillAfterARestartOfTheCoordinator) {
  const SimSetup setup = {.address_node = "node-01", .address_follows_jetty = true};
  SimWorld undisturbed(setup);
  undisturbed.Run();
  ASSERT_EQ(undisturbed.outcome(), v1::OPERATION_STATE_PASSED);
  constexpr int kAppendsBetweenTries = 7;
  for (int append = 1; append < undisturbed.appends(); append += kAppendsBetweenTries) {
    SimWorld world(setup);
    world.KillAtAppend(append, /*before=*/false, absl::Seconds(2));
    world.Run();
    EXPECT_EQ(world.outcome(), v1::OPERATION_STATE_PASSED) << "killed at append " << append;
  }
}

TEST(FeatureInvariants, ARolloutTriesToNarrowTheRuleBeforeItPasses) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT});
  world.Run();
  EXPECT_THAT(CheckFeatureInvariants(world.history()), IsEmpty());
  History without_marks;
  for (const HistoryEvent& event : world.history().events()) {
    if (!event.record.action_issued().action().has_mark_releases()) without_marks.Add(event.at, event.kind) = event;
  }
  EXPECT_THAT(CheckFeatureInvariants(without_marks), Contains(StartsWith("narrowed:")));
}

History DrainThatIsStillHeld(bool undo_was_sent, absl::Duration connected_after) {
  History history;
  const auto send = [&history](v1::LbServerFact::AdminState state) {
    HistoryEvent& sent = history.Add(SimWorld::Start(), HistoryEvent::kSent);
    sent.host = kSimSecondBalancer;
    sent.action.mutable_set_lb_server()->set_lease_id("jettyfleet-lease");
    sent.action.mutable_set_lb_server()->set_state(state);
  };
  send(v1::LbServerFact::ADMIN_STATE_DRAIN);
  if (undo_was_sent) send(v1::LbServerFact::ADMIN_STATE_READY);
  HistoryEvent& held = history.Add(SimWorld::Start() + absl::Minutes(1), HistoryEvent::kStillHeld, "jettyfleet-lease");
  held.host = kSimSecondBalancer;
  held.since = SimWorld::Start() + connected_after;
  return history;
}

TEST(FeatureInvariants, EveryReachableBalancerGetsItsUndo) {
  EXPECT_THAT(CheckFeatureInvariants(DrainThatIsStillHeld(/*undo_was_sent=*/false, -absl::Seconds(1))),
              Contains(AllOf(StartsWith("undo-each:"), HasSubstr(kSimSecondBalancer))));
  EXPECT_THAT(CheckFeatureInvariants(DrainThatIsStillHeld(/*undo_was_sent=*/true, -absl::Seconds(1))), IsEmpty());
  EXPECT_THAT(CheckFeatureInvariants(DrainThatIsStillHeld(/*undo_was_sent=*/false, absl::Seconds(50))), IsEmpty());
}

TEST(FeaturesTogether, NodeOutRemovesItsRuleForTheVirtualAddress) {
  EXPECT_THAT(ViolationsOfCalmRun({.scenario = v1::SCENARIO_ROLLOUT,
                                   .rollout = SimSetup::Rollout::kNodeOut,
                                   .targets = {"node-01"},
                                   .address_node = "node-01"}),
              IsEmpty());
}

TEST(FeaturesTogether, ARolloutBehindCheckPortsDoesWithoutANodeThatIsOff) {
  EXPECT_THAT(ViolationsOfCalmRun({.nodes = 4,
                                   .clone_max = 4,
                                   .scenario = v1::SCENARIO_ROLLOUT,
                                   .off_node = "node-04",
                                   .off_for = absl::Minutes(4),
                                   .has_check_port = true}),
              IsEmpty());
}

TEST(FeaturesTogether, DefaultLimitsCoverTheSlowestBalancerThatADescriptionAllows) {
  // A schedule cannot set any limit.
  EXPECT_THAT(ViolationsOfCalmRun({.targets = {"node-01"},
                                   .check_interval = absl::Seconds(100),
                                   .has_check_port = true,
                                   .window = absl::Hours(8)}),
              IsEmpty());
}

TEST(FeaturesTogether, TheDrillThatStopsTheUnitWaitsForASlowStop) {
  EXPECT_THAT(
      ViolationsOfCalmRun({.scenario = v1::SCENARIO_UNIT_STOP, .targets = {"node-01"}, .stop_time = absl::Seconds(80)}),
      IsEmpty());
}

TEST(FeaturesTogether, ATaskMayOutlastTheRuleForTheVirtualAddress) {
  // The seed decides how long the task takes, and whether the node reboots.
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    EXPECT_THAT(ViolationsOfCalmRun({.seed = seed,
                                     .scenario = v1::SCENARIO_ROLLOUT,
                                     .rollout = SimSetup::Rollout::kTask,
                                     .lease = absl::Seconds(40),
                                     .targets = {"node-02"},
                                     .address_node = "node-02"}),
                IsEmpty())
        << "seed " << seed;
  }
}

// Watches for the rule that keeps the virtual IP off node-01, and puts it into the CIB again after the last node.
void WriteAddressRuleBack(v1::CibEntryFact rule, SimWorld* world) {
  const auto& cib = world->cluster().node("node-02").cib;
  if (const auto found = cib.find("jettyfleet-d1-node-01-ip"); found != cib.end()) rule = found->second;
  if (!rule.id().empty() && world->coordinator().runner()->operation().AllVisited()) {
    return world->cluster().PutEntry("node-02", rule);
  }
  world->events().After(absl::Milliseconds(50), [rule, world] { WriteAddressRuleBack(rule, world); });
}

TEST(FeaturesTogether, AnAddressRuleThatComesBackIsRemovedAgain) {
  SimWorld world({.targets = {"node-01"}, .address_node = "node-01", .address_follows_jetty = true});
  WriteAddressRuleBack({}, &world);
  world.Run();
  EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), IsEmpty());
  EXPECT_EQ(world.outcome(), v1::OPERATION_STATE_PASSED);
}

TEST(FeaturesTogether, ARollbackDoesNotCountOnACheckPortThatHasJustOpened) {
  SimWorld world({.scenario = v1::SCENARIO_ROLLOUT,
                  .rollout = SimSetup::Rollout::kBack,
                  .min_serving = 2,
                  .targets = {"node-01"},
                  .check_interval = absl::Seconds(15),
                  .fall = 1,
                  .has_check_port = true});
  // The balancer has just seen the port closed when it opens, and needs two more checks to take the node back.
  world.balancers().check_ports().front()->Hold("node-03", v1::LbServerFact::ADMIN_STATE_MAINT, "jettyfleet-d0-lb",
                                                "d0", absl::Seconds(16), /*until_checked=*/false);
  world.Run();
  EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), IsEmpty());
  EXPECT_EQ(world.outcome(), v1::OPERATION_STATE_PASSED);
}

TEST(Drains, RequestsThatSurviveMaintAreAwaitedThereAndNotBefore) {
  SimWorld world({.requests_survive_maint = true});
  world.Run();
  EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), IsEmpty());
  EXPECT_EQ(world.outcome(), v1::OPERATION_STATE_PASSED);
  absl::Time drained_at;
  absl::Duration longest_drain;
  for (const HistoryEvent& event : world.history().events()) {
    const v1::NodeStep step = event.record.step_entered().step();
    if (step == v1::NODE_STEP_DRAIN) drained_at = event.at;
    if (step == v1::NODE_STEP_MAINT) {
      EXPECT_LT(event.at - drained_at, absl::Seconds(1));
    }
    longest_drain = std::max(longest_drain, FromProto(event.record.node_ended().report().drain()));
  }
  EXPECT_GT(longest_drain, absl::Seconds(1));
}

TEST(OtherBalancers, NoInstanceIsStoppedBehindABalancerThatIgnoresTheDrain) {
  for (const SimSetup& setup : {SimSetup{}, SimSetup{.has_check_port = true}, SimSetup{.has_driver = true}}) {
    SimWorld world(setup);
    world.balancers().BackendsOf().front()->ignores_drain = true;
    world.Run();
    EXPECT_THAT(CheckCalm(setup, &world), Contains(AllOf(HasSubstr("FAILED"), HasSubstr("still gets requests"))));
    EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), IsEmpty());
    for (const HistoryEvent& event : world.history().events()) EXPECT_FALSE(event.action.has_evict_node());
  }
}

TEST(OtherBalancers, TheNextNodeWaitsUntilTheLastOneGetsRequestsAgain) {
  // The balancer avoids a frozen node until two checks have passed, and its driver says nothing of that.
  const SimSetup setup = {.scenario = v1::SCENARIO_UNIT_FREEZE, .fall = 1, .has_driver = true};
  SimWorld world(setup);
  SimBalancer& balancer = world.balancer();
  balancer.on_changed = [&balancer, notify = balancer.on_changed] {
    balancer.check_interval = absl::Hours(1);
    notify();
  };
  world.Run();
  EXPECT_THAT(CheckCalm(setup, &world),
              Contains(HasSubstr("has received no request through the load balancer for 3m")));
  int faults = 0;
  for (const HistoryEvent& event : world.history().events()) {
    faults += event.kind == HistoryEvent::kBegun && event.action.has_freeze_unit();
  }
  EXPECT_EQ(faults, 1);
}

}  // namespace
}  // namespace jettyfleet
