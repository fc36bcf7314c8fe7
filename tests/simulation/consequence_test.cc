// Shows on simulated sites that every kind of change treats a failing node alike, and that trouble elsewhere blames no
// release. It also takes each of these rules out of the engine, to show that the invariants of change_watch.h notice.
#include <gmock/gmock.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/rolling/decide.h"
#include "tests/simulation/sim_operator.h"
#include "tests/simulation/sim_world.h"
#include "tests/simulation/transcript.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::IsEmpty;
using testing::SizeIs;
using testing::StartsWith;

constexpr char kDeploy[] = "deploy app:2 sim";
constexpr absl::Duration kLongEnough = absl::Minutes(8);

// A site with real clients, a smoke test, an operator and the owner of held nodes.
class OperatedSite {
 public:
  explicit OperatedSite(SimSetup setup)
      : world_(Completed(std::move(setup))), person_(&world_, v1::ON_FAILURE_UNSPECIFIED) {
    Wait(absl::Seconds(30));
  }

  void Type(const std::string& command) { ASSERT_TRUE(person_.Run(command).ok()) << command << "\n" << Log(); }

  void Wait(absl::Duration duration) {
    for (; duration > absl::ZeroDuration(); duration -= absl::Seconds(1)) {
      for (const auto& [host, agent] : world_.agents()) agent->ReportChanges();
      person_.BeginFollowingOperation();
      world_.RunFor(absl::Seconds(1));
    }
  }

  // Waits until node-01, which comes first, has been returned to its clients.
  void AwaitFirstNode() {
    for (int i = 0; i < 120 && !(NodesWith(kSimNew) == 1 && HasClients("node-01")); ++i) Wait(absl::Seconds(1));
  }

  bool HasClients(const std::string& node) {
    return world_.balancers().IsReady(node) && world_.balancers().InRotationEverywhere(node);
  }

  int NodesWith(const std::string& release) {
    int count = 0;
    for (const auto& [name, node] : world_.cluster().nodes()) count += node.serves == release;
    return count;
  }

  std::vector<v1::OperationEnded> Ends() const {
    std::vector<v1::OperationEnded> ends;
    for (const HistoryEvent& event : world_.history().events()) {
      if (event.record.has_operation_ended()) ends.push_back(event.record.operation_ended());
    }
    return ends;
  }

  std::vector<std::string> Violations() const {
    std::vector<std::string> violations;
    for (const HistoryEvent& event : world_.history().events()) {
      if (event.kind == HistoryEvent::kViolation) violations.push_back(event.text);
    }
    return violations;
  }

  std::string NextCommand() { return person_.NextCommand(); }
  std::string Log() const { return Transcript(world_.history(), SimWorld::Start()); }
  SimWorld& world() { return world_; }

 private:
  static SimSetup Completed(SimSetup setup) {
    setup.scenario = v1::SCENARIO_ROLLOUT;
    setup.smoke_test_takes = absl::Seconds(1);
    setup.clients.requests_per_second = 6;
    setup.has_readmission = true;
    setup.trouble.task_fails = 0;
    return setup;
  }

  SimWorld world_;
  SimOperator person_;
};

// Returns an engine that stores each stop with the consequence that `change` makes of the right one.
OperationRunner::Decider WithWrongConsequence(std::function<void(v1::Consequence*)> change) {
  return [change](const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
    Decision decision = Decide(operation, view, input, now);
    for (v1::JournalRecord& record : decision.records) {
      if (record.has_stop_requested()) change(record.mutable_stop_requested()->mutable_consequence());
    }
    return decision;
  };
}

TEST(Consequence, ANodeThatIsWorseAfterAnyChangeIsHeldUntilAPersonReturnsIt) {
  for (const auto& [kind, command] : {std::pair(SimSetup::Rollout::kTask, "patch --node node-01"),
                                      std::pair(SimSetup::Rollout::kRestart, "restart")}) {
    SCOPED_TRACE(command);
    OperatedSite site({.rollout = kind, .change_harm = SimSetup::Harm::kFailsOrders});
    site.Type(command);
    site.Wait(kLongEnough);
    ASSERT_THAT(site.Ends(), SizeIs(1));
    EXPECT_EQ(site.Ends()[0].code(), v1::RESULT_CODE_BUDGET_EXCEEDED) << site.Log();
    EXPECT_FALSE(site.HasClients("node-01"));
    EXPECT_EQ(site.NextCommand(), "jettyfleet node back node-01 --cluster sim");

    site.Type("patch --node node-03");
    site.Wait(4 * kLongEnough);
    EXPECT_EQ(site.Ends().back().code(), v1::RESULT_CODE_NODE_IN_QUARANTINE) << site.Log();

    site.world().cluster().node("node-01").fails_orders_from = absl::InfiniteFuture();
    site.Type("node back node-01");
    site.Wait(absl::Minutes(1));
    EXPECT_TRUE(site.HasClients("node-01"));
    EXPECT_THAT(site.Violations(), IsEmpty());
  }
}

TEST(Consequence, TheInvariantFindsAWorseNodeThatKeepsItsClients) {
  OperatedSite site({.rollout = SimSetup::Rollout::kTask,
                     .decide = WithWrongConsequence([](v1::Consequence* consequence) { consequence->clear_held(); }),
                     .change_harm = SimSetup::Harm::kFailsOrders});
  site.Type("patch --node node-01");
  site.Wait(kLongEnough);
  EXPECT_THAT(site.Violations(), Contains(StartsWith("worse:")));
}

TEST(Consequence, ARollbackStopsAtTheFirstNodeThatFailsAndStatusLeadsForward) {
  OperatedSite site({});
  site.Type(kDeploy);
  site.Wait(kLongEnough);
  site.world().cluster().deadly_archives[kSimOld] = absl::ZeroDuration();
  site.Type("rollout rollback");
  site.Wait(kLongEnough);
  ASSERT_THAT(site.Ends(), SizeIs(2)) << site.Log();
  EXPECT_EQ(site.Ends()[1].state(), v1::OPERATION_STATE_FAILED);
  EXPECT_EQ(site.NodesWith(kSimNew), 2);
  ASSERT_EQ(site.NextCommand(), absl::StrCat("jettyfleet ", kDeploy));

  site.Type(kDeploy);
  site.Wait(kLongEnough);
  EXPECT_EQ(site.Ends().back().state(), v1::OPERATION_STATE_PASSED) << site.Ends().back().reason();
  EXPECT_EQ(site.NodesWith(kSimNew), 3);
  EXPECT_EQ(site.NextCommand(), "");
  EXPECT_THAT(site.Violations(), IsEmpty());
}

// Returns the violations of a rollback to a release that no longer passes its smoke test.
std::vector<std::string> RollBackToFaultyRelease(const OperationRunner::Decider& decide) {
  OperatedSite site({.decide = decide});
  site.Type(kDeploy);
  site.Wait(kLongEnough);
  site.world().cluster().faulty_archives.insert(kSimOld);
  site.Type("rollout rollback");
  site.Wait(kLongEnough);
  return site.Violations();
}

TEST(Consequence, TheInvariantFindsARollbackThatTestsNothing) {
  EXPECT_THAT(RollBackToFaultyRelease(Decide), IsEmpty());
  const auto skips_test = [](Operation operation, const ClusterView& view, const OperationInput& input,
                             absl::Time now) {
    if (operation.policy.release == Policy::Release::kPrevious) {
      operation.spec.mutable_rollout()->set_smoke_test(v1::SMOKE_TEST_MODE_OFF);
    }
    return Decide(operation, view, input, now);
  };
  EXPECT_THAT(RollBackToFaultyRelease(skips_test), Contains(StartsWith("untested:")));
}

TEST(Consequence, ShortTroubleElsewhereOnlyDelaysADeployment) {
  const std::function<void(SimWorld*)> troubles[] = {
      [](SimWorld* world) { world->cluster().configuration_digest = "ed17"; },
      [](SimWorld* world) { world->CrashUntouchedInstance("node-02"); },
      [](SimWorld* world) { world->cluster().BreakHttp("node-02", absl::Seconds(10)); },
      [](SimWorld* world) { world->agent("node-03").CutOff(absl::Seconds(10)); }};
  for (const auto& trouble : troubles) {
    for (absl::Duration after = absl::Seconds(8); after < absl::Seconds(25); after += absl::Seconds(2)) {
      OperatedSite site({});
      site.Type(kDeploy);
      site.Wait(after);
      trouble(&site.world());
      site.Wait(absl::Minutes(4));
      ASSERT_THAT(site.Ends(), SizeIs(1)) << site.Log();
      ASSERT_EQ(site.Ends()[0].state(), v1::OPERATION_STATE_PASSED) << site.Log();
    }
  }
}

void DeployWhileAnotherNodeGoesOff(OperatedSite* site) {
  site->Type(kDeploy);
  site->AwaitFirstNode();
  site->world().CrashNode("node-04", absl::Hours(1));
  site->Wait(kLongEnough);
}

TEST(Consequence, LastingTroubleElsewherePausesADeploymentThatCanBeResumed) {
  OperatedSite site({.nodes = 5, .clone_max = 5});
  DeployWhileAnotherNodeGoesOff(&site);
  ASSERT_THAT(site.Ends(), SizeIs(1));
  EXPECT_TRUE(site.HasClients("node-01"));
  ASSERT_EQ(site.NextCommand(), "jettyfleet deploy --continue sim");
  site.Type("deploy --continue sim");
  site.Wait(kLongEnough);
  EXPECT_EQ(site.Ends().back().state(), v1::OPERATION_STATE_PASSED) << site.Ends().back().reason();
  EXPECT_EQ(site.NodesWith(kSimNew), 4);
  EXPECT_THAT(site.Violations(), IsEmpty());
}

TEST(Consequence, TheInvariantFindsAReleaseThatIsBlamedForTroubleElsewhere) {
  const auto blame_release = [](v1::Consequence* consequence) {
    consequence->set_blame(v1::BLAME_CHANGE);
    consequence->set_next(v1::Consequence::NEXT_ROLLBACK);
  };
  OperatedSite site({.nodes = 5, .clone_max = 5, .decide = WithWrongConsequence(blame_release)});
  DeployWhileAnotherNodeGoesOff(&site);
  EXPECT_THAT(site.Violations(), Contains(StartsWith("no-evidence: the release is rolled back")));
  EXPECT_THAT(site.Violations(), Contains(StartsWith("no-evidence: the release is recorded as failed")));
}

TEST(Consequence, ANodeThatBreaksByItselfAndIsNotCuredPausesADeployment) {
  OperatedSite site({});
  site.Type(kDeploy);
  site.AwaitFirstNode();
  for (int i = 0; i < 240; ++i) {
    site.world().cluster().BreakHttp("node-02", absl::Seconds(5));
    site.Wait(absl::Seconds(1));
  }
  ASSERT_THAT(site.Ends(), SizeIs(1)) << site.Log();
  EXPECT_THAT(site.Ends()[0].remark_codes(), Contains(v1::REMARK_CODE_NOT_BLAMED)) << site.Log();
  EXPECT_EQ(site.NextCommand(), "jettyfleet deploy --continue sim");
}

TEST(Consequence, ANodeThatFailsItsRollbackForItsOwnFaultIsRestarted) {
  OperatedSite site({.archive_is_faulty = true});
  site.Type(kDeploy);
  site.Wait(absl::Seconds(5));
  site.world().cluster().deadly_archives[kSimOld] = absl::ZeroDuration();
  site.Wait(kLongEnough);
  site.world().cluster().deadly_archives.clear();
  ASSERT_EQ(site.NextCommand(), "jettyfleet restart sim --node node-01") << site.Log();
  site.Type("restart sim --node node-01");
  site.Wait(kLongEnough);
  EXPECT_TRUE(site.HasClients("node-01")) << site.Log();
  EXPECT_EQ(site.NextCommand(), "");
}

TEST(Consequence, AnApplicationThatSaysNotReadyGetsTheStartDeadline) {
  OperatedSite site({.says_not_ready = true, .migration_time = absl::Minutes(7)});
  site.Type(kDeploy);
  site.Wait(2 * kLongEnough);
  ASSERT_THAT(site.Ends(), SizeIs(1));
  EXPECT_EQ(site.Ends()[0].state(), v1::OPERATION_STATE_PASSED) << site.Ends()[0].reason();
}

}  // namespace
}  // namespace jettyfleet
