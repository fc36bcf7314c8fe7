// `jettyfleet rollout` against a coordinator that answers what it is told to.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "client/cli.h"
#include "tests/client/fake_fleet_service.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr char kOld[] = "1111111111111111111111111111111111111111111111111111111111111111";
constexpr char kNew[] = "2222222222222222222222222222222222222222222222222222222222222222";

struct Outcome {
  int code;
  std::string out;
  std::string err;
};

class RolloutTest : public testing::Test {
 protected:
  Outcome Ask(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "rollout");
    return Type(std::move(arguments));
  }

  Outcome Type(std::vector<std::string> arguments) {
    arguments.push_back("--insecure");
    std::ostringstream out;
    std::ostringstream err;
    const Console console{out, err, /*terminal=*/false, /*colour=*/false};
    const int code = RunClient(arguments, {testing::TempDir() + "/rollout_test", coordinator_.address()}, console);
    return {code, out.str(), err.str()};
  }

  // A drill, then two rollouts; the list is in order of time.
  void HaveHistory() {
    v1::OperationReport* const drill = service().operations.add_operations();
    drill->set_id("d-1");
    drill->mutable_spec()->set_scenario(v1::SCENARIO_EVICT);
    AddRollout("ro-1", "1", 1795435200)->set_state(v1::OPERATION_STATE_FAILED);
    v1::OperationReport* const newest = AddRollout("ro-2", "2", 1795435260);
    newest->set_state(v1::OPERATION_STATE_PASSED);
    newest->mutable_nodes(0)->mutable_release()->set_before_sha256(kOld);
    newest->mutable_nodes(0)->mutable_release()->set_sha256(kNew);
  }

  void HaveClusters() {
    for (const auto& [name, env] : {std::pair{"blue", "prod"}, {"green", "prod"}, {"lab", "test"}}) {
      v1::ClusterStatus* const cluster = service().cluster_status.add_clusters();
      cluster->set_cluster(name);
      (*cluster->mutable_description()->mutable_labels())["env"] = env;
    }
  }

  v1::OperationReport* AddRollout(const std::string& id, const std::string& version, int64_t began_at) {
    v1::OperationReport* const rollout = service().operations.add_operations();
    rollout->set_id(id);
    rollout->mutable_began_at()->set_seconds(began_at);
    rollout->mutable_spec()->set_scenario(v1::SCENARIO_ROLLOUT);
    rollout->mutable_spec()->set_who("operator alice");
    rollout->mutable_spec()->set_why("ticket 7");
    rollout->mutable_spec()->mutable_rollout()->set_name("app");
    rollout->mutable_spec()->mutable_rollout()->set_version(version);
    for (const char* node : {"node-01", "node-02"}) rollout->add_nodes()->set_node(node);
    return rollout;
  }

  FakeFleetService& service() { return coordinator_.service; }

  FakeCoordinator coordinator_;
};

TEST_F(RolloutTest, PatchAndRestartStartTheirKindOfRollout) {
  service().cluster_status.add_clusters()->set_cluster("blue");
  service().cluster_status.mutable_clusters(0)->mutable_description()->add_resources()->set_name("jetty");
  service().cluster_status.add_safeguards("StartRolloutRequest.respects_blackout");
  v1::OperationReport passed;
  passed.set_id("ro-1");
  passed.set_state(v1::OPERATION_STATE_PASSED);
  const auto started_by = [&](const std::vector<std::string>& command) {
    service().watched.clear();
    service().watches = {{passed}};
    const Outcome outcome = Type(command);
    EXPECT_EQ(outcome.code, 0) << outcome.err;
    return service().started_rollout;
  };
  const v1::StartRolloutRequest patch = started_by({"patch", "blue", "--node", "node-02"});
  EXPECT_EQ(patch.spec().rollout().task().name(), "os-update");
  EXPECT_THAT(patch.spec().nodes(), testing::ElementsAre("node-02"));
  EXPECT_TRUE(patch.respects_blackout());
  EXPECT_EQ(started_by({"patch", "blue", "--only-reboot"}).spec().rollout().task().name(), "reboot");
  const v1::StartRolloutRequest restart = started_by({"restart", "blue"});
  EXPECT_TRUE(restart.spec().rollout().restart_only());
  EXPECT_FALSE(restart.respects_blackout());
}

TEST_F(RolloutTest, ContinueFindsWhatWasPausedBeforeOtherWorkRepairedTheCause) {
  service().cluster_status.add_clusters()->set_cluster("blue");
  service().cluster_status.mutable_clusters(0)->mutable_description()->add_resources()->set_name("jetty");
  const auto add = [this](const std::string& id, v1::OperationState state) {
    v1::OperationReport* const rollout = AddRollout(id, "1", 1795435200 + service().operations.operations_size());
    rollout->set_state(state);
    if (state == v1::OPERATION_STATE_FAILED)
      rollout->add_coded_remarks()->set_code(v1::REMARK_CODE_PAUSED_AFTER_FAILURE);
    return rollout->mutable_spec()->mutable_rollout();
  };
  const auto resumed_by = [this](const std::string& command) {
    v1::OperationReport passed;
    passed.set_state(v1::OPERATION_STATE_PASSED);
    service().watched.clear();
    service().watches = {{passed}};
    service().resumed.Clear();
    Type({command, "--continue", "blue"});
    return service().resumed.operation_id();
  };
  add("ro-night", v1::OPERATION_STATE_FAILED)->mutable_task()->set_name("os-update");
  add("ro-release", v1::OPERATION_STATE_FAILED);
  add("ro-restart", v1::OPERATION_STATE_PASSED)->set_restart_only(true);
  add("ro-node-out", v1::OPERATION_STATE_PASSED)->mutable_task()->mutable_by_hand();
  EXPECT_EQ(resumed_by("patch"), "ro-night");
  EXPECT_EQ(resumed_by("deploy"), "ro-release");
  EXPECT_EQ(resumed_by("restart"), "");

  add("ro-next-night", v1::OPERATION_STATE_PASSED)->mutable_task()->set_name("os-update");
  add("ro-next-release", v1::OPERATION_STATE_PASSED);
  EXPECT_EQ(resumed_by("patch"), "");
  EXPECT_EQ(resumed_by("deploy"), "");
}

TEST_F(RolloutTest, ADryRunOfAPatchNightStartsNothing) {
  service().cluster_status.add_clusters()->set_cluster("blue");
  service().cluster_status.mutable_clusters(0)->mutable_description()->add_resources()->set_name("jetty");
  EXPECT_EQ(Type({"patch", "blue", "--dry-run"}).code, 0);
  EXPECT_EQ(service().planned_rollout.spec().rollout().task().name(), "os-update");
  EXPECT_THAT(service().rollouts_started_on, testing::IsEmpty());
}

TEST_F(RolloutTest, TheHistoryGivesCompletionItsVersions) {
  v1::ClusterStatus* const cluster = service().cluster_status.add_clusters();
  cluster->set_cluster("blue");
  cluster->mutable_description()->add_resources()->set_name("jetty");
  v1::ReleaseStatus* const release = cluster->add_releases();
  release->set_resource("jetty");
  release->add_history()->set_release("shop 1.3");
  release->mutable_history(0)->set_kind(v1::ReleaseEvent::KIND_FAILED);
  release->add_history()->set_rollback_name("1.2");
  EXPECT_THAT(Type({"releases", "--history"}).out, testing::ContainsRegex("shop 1.3 .*FAILED"));
  std::ostringstream out;
  RunClient({"--insecure", "complete", "--", "rollback", "--to", ""},
            {testing::TempDir() + "/rollout_test", coordinator_.address()}, Console{out, out});
  EXPECT_EQ(out.str(), "1.2\n");
}

TEST_F(RolloutTest, WhatIsAskedFor) {
  const Outcome outcome =
      Ask({"start",           "blue",   "--archive", "app:1.4.2",    "--target", "/srv/app.war", "--canary",
           "node-02",         "--bake", "30s",       "--on-failure", "stop",     "--rate",       "1000000",
           "--budget-slower", "80",     "--lease",   "3m",           "--why",    "ticket 7",     "--detach"});
  EXPECT_EQ(outcome.code, 0) << outcome.err;
  EXPECT_EQ(outcome.out,
            "rollout ro-1 has begun\n  follow it: jettyfleet watch ro-1\n"
            "  stop it:   jettyfleet rollback --id ro-1\n");
  const v1::DrillSpec& spec = service().started_rollout.spec();
  EXPECT_NE(service().started_rollout.request_id(), "");
  EXPECT_EQ(spec.cluster(), "blue");
  EXPECT_EQ(spec.why(), "ticket 7");
  EXPECT_EQ(spec.scenario(), v1::SCENARIO_ROLLOUT);
  EXPECT_EQ(spec.lease().seconds(), 180);
  EXPECT_EQ(spec.rollout().name(), "app");
  EXPECT_EQ(spec.rollout().version(), "1.4.2");
  EXPECT_EQ(spec.rollout().target(), "/srv/app.war");
  EXPECT_THAT(spec.rollout().canary_nodes(), ElementsAre("node-02"));
  EXPECT_EQ(spec.rollout().bake().seconds(), 30);
  EXPECT_EQ(spec.rollout().on_failure(), v1::ON_FAILURE_STOP);
  EXPECT_EQ(spec.rollout().bytes_per_second(), 1000000u);
  EXPECT_EQ(spec.budget().slower_percent(), 80u);
  EXPECT_FALSE(spec.rollout().restart_only());
}

TEST_F(RolloutTest, ANodeMayBeOutForUpTo31Days) {
  service().operation.set_id("ro-1");
  service().operation.set_state(v1::OPERATION_STATE_PASSED);
  service().watches = {{service().operation}};
  EXPECT_EQ(Type({"node", "out", "node-01", "--for", "32d", "--why", "repair"}).code, 2);
  EXPECT_FALSE(service().started_rollout.has_spec());
  const Outcome outcome = Type({"node", "out", "node-01", "--for", "31d", "--why", "repair"});
  EXPECT_EQ(service().started_rollout.spec().rollout().task().by_hand().seconds(), 31 * 24 * 3600) << outcome.err;
  EXPECT_EQ(Ask({"start", "--archive", "app:2", "--bake", "2d", "--detach"}).code, 2);
}

TEST_F(RolloutTest, CanariesByNumber) {
  const Outcome outcome =
      Ask({"start", "--archive", "app:2", "--canary", "2", "--pause-after-canaries", "--detach", "blue"});
  EXPECT_EQ(outcome.code, 0) << outcome.err;
  const v1::RolloutSpec& rollout = service().started_rollout.spec().rollout();
  EXPECT_EQ(rollout.canary_count(), 2u);
  EXPECT_TRUE(rollout.canary_nodes().empty());
  EXPECT_TRUE(rollout.pause_after_canaries());
  const Outcome none = Ask({"start", "--archive", "app:2", "--canary", "0"});
  EXPECT_EQ(none.code, 2);
  EXPECT_THAT(none.err, HasSubstr("must be at least 1; omit it for no canaries"));
}

TEST_F(RolloutTest, DespiteAlertsNeedsAReason) {
  const Outcome refused = Ask({"start", "--archive", "app:2", "--despite-alerts", "--detach", "blue"});
  EXPECT_EQ(refused.code, 2);
  EXPECT_THAT(refused.err, HasSubstr("add --why"));
  EXPECT_EQ(Ask({"start", "--archive", "app:2", "--despite-alerts", "--why", "a fix", "--detach", "blue"}).code, 0);
  EXPECT_TRUE(service().started_rollout.spec().despite_alerts());
}

TEST_F(RolloutTest, OnEveryClusterThatMatches) {
  HaveClusters();
  const Outcome outcome = Ask({"start", "-l", "env=prod", "--archive", "app:2", "--detach"});
  EXPECT_EQ(outcome.code, 0) << outcome.err;
  EXPECT_THAT(service().rollouts_started_on, ElementsAre("blue", "green"));
}

TEST_F(RolloutTest, NoneBeginsWhereOneWouldNotBeTaken) {
  HaveClusters();
  service().refuses_plan_of = "green";
  const Outcome outcome = Ask({"start", "-l", "env=prod", "--archive", "app:2", "--detach"});
  EXPECT_EQ(outcome.code, 4) << outcome.err;
  EXPECT_THAT(outcome.err,
              HasSubstr("cluster green: no DC with quorum is heard; the rollout was not started on any cluster"));
  EXPECT_THAT(service().rollouts_started_on, ElementsAre());
}

TEST_F(RolloutTest, ManyClustersAreRefusedOnlyIfEachOneIs) {
  HaveClusters();
  const auto exit_code = [this](v1::OperationState blue, v1::OperationState green) {
    service().watched.clear();
    service().watches.clear();
    for (const v1::OperationState state : {blue, green}) {
      v1::OperationReport& report = service().watches.emplace_back().emplace_back();
      report.set_id("ro-1");
      report.set_state(state);
    }
    return Ask({"start", "-l", "env=prod", "--archive", "app:2"}).code;
  };
  EXPECT_EQ(exit_code(v1::OPERATION_STATE_PASSED, v1::OPERATION_STATE_PASSED), 0);
  EXPECT_EQ(exit_code(v1::OPERATION_STATE_REFUSED, v1::OPERATION_STATE_REFUSED), 4);
  EXPECT_EQ(exit_code(v1::OPERATION_STATE_PASSED, v1::OPERATION_STATE_REFUSED), 1);
  EXPECT_EQ(exit_code(v1::OPERATION_STATE_REFUSED, v1::OPERATION_STATE_FAILED), 1);
}

TEST_F(RolloutTest, ASelectorThatMatchesNothing) {
  HaveClusters();
  const Outcome outcome = Ask({"start", "-l", "env=none", "--archive", "app:2", "--detach"});
  EXPECT_EQ(outcome.code, 2);
  EXPECT_THAT(outcome.err, HasSubstr("no cluster's labels match env=none; see jettyfleet clusters"));
  EXPECT_EQ(Ask({"start", "-l", "env", "--archive", "app:2", "--detach"}).code, 2);
  EXPECT_EQ(Ask({"start", "blue", "-l", "env=prod", "--archive", "app:2", "--detach"}).code, 2);
  EXPECT_THAT(service().rollouts_started_on, ElementsAre());
}

TEST_F(RolloutTest, ARestart) {
  EXPECT_EQ(Ask({"start", "--restart", "--detach"}).code, 0);
  EXPECT_TRUE(service().started_rollout.spec().rollout().restart_only());
  EXPECT_EQ(service().started_rollout.spec().rollout().name(), "");
}

TEST_F(RolloutTest, ADrillIsNoRollout) {
  std::ostringstream out;
  std::ostringstream err;
  const Console console{out, err, /*terminal=*/false, /*colour=*/false};
  EXPECT_EQ(RunClient({"drill", "start", "--scenario", "evict", "--detach", "--insecure"},
                      {testing::TempDir() + "/rollout_test", coordinator_.address()}, console),
            0);
  EXPECT_FALSE(service().started.spec().has_rollout());
}

TEST_F(RolloutTest, UsageErrorsAreOneLineAndTwo) {
  const std::vector<std::string> cases[] = {
      {},
      {"start"},
      {"plan"},
      {"start", "--archive", "app"},
      {"start", "--archive", ":1"},
      {"start", "--archive", "app:"},
      {"start", "--archive", "app:1", "--restart"},
      {"start", "--restart", "--target", "/srv/app.war"},
      {"start", "--archive", "app:1", "--bake", "10x"},
      {"start", "--archive", "app:1", "--on-failure", "pray"},
      {"abort", "ro-1"},
  };
  for (const std::vector<std::string>& arguments : cases) {
    SCOPED_TRACE(testing::PrintToString(arguments));
    const Outcome outcome = Ask(arguments);
    EXPECT_EQ(outcome.code, 2);
    EXPECT_EQ(outcome.out, "");
    EXPECT_EQ(std::count(outcome.err.begin(), outcome.err.end(), '\n'), 1) << outcome.err;
  }
}

TEST_F(RolloutTest, ThePlan) {
  v1::PlanRolloutResponse& plan = service().rollout_plan;
  plan.mutable_spec()->set_cluster("blue");
  plan.mutable_spec()->set_resource("web");
  plan.mutable_spec()->mutable_rollout()->set_name("app");
  plan.mutable_spec()->mutable_rollout()->set_version("2");
  plan.mutable_spec()->mutable_rollout()->set_sha256(kNew);
  plan.mutable_spec()->mutable_rollout()->set_size(2048);
  plan.mutable_spec()->mutable_rollout()->set_target("/srv/app.war");
  for (const char* node : {"node-03", "node-01", "node-02"}) {
    v1::PlannedVisit* const visit = plan.add_visits();
    visit->set_node(node);
    visit->set_turn(plan.visits_size());
  }
  plan.mutable_visits(0)->set_canary(true);
  plan.mutable_visits(0)->set_version("1");
  plan.mutable_visits(1)->set_version("1");
  plan.mutable_visits(2)->set_is_dc(true);
  const Outcome outcome = Ask({"plan", "--archive", "app:2"});
  EXPECT_EQ(outcome.code, 0) << outcome.err;
  EXPECT_EQ(outcome.out,
            "app 2 on web of blue, one node at a time\n"
            "      NODE     ROLE    HAS      WILL HAVE\n"
            "  1.  node-03  canary  1        2\n"
            "  2.  node-01          1        2\n"
            "  3.  node-02  DC      unknown  2\n"
            "/srv/app.war becomes 2222222222222222, 2.0 KiB\n");
  EXPECT_EQ(service().planned_rollout.spec().rollout().version(), "2");
}

TEST_F(RolloutTest, ThePlanOfSeveralAtOnce) {
  v1::PlanRolloutResponse& plan = service().rollout_plan;
  plan.mutable_spec()->set_cluster("blue");
  plan.mutable_spec()->set_resource("web");
  plan.mutable_spec()->mutable_rollout()->set_restart_only(true);
  for (const char* node : {"node-01", "node-02", "node-03"}) plan.add_visits()->set_node(node);
  plan.mutable_visits(0)->set_turn(1);
  plan.mutable_visits(1)->set_turn(1);
  plan.mutable_visits(2)->set_turn(2);
  plan.set_fewer_at_once("min_serving is 1, and 3 instances are started");
  const Outcome outcome = Ask({"plan", "--restart", "--max-unavailable", "3"});
  EXPECT_EQ(outcome.code, 0) << outcome.err;
  EXPECT_EQ(outcome.out,
            "restart on web of blue, at most 2 nodes at a time: min_serving is 1, and 3 instances are started\n"
            "      NODE     ROLE  HAS      WILL HAVE\n"
            "  1.  node-01        unknown  unknown\n"
            "  1.  node-02        unknown  unknown\n"
            "  2.  node-03        unknown  unknown\n");
  EXPECT_EQ(service().planned_rollout.spec().rollout().max_unavailable(), 3u);
}

TEST_F(RolloutTest, TheHistory) {
  HaveHistory();
  const Outcome outcome = Ask({"history"});
  EXPECT_EQ(outcome.code, 0) << outcome.err;
  EXPECT_EQ(outcome.out,
            "ID    BEGAN                 WHO             WHAT   STATE   NODE     FROM              TO                "
            "WHY\n"
            "ro-2  2026-11-23 12:01:00Z  operator alice  app 2  PASSED  node-01  1111111111111111  2222222222222222  "
            "ticket 7\n"
            "                                                           node-02\n"
            "ro-1  2026-11-23 12:00:00Z  operator alice  app 1  FAILED  node-01                                      "
            "ticket 7\n"
            "                                                           node-02\n");
}

TEST_F(RolloutTest, WithoutAnyItSaysHowToBegin) {
  for (const char* command : {"list", "history"}) EXPECT_THAT(Ask({command}).out, HasSubstr("no rollout yet"));
  for (const std::vector<std::string>& command :
       {std::vector<std::string>{"show"}, {"watch"}, {"abort", "--why", "enough"}}) {
    const Outcome outcome = Ask(command);
    EXPECT_EQ(outcome.code, 2);
    EXPECT_THAT(outcome.err, HasSubstr("no rollout yet"));
  }
}

TEST_F(RolloutTest, TheNewestIsMeantWhereNoneIsNamed) {
  HaveHistory();
  EXPECT_EQ(Ask({"abort", "--why", "enough"}).code, 0);
  EXPECT_EQ(service().aborted.operation_id(), "ro-2");
  EXPECT_EQ(Ask({"abort", "ro-1", "--why", "enough"}).code, 0);
  EXPECT_EQ(service().aborted.operation_id(), "ro-1");
  EXPECT_THAT(Ask({"list"}).out, testing::AllOf(HasSubstr("ro-1"), HasSubstr("ro-2"), testing::Not(HasSubstr("d-1"))));
}

TEST_F(RolloutTest, WithSeveralClustersTheOnlyOpenRolloutIsMeant) {
  HaveClusters();
  const auto add = [this](const std::string& id, const char* cluster, v1::OperationState state) {
    v1::OperationReport* const rollout = AddRollout(id, "1", 1795435200 + service().operations.operations_size());
    rollout->mutable_spec()->set_cluster(cluster);
    rollout->set_state(state);
    return rollout;
  };
  add("ro-old", "blue", v1::OPERATION_STATE_PASSED);
  EXPECT_EQ(Ask({"abort", "--why", "enough"}).code, 2);
  add("ro-failed", "lab", v1::OPERATION_STATE_FAILED)
      ->add_coded_remarks()
      ->set_code(v1::REMARK_CODE_PAUSED_AFTER_FAILURE);
  EXPECT_EQ(Ask({"resume"}).code, 0);
  EXPECT_EQ(service().resumed.operation_id(), "ro-failed");

  add("ro-open", "blue", v1::OPERATION_STATE_RUNNING);
  add("ro-newest", "green", v1::OPERATION_STATE_PASSED);
  EXPECT_EQ(Ask({"abort", "--why", "enough"}).code, 0);
  EXPECT_EQ(service().aborted.operation_id(), "ro-open");
  EXPECT_EQ(Ask({"pause"}).code, 0);
  EXPECT_EQ(service().paused.operation_id(), "ro-open");
  EXPECT_EQ(Ask({"rollback"}).code, 2);

  add("ro-second", "green", v1::OPERATION_STATE_PAUSED);
  const Outcome unclear = Ask({"pause"});
  EXPECT_EQ(unclear.code, 2);
  EXPECT_THAT(unclear.err, HasSubstr("ro-open on blue, ro-second on green"));
}

TEST_F(RolloutTest, ARollback) {
  HaveHistory();
  const Outcome outcome = Ask({"rollback", "--why", "ticket 8", "--detach"});
  EXPECT_EQ(outcome.code, 0) << outcome.err;
  EXPECT_THAT(outcome.out, HasSubstr("rollout ro-2 has begun"));
  EXPECT_EQ(service().rolled_back.operation_id(), "ro-2");
  EXPECT_EQ(service().rolled_back.why(), "ticket 8");
  EXPECT_NE(service().rolled_back.request_id(), "");
  EXPECT_EQ(Ask({"rollback", "ro-1", "--detach"}).code, 0);
  EXPECT_EQ(service().rolled_back.operation_id(), "ro-1");
  service().operations.mutable_operations(2)->mutable_spec()->mutable_rollout()->set_rolls_back("ro-1");
  EXPECT_THAT(Ask({"history"}).out, HasSubstr("rollback of ro-1"));
}

TEST_F(RolloutTest, APause) {
  HaveHistory();
  const Outcome paused = Ask({"pause", "--why", "lunch"});
  EXPECT_EQ(paused.code, 0) << paused.err;
  EXPECT_THAT(paused.out, HasSubstr("rollout ro-2 will pause before the next node"));
  EXPECT_EQ(service().paused.operation_id(), "ro-2");
  EXPECT_EQ(service().paused.why(), "lunch");
  EXPECT_EQ(Ask({"resume", "ro-1"}).out, "rollout ro-1 continues with its next node\n");
  EXPECT_EQ(service().resumed.operation_id(), "ro-1");
  EXPECT_THAT(Ask({"resume", "ro-2"}).out, HasSubstr("rollout ro-2 continues as ro-2-part2"));
}

TEST_F(RolloutTest, TheCoordinatorsRefusal) {
  service().status = grpc::Status(grpc::NOT_FOUND, "there is no archive app 9");
  for (const char* command : {"plan", "start"}) {
    const Outcome outcome = Ask({command, "--archive", "app:9"});
    EXPECT_EQ(outcome.code, 2);
    EXPECT_THAT(outcome.err, HasSubstr("there is no archive app 9"));
  }
}

TEST_F(RolloutTest, APlanThatANodeRefusesEndsWithFour) {
  v1::PlannedVisit* const visit = service().rollout_plan.add_visits();
  visit->set_node("node-01");
  visit->set_changes_error("not tried: needs an operator");
  EXPECT_EQ(Ask({"plan", "--archive", "app:2"}).code, 0);
  visit->set_changes_error("/opt/app may not be changed");
  Outcome outcome = Ask({"plan", "--archive", "app:2"});
  EXPECT_THAT(outcome.out, testing::HasSubstr("REFUSED: /opt/app may not be changed"));
  EXPECT_EQ(outcome.code, 4);
  visit->clear_changes_error();
  visit->set_task_error("no package source can be read");
  service().rollout_plan.mutable_spec()->mutable_rollout()->mutable_task()->set_name("os-update");
  outcome = Ask({"plan", "--task", "os-update"});
  EXPECT_THAT(outcome.out, testing::HasSubstr("REFUSED: no package source can be read"));
  EXPECT_EQ(outcome.code, 4);
}

TEST_F(RolloutTest, ARefusalIsPrintedAsJsonWithItsCode) {
  HaveHistory();
  service().status = {grpc::StatusCode::FAILED_PRECONDITION, "it cannot go back", "RESULT_CODE_CANNOT_GO_BACK"};
  const Outcome json = Ask({"start", "blue", "--restart", "-o", "json"});
  EXPECT_EQ(json.code, 4);
  EXPECT_THAT(json.out, testing::AllOf(HasSubstr("OPERATION_STATE_REFUSED"), HasSubstr("RESULT_CODE_CANNOT_GO_BACK")));
  EXPECT_THAT(json.err, HasSubstr("it cannot go back"));
  EXPECT_EQ(Ask({"start", "blue", "--restart"}).out, "");
}

}  // namespace
}  // namespace jettyfleet
