#include "client/cli.h"

#include <gmock/gmock.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "common/drill/scenarios.h"
#include "common/proto_time.h"
#include "tests/client/fake_fleet_service.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::MatchesRegex;
using testing::Not;

constexpr char kGoodYaml[] =
    "apiVersion: jettyfleet/v1\nkind: Cluster\ncluster: blue\nresources:\n"
    "  - {name: jetty, unit: jetty9, health: {port: 8080}}\n";

struct Outcome {
  int code;
  std::string out;
  std::string err;
};

class CliTest : public testing::Test {
 protected:
  CliTest() : home_(testing::TempDir() + "/cli_test") {
    std::filesystem::remove_all(home_);
    std::filesystem::create_directories(home_);
  }
  ~CliTest() override { std::filesystem::remove_all(home_); }

  Outcome Run(std::vector<std::string> arguments, bool terminal = false) {
    std::ostringstream out;
    std::ostringstream err;
    const Console console{out, err, terminal, false};
    const int code = RunClient(arguments, {home_, coordinator_.address()}, console);
    return {code, out.str(), err.str()};
  }

  // With the fake coordinator.
  Outcome Ask(std::vector<std::string> arguments, bool terminal = false) {
    arguments.push_back("--insecure");
    return Run(arguments, terminal);
  }

  std::string Write(const std::string& name, const std::string& text) {
    const std::string path = home_ + "/" + name;
    std::ofstream(path) << text;
    return path;
  }

  static v1::OperationReport Report(v1::OperationState state) {
    v1::OperationReport report;
    report.set_id("d-1");
    report.set_state(state);
    report.mutable_began_at()->set_seconds(1795435200);
    return report;
  }

  FakeFleetService& service() { return coordinator_.service; }

  FakeCoordinator coordinator_;
  const std::string home_;
};

// Every error is one line on stderr with our name before it.
void ExpectOneLine(const std::string& err) {
  EXPECT_THAT(err, testing::StartsWith("jettyfleet: "));
  EXPECT_EQ(std::count(err.begin(), err.end(), '\n'), 1) << err;
}

TEST_F(CliTest, ASafeguardIsNotSentToACoordinatorThatWouldIgnoreIt) {
  const std::string with_stop_on =
      Write("a.yaml", kGoodYaml + std::string("alerts: {prometheus: 'http://p', stop_on: ALERTS}\n"));
  v1::CoordinatorHost* const host = service().cluster_status.mutable_coordinator_hosts()->mutable_known()->add_hosts();
  host->set_version("0.2.0");
  const Outcome refused = Ask({"apply", "-f", with_stop_on});
  EXPECT_EQ(refused.code, 3);
  EXPECT_THAT(refused.err, HasSubstr("it would ignore alerts.stop_on"));
  EXPECT_EQ(Ask({"drill", "start", "--scenario", "evict", "--budget-cut-connections", "0", "--detach"}).code, 3);
  EXPECT_FALSE(service().applied.has_description() || service().started.has_spec());
  EXPECT_EQ(Ask({"apply", "-f", Write("b.yaml", kGoodYaml)}).code, 0);

  host->set_version("0.3.20261228000000+g896db05b");
  EXPECT_EQ(Ask({"apply", "-f", with_stop_on}).code, 0);
  service().cluster_status.add_safeguards("PathsDescription.links");
  EXPECT_EQ(Ask({"apply", "-f", with_stop_on}).code, 3);
  service().cluster_status.add_safeguards("AlertsDescription.stop_on");
  EXPECT_EQ(Ask({"apply", "-f", with_stop_on}).code, 0);
}

TEST_F(CliTest, StatusShowsTheWarningsOfClientAndCoordinator) {
  std::filesystem::create_directories(home_ + "/.config/jettyfleet");
  Write(".config/jettyfleet/client.conf", "coordinator = a:1\ncoordinator = b:2\n");
  service().cluster_status.add_warnings("coordinator.conf:2: 'deny-list' has no value");
  EXPECT_THAT(Ask({"status"}).out, AllOf(HasSubstr("client.conf:2: 'coordinator' is already set"),
                                         HasSubstr("warning: coordinator.conf:2:")));
}

TEST_F(CliTest, UsageErrors) {
  const std::vector<std::string> cases[] = {
      {},
      {"bogus"},
      {"drill"},
      {"drill", "start"},
      {"drill", "start", "--scenario", "crash"},
      {"drill", "start", "--scenario", "evict", "--lease", "10x"},
      {"drill", "start", "--scenario", "evict", "--lease", "100000m"},
      {"drill", "start", "--scenario", "evict", "--min-serving", "-1"},
      {"drill", "start", "--scenario", "evict", "--budget-p99", "500"},
      {"drill", "abort", "d-1"},
      {"status", "blue", "green"},
      {"status", "-o", "xml"},
      {"status", "--timeout", "soon"},
      {"events", "--after", "x"},
      {"apply"},
      {"pki"},
      {"pki", "issue", "--dir", "x"},
  };
  for (const std::vector<std::string>& arguments : cases) {
    SCOPED_TRACE(testing::PrintToString(arguments));
    const Outcome outcome = Ask(arguments);
    EXPECT_EQ(outcome.code, 2);
    EXPECT_EQ(outcome.out, "");
    ExpectOneLine(outcome.err);
  }
}

TEST_F(CliTest, AMistypedCommandIsNamedWithTheNearest) {
  EXPECT_EQ(Ask({"staus"}).err, "jettyfleet: unknown command 'staus'; did you mean 'status'? See jettyfleet --help\n");
  EXPECT_EQ(Ask({"drill", "strat", "--scenario", "evict"}).err,
            "jettyfleet: unknown command 'drill strat'; did you mean 'start'? See jettyfleet drill --help\n");
  EXPECT_EQ(Ask({"xyzzy"}).err, "jettyfleet: unknown command 'xyzzy'; see jettyfleet --help\n");
}

TEST_F(CliTest, ACoordinatorThatAnswersWasReached) {
  service().status = grpc::Status(grpc::UNAVAILABLE, "no DC with quorum can be reached");
  const Outcome outcome = Ask({"verify", "blue"});
  EXPECT_EQ(outcome.code, 3);
  EXPECT_EQ(outcome.err, "jettyfleet: no DC with quorum can be reached\n");
}

TEST_F(CliTest, DrillShowInItsThreeForms) {
  service().operation = Report(v1::OPERATION_STATE_FAILED);
  service().operation.set_reason("node-02 did not come back");
  v1::TrafficSecond* const row = service().operation.mutable_seconds()->add_rows();
  row->mutable_at()->set_seconds(1795435200);
  row->set_seconds(1);
  row->set_requests(42);
  const Outcome text = Ask({"drill", "show", "d-1", "--seconds"});
  EXPECT_EQ(text.code, 0);
  EXPECT_TRUE(service().got.with_seconds());
  EXPECT_THAT(text.out, AllOf(HasSubstr("drill d-1"), HasSubstr("12:00:00Z             42")));
  EXPECT_THAT(Ask({"drill", "show", "d-1", "--seconds", "-o", "json"}).out, HasSubstr("\"requests\": \"42\""));
  const Outcome plain = Ask({"drill", "show", "d-1"});
  EXPECT_FALSE(service().got.with_seconds());
  EXPECT_THAT(plain.out, Not(HasSubstr("12:00:00Z             42")));
  const Outcome junit = Ask({"drill", "show", "d-1", "-o", "junit"});
  EXPECT_EQ(junit.code, 0);
  EXPECT_THAT(junit.out, AllOf(testing::StartsWith("<?xml"), HasSubstr("message=\"node-02 did not come back\"")));
}

TEST_F(CliTest, JunitIsForWhatHasAResult) {
  for (const std::vector<std::string>& arguments :
       {std::vector<std::string>{"status"}, {"drill", "list"}, {"drill", "report"}}) {
    std::vector<std::string> all = arguments;
    all.insert(all.end(), {"-o", "junit"});
    const Outcome outcome = Ask(all);
    EXPECT_EQ(outcome.code, 2);
    EXPECT_EQ(outcome.out, "");
    EXPECT_EQ(
        outcome.err,
        "jettyfleet: -o junit is supported only by check, drill show and rollout show; the everyday commands have "
        "--junit FILE\n");
  }
}

TEST_F(CliTest, HelpAndVersionNeedNothing) {
  for (const std::vector<std::string>& arguments :
       {std::vector<std::string>{"--help"}, {"drill", "start", "--help"}, {"version"}, {"--version"}}) {
    const Outcome outcome = Run(arguments);
    EXPECT_EQ(outcome.code, 0);
    EXPECT_NE(outcome.out, "");
    EXPECT_EQ(outcome.err, "");
  }
}

TEST_F(CliTest, EveryStatusOfTheCoordinatorHasItsExitCode) {
  const std::pair<grpc::StatusCode, int> cases[] = {
      {grpc::INVALID_ARGUMENT, 2},    {grpc::NOT_FOUND, 2},
      {grpc::UNAVAILABLE, 3},         {grpc::UNAUTHENTICATED, 3},
      {grpc::PERMISSION_DENIED, 3},   {grpc::DEADLINE_EXCEEDED, 3},
      {grpc::FAILED_PRECONDITION, 4}, {grpc::ABORTED, 4},
      {grpc::RESOURCE_EXHAUSTED, 4},  {grpc::INTERNAL, 1},
      {grpc::UNIMPLEMENTED, 3},       {grpc::DATA_LOSS, 1},
  };
  const std::string file = Write("good.yaml", kGoodYaml);
  const std::vector<std::string> commands[] = {
      {"status"},
      {"discover"},
      {"verify", "blue"},
      {"apply", "-f", file},
      {"restore"},
      {"events"},
      {"events", "--follow"},
      {"drill", "start", "--scenario", "evict"},
      {"drill", "list"},
      {"drill", "show"},
      {"drill", "watch"},
      {"drill", "report"},
      {"drill", "abort", "--why", "enough"},
  };
  for (const auto& [code, exit] : cases) {
    service().status = grpc::Status(code, "the reason\nin two lines");
    for (const std::vector<std::string>& command : commands) {
      SCOPED_TRACE(testing::PrintToString(command) + " " + std::to_string(code));
      const Outcome outcome = Ask(command);
      EXPECT_EQ(outcome.code, exit);
      EXPECT_EQ(outcome.out, "");
      ExpectOneLine(outcome.err);
      EXPECT_THAT(outcome.err, HasSubstr("the reason?in two lines"));
    }
  }
}

TEST_F(CliTest, ALongerTimeoutIsAdvisedOnlyWhereItHelps) {
  const std::string file = Write("good.yaml", kGoodYaml);
  service().status = grpc::Status(grpc::DEADLINE_EXCEEDED, "not ready: 2 of 3 instances of web started");
  EXPECT_THAT(Ask({"apply", "-f", file}).err,
              AllOf(HasSubstr("the wait timed out on the coordinator"), testing::Not(HasSubstr("--timeout"))));
  service().status = grpc::Status(grpc::DEADLINE_EXCEEDED, "Deadline Exceeded");
  EXPECT_THAT(Ask({"apply", "-f", file}).err, HasSubstr("with a longer --timeout"));
}

TEST_F(CliTest, ADrillMayWaitForWhatIsRunning) {
  service().busy_looks = 1;
  const Outcome refused = Ask({"drill", "start", "--scenario", "evict", "--detach"});
  EXPECT_EQ(refused.code, 4);
  EXPECT_THAT(refused.err, HasSubstr("d-9 is running"));
  const Outcome waited = Ask({"drill", "start", "--scenario", "evict", "--detach", "--wait", "1m"});
  EXPECT_EQ(waited.code, 0) << waited.err;
  EXPECT_THAT(waited.out,
              AllOf(HasSubstr("waiting for d-9 to end, at most 1m more"), HasSubstr("drill d-1 has begun")));
  EXPECT_EQ(Ask({"drill", "start", "--scenario", "all", "--wait", "1m"}).code, 2);
  EXPECT_EQ(Ask({"drill", "start", "--scenario", "evict", "--selector", "env=prod", "--wait", "1m"}).code, 2);
}

TEST_F(CliTest, AMutationWithoutAnAnswerMayHaveBeenDone) {
  service().status = grpc::Status(grpc::UNAVAILABLE, "gone");
  EXPECT_THAT(Ask({"drill", "start", "--scenario", "evict"}).err,
              HasSubstr("the outcome is unknown; check it with: jettyfleet drill list"));
  service().status = grpc::Status(grpc::FAILED_PRECONDITION, "operation d-7 of operator bob holds cluster blue");
  EXPECT_EQ(Ask({"drill", "start", "--scenario", "evict"}).err,
            "jettyfleet: operation d-7 of operator bob holds cluster blue\n");
}

TEST_F(CliTest, AnUnreachableCoordinator) {
  const Outcome outcome = Ask({"status", "--coordinator", "127.0.0.1:1", "--timeout", "5s"});
  EXPECT_EQ(outcome.code, 3);
  ExpectOneLine(outcome.err);
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("127.0.0.1:1"), HasSubstr("--coordinator")));
}

TEST_F(CliTest, WithoutCertificates) {
  const Outcome outcome = Run({"status"});
  EXPECT_EQ(outcome.code, 3);
  ExpectOneLine(outcome.err);
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("no certificate in " + home_ + "/.config/jettyfleet"), HasSubstr("--certs")));
}

TEST_F(CliTest, InsecureOnlyOnLoopback) {
  const Outcome outcome = Ask({"status", "--coordinator", "192.0.2.1:7411"});
  EXPECT_EQ(outcome.code, 2);
  ExpectOneLine(outcome.err);
}

TEST_F(CliTest, StatusIsYesOnlyWhenAllIsWell) {
  EXPECT_EQ(Ask({"status"}).code, 1) << "no cluster is known";
  service().cluster_status.add_clusters()->set_healthy(v1::ANSWER_YES);
  EXPECT_EQ(Ask({"status"}).code, 0);
  v1::ClusterStatus* const second = service().cluster_status.add_clusters();
  EXPECT_EQ(Ask({"status"}).code, 1) << "unknown is not healthy";
  second->set_healthy(v1::ANSWER_NO);
  EXPECT_EQ(Ask({"status"}).code, 1);
}

TEST_F(CliTest, VerifyIsYesOnlyWhenItPassed) {
  EXPECT_EQ(Ask({"verify"}).code, 1) << "unknown";
  service().verification.set_passed(v1::ANSWER_NO);
  EXPECT_EQ(Ask({"verify"}).code, 1);
  service().verification.set_passed(v1::ANSWER_YES);
  EXPECT_EQ(Ask({"verify"}).code, 0);
}

TEST_F(CliTest, RestoreIsYesOnlyWhenEverythingIsUndone) {
  EXPECT_EQ(Ask({"restore", "blue", "--why", "tidy"}).code, 0) << "nothing was in force";
  EXPECT_EQ(service().restored.cluster(), "blue");
  EXPECT_EQ(service().restored.why(), "tidy");
  service().restoration.add_items()->set_undone(v1::ANSWER_YES);
  EXPECT_EQ(Ask({"restore"}).code, 0);
  service().restoration.add_items();
  EXPECT_EQ(Ask({"restore"}).code, 1) << "unknown";
}

TEST_F(CliTest, JsonIsProtobufsMapping) {
  service().cluster_status.add_clusters()->set_cluster("blue");
  const Outcome outcome = Ask({"status", "-o", "json"});
  v1::GetStatusResponse parsed;
  ASSERT_TRUE(google::protobuf::util::JsonStringToMessage(outcome.out, &parsed).ok()) << outcome.out;
  EXPECT_EQ(parsed.clusters(0).cluster(), "blue");
  EXPECT_THAT(outcome.out, HasSubstr("\"healthy\": \"ANSWER_UNSPECIFIED\"")) << "an unknown is visible";
}

TEST_F(CliTest, PagesArePrintedAsOneAnswer) {
  v1::GetStatusResponse& all = service().cluster_status;
  all.set_coordinator("uuid-1");
  all.set_epoch(7);
  for (const char* const name : {"blue", "green", "red"}) {
    v1::ClusterStatus& cluster = *all.add_clusters();
    cluster.set_cluster(name);
    cluster.add_problems("a line\nand [] another");
    (*cluster.mutable_description()->mutable_labels())["env"] = name == std::string("green") ? "test" : "prod";
  }
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = true;
  options.always_print_primitive_fields = true;
  std::string whole;
  ASSERT_TRUE(google::protobuf::util::MessageToJsonString(all, &whole, options).ok());
  EXPECT_EQ(Ask({"status", "-o", "json"}).out, whole);
  v1::GetStatusResponse chosen;
  const Outcome outcome = Ask({"clusters", "-l", "env=prod", "-o", "json"});
  ASSERT_TRUE(google::protobuf::util::JsonStringToMessage(outcome.out, &chosen).ok()) << outcome.out;
  ASSERT_EQ(chosen.clusters_size(), 2);
  EXPECT_EQ(chosen.clusters(1).cluster(), "red");
}

TEST_F(CliTest, ApplySendsWhatTheFileSays) {
  v1::ApplyProgress progress;
  progress.set_step("create jetty");
  progress.set_state(v1::ApplyProgress::STATE_DONE);
  service().apply_progress = {progress};
  const std::string file = Write("good.yaml", kGoodYaml);
  const Outcome good = Ask({"apply", "-f", file, "--why", "first"});
  EXPECT_EQ(good.code, 0) << good.err;
  EXPECT_THAT(good.out, HasSubstr("create jetty: done"));
  EXPECT_EQ(service().applied.description().cluster(), "blue");
  EXPECT_EQ(service().applied.why(), "first");
  EXPECT_EQ(service().applied.request_id().size(), 36u);
  progress.set_state(v1::ApplyProgress::STATE_FAILED);
  service().apply_progress.push_back(progress);
  EXPECT_EQ(Ask({"apply", "-f", file}).code, 1);
}

TEST_F(CliTest, ApplyTriesAgainOnlyIfItMayWait) {
  const std::string file = Write("good.yaml", kGoodYaml);
  service().apply_refusals = 2;
  EXPECT_EQ(Ask({"apply", "-f", file}).code, 4);
  const Outcome waited = Ask({"apply", "-f", file, "--wait", "1m"});
  EXPECT_EQ(waited.code, 0) << waited.err;
  EXPECT_THAT(waited.err, HasSubstr("waiting: node-04 is not a member yet"));
  service().apply_refusals = 100;
  EXPECT_EQ(Ask({"apply", "-f", file, "--wait", "1s"}).code, 4);
}

TEST_F(CliTest, AWaitingApplyDoesNotOverwriteADescriptionThatArrivesMeanwhile) {
  service().apply_refusals = 1;
  service().description_keeps_changing = true;
  const Outcome waited = Ask({"apply", "-f", Write("good.yaml", kGoodYaml), "--wait", "1m"});
  EXPECT_EQ(waited.code, 4);
  EXPECT_THAT(waited.err, HasSubstr("somebody applied another description"));
  EXPECT_EQ(service().apply_refusals, 0) << "the description was sent again";
}

TEST_F(CliTest, TheStoredDescriptionNeedsNoFile) {
  service().described.mutable_description()->set_cluster("blue");
  EXPECT_EQ(Ask({"plan", "--stored", "blue"}).code, 0);
  EXPECT_TRUE(service().describe_request.stored());
  EXPECT_EQ(Ask({"apply", "--stored", "--why", "mend"}).code, 0);
  EXPECT_EQ(service().applied.description().cluster(), "blue");
  const std::string file = Write("good.yaml", kGoodYaml);
  EXPECT_EQ(Ask({"apply", "--stored", "-f", file}).code, 2);
  EXPECT_EQ(Ask({"apply", "-f", file, "--cluster", "blue"}).code, 0);
  EXPECT_EQ(Ask({"apply", "-f", file, "green"}).code, 2) << "the file names another cluster";
}

TEST_F(CliTest, BadYamlIsAUsageErrorWithItsPlace) {
  const std::string file = Write("bad.yaml", std::string(kGoodYaml) + "colour: red\n");
  const Outcome outcome = Ask({"apply", "-f", file});
  EXPECT_EQ(outcome.code, 2);
  ExpectOneLine(outcome.err);
  EXPECT_THAT(outcome.err, HasSubstr(file + ":6:1: key \"colour\": is not recognised"));
  EXPECT_FALSE(service().applied.has_description()) << "nothing was sent";
  const Outcome missing = Ask({"apply", "-f", home_ + "/nowhere.yaml"});
  EXPECT_EQ(missing.code, 2);
  EXPECT_THAT(missing.err, HasSubstr("nowhere.yaml: No such file"));
}

TEST_F(CliTest, DrillStartSendsWhatTheCommandLineSays) {
  service().watches = {{Report(v1::OPERATION_STATE_PASSED)}};
  const Outcome outcome = Ask({"drill",      "start",
                               "--scenario", "standby",
                               "--node",     "node-02",
                               "--node",     "node-01",
                               "blue",       "--resource",
                               "jetty",      "--why",
                               "monday",     "--lease",
                               "3m",         "--min-serving",
                               "2",          "--return",
                               "stay",       "--budget-failed",
                               "5",          "--budget-lost",
                               "1",          "--budget-gap",
                               "500ms",      "--drain-deadline",
                               "15s",        "--baseline",
                               "2s",         "--budget-p99",
                               "1s",         "--drain-min",
                               "10s",        "--drain-idle",
                               "5s"});
  EXPECT_EQ(outcome.code, 0) << outcome.err;
  const v1::DrillSpec& spec = service().started.spec();
  EXPECT_EQ(spec.cluster(), "blue");
  EXPECT_EQ(spec.scenario(), v1::SCENARIO_STANDBY);
  EXPECT_THAT(spec.nodes(), testing::ElementsAre("node-02", "node-01"));
  EXPECT_EQ(spec.resource(), "jetty");
  EXPECT_EQ(spec.why(), "monday");
  EXPECT_EQ(FromProto(spec.lease()), absl::Minutes(3));
  EXPECT_EQ(spec.min_serving(), 2u);
  EXPECT_EQ(spec.return_policy(), v1::RETURN_POLICY_STAY);
  EXPECT_EQ(spec.budget().failed_requests(), 5u);
  EXPECT_EQ(spec.budget().lost_sessions(), 1u);
  EXPECT_TRUE(spec.budget().judge_sessions());
  EXPECT_EQ(spec.budget().longest_gap_ms(), 500u);
  EXPECT_EQ(spec.budget().p99_ms(), 1000u);
  EXPECT_EQ(FromProto(spec.drain_deadline()), absl::Seconds(15));
  EXPECT_EQ(FromProto(spec.drain_min()), absl::Seconds(10));
  EXPECT_EQ(FromProto(spec.drain_idle()), absl::Seconds(5));
  EXPECT_FALSE(spec.has_step_deadline()) << "left to the coordinator";
  EXPECT_EQ(service().started.request_id().size(), 36u);
}

TEST_F(CliTest, ADryRunStartsNothing) {
  v1::PlannedVisit* const visit = service().dry_run.add_visits();
  visit->set_node("node-01");
  Outcome outcome = Ask({"drill", "start", "--scenario", "evict", "--dry-run"});
  EXPECT_EQ(outcome.code, 0) << outcome.err;
  EXPECT_THAT(outcome.out, HasSubstr("dry run, nothing was changed"));
  ASSERT_EQ(service().dry_runs.size(), 1u);
  EXPECT_EQ(service().dry_runs[0].spec().scenario(), v1::SCENARIO_EVICT);

  visit->add_gate("the cluster is in maintenance mode");
  outcome = Ask({"drill", "start", "--scenario", "all", "--dry-run", "--allow-fencing"});
  EXPECT_EQ(outcome.code, 4) << "a gate that says no";
  EXPECT_THAT(outcome.out, HasSubstr("the cluster is in maintenance mode"));
  EXPECT_EQ(service().dry_runs.size(), 1u + Scenarios().size());
  EXPECT_EQ(service().started.request_id(), "") << "none was started";
}

TEST_F(CliTest, ASeriesSkipsAScenarioOnlyIfTheSiteLacksWhatItNeeds) {
  for (const auto& [code, exit] : {std::pair(v1::RESULT_CODE_UNSAFE_SETUP, 0), {v1::RESULT_CODE_TOO_FEW_SERVING, 4}}) {
    service().on_drill = [this, code = code](const v1::DrillSpec& spec) {
      const bool is_refused = spec.scenario() == v1::SCENARIO_DISK_FULL;
      service().operation = Report(is_refused ? v1::OPERATION_STATE_REFUSED : v1::OPERATION_STATE_PASSED);
      if (is_refused) service().operation.set_code(code);
      service().watched.clear();
      service().watches = {{service().operation}};
    };
    EXPECT_EQ(Ask({"drill", "start", "--scenario", "all"}).code, exit);
  }
}

TEST_F(CliTest, EveryMutationHasARequestIdOfItsOwn) {
  service().watches = {{Report(v1::OPERATION_STATE_PASSED)}};
  Ask({"drill", "start", "--scenario", "evict", "--detach"});
  const std::string first = service().started.request_id();
  Ask({"drill", "start", "--scenario", "evict", "--detach"});
  EXPECT_THAT(first, MatchesRegex("[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}"));
  EXPECT_NE(service().started.request_id(), first);
}

TEST_F(CliTest, ADrillsResultIsTheExitCode) {
  const std::pair<v1::OperationState, int> cases[] = {
      {v1::OPERATION_STATE_PASSED, 0},
      {v1::OPERATION_STATE_FAILED, 1},
      {v1::OPERATION_STATE_ABORTED, 1},
      {v1::OPERATION_STATE_REFUSED, 4},
  };
  for (const auto& [state, exit] : cases) {
    service().watched.clear();
    service().watches = {{Report(v1::OPERATION_STATE_RUNNING), Report(state)}};
    service().operation = Report(state);
    EXPECT_EQ(Ask({"drill", "start", "--scenario", "evict"}).code, exit);
    EXPECT_EQ(service().watched[0].operation_id(), "d-1");
    service().watched.clear();
    EXPECT_EQ(Ask({"drill", "watch"}).code, exit);
    EXPECT_EQ(Ask({"drill", "report"}).code, exit);
    EXPECT_EQ(Ask({"drill", "show"}).code, 0);
    EXPECT_EQ(Ask({"drill", "list"}).code, 0);
  }
  service().operation = Report(v1::OPERATION_STATE_RUNNING);
  EXPECT_EQ(Ask({"drill", "report"}).code, 1) << "not passed yet";
}

TEST_F(CliTest, AWatchSurvivesACoordinatorThatComesBack) {
  v1::OperationReport second = Report(v1::OPERATION_STATE_RUNNING);
  service().watches = {{Report(v1::OPERATION_STATE_RUNNING)}, {second}, {Report(v1::OPERATION_STATE_PASSED)}};
  const Outcome outcome = Ask({"drill", "watch"});
  EXPECT_EQ(outcome.code, 0);
  EXPECT_THAT(outcome.err, HasSubstr("lost the connection to the coordinator"));
  ASSERT_EQ(service().watched.size(), 3u);
  EXPECT_EQ(service().watched[0].operation_id(), "");
  EXPECT_EQ(service().watched[2].operation_id(), "d-1") << "the same one, even if another has begun";
}

TEST_F(CliTest, OnATerminalThePictureIsDrawnAnew) {
  service().watches = {{Report(v1::OPERATION_STATE_RUNNING), Report(v1::OPERATION_STATE_PASSED)}};
  for (v1::OperationReport& report : service().watches[0]) {
    for (const char* const node : {"node-01", "node-02"}) report.add_nodes()->set_node(node);
  }
  const std::string terminal = Ask({"drill", "watch"}, /*terminal=*/true).out;
  EXPECT_THAT(terminal, HasSubstr("\x1b[2A\r\x1b[J")) << "one line for each node";
  EXPECT_THAT(terminal, HasSubstr("details: jettyfleet report d-1"));
  service().watched.clear();
  const std::string plain = Ask({"drill", "watch"}).out;
  EXPECT_THAT(plain, Not(HasSubstr("\x1b")));
  EXPECT_THAT(plain, HasSubstr("result  PASSED"));
}

TEST_F(CliTest, CtrlCLeavesTheDrillRunning) {
  service().watches = {{Report(v1::OPERATION_STATE_RUNNING)}};
  service().watch_goes_on = true;
  std::thread operator_hand([this] {
    service().WaitUntilHeld();
    kill(getpid(), SIGINT);
  });
  const Outcome outcome = Ask({"drill", "start", "--scenario", "evict"});
  operator_hand.join();
  EXPECT_EQ(outcome.code, 1);
  ExpectOneLine(outcome.err);
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("the drill continues"), HasSubstr("jettyfleet watch d-1"),
                                 HasSubstr("jettyfleet abort d-1 --why")));
  EXPECT_EQ(service().aborted.operation_id(), "");
}

TEST_F(CliTest, CtrlCNamesARolloutAsWhatItIs) {
  v1::OperationReport rollout = Report(v1::OPERATION_STATE_RUNNING);
  rollout.set_id("ro-1");
  rollout.mutable_spec()->mutable_rollout()->mutable_task()->set_name("os-update");
  // The client asks for the second stream only after it has read the report, so Ctrl-C cannot overtake the report.
  service().watches = {{rollout}, {}};
  service().watch_goes_on = true;
  std::thread operator_hand([this] {
    service().WaitUntilHeld();
    kill(getpid(), SIGINT);
  });
  const Outcome outcome = Ask({"rollout", "watch", "ro-1"});
  operator_hand.join();
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("the patch night continues"), HasSubstr("jettyfleet watch ro-1"),
                                 HasSubstr("jettyfleet abort ro-1 --why"), Not(HasSubstr("drill"))));
}

TEST_F(CliTest, DetachReturnsAtOnce) {
  const Outcome outcome = Ask({"drill", "start", "--scenario", "evict", "--detach"});
  EXPECT_EQ(outcome.code, 0);
  EXPECT_THAT(outcome.out, AllOf(HasSubstr("jettyfleet watch d-1"), HasSubstr("jettyfleet abort d-1")));
  EXPECT_TRUE(service().watched.empty());
}

TEST_F(CliTest, AbortSaysWhy) {
  EXPECT_EQ(Ask({"drill", "abort", "d-1", "--why", "enough", "--cluster", "blue"}).code, 0);
  EXPECT_EQ(service().aborted.operation_id(), "d-1");
  EXPECT_EQ(service().aborted.cluster(), "blue");
  EXPECT_EQ(service().aborted.why(), "enough");
  EXPECT_EQ(Ask({"drill", "abort", "--why", "enough"}).code, 0);
  EXPECT_EQ(service().aborted.operation_id(), "");
  EXPECT_EQ(service().aborted.kind(), "drill") << "a rollout that runs is not meant";
}

TEST_F(CliTest, AbortIsForEveryKindOfOperation) {
  const Outcome outcome = Ask({"abort", "a-1", "--why", "enough"});
  EXPECT_EQ(outcome.code, 0);
  EXPECT_EQ(service().aborted.operation_id(), "a-1");
  EXPECT_EQ(service().aborted.why(), "enough");
  EXPECT_EQ(Ask({"abort", "--why", "enough"}).code, 0);
  EXPECT_EQ(service().aborted.operation_id(), "") << "the coordinator knows which one runs";
  EXPECT_EQ(Ask({"abort", "a-1"}).code, 2);
}

v1::JournalRecord Event(uint64_t sequence) {
  v1::JournalRecord event;
  event.set_sequence(sequence);
  event.mutable_description_stored();
  return event;
}

TEST_F(CliTest, EventsAreListed) {
  service().events = {{Event(4), Event(5)}};
  const Outcome outcome = Ask({"events", "blue", "--after", "3"});
  EXPECT_EQ(outcome.code, 0);
  EXPECT_EQ(std::count(outcome.out.begin(), outcome.out.end(), '\n'), 2);
  EXPECT_EQ(service().listed[0].after(), 3u);
  EXPECT_EQ(service().listed[0].cluster(), "blue");
  EXPECT_FALSE(service().listed[0].follow());
}

TEST_F(CliTest, OnATerminalEventsAreNewsAndNoDetails) {
  v1::JournalRecord detail = Event(5);
  detail.mutable_action_ended();
  service().events = {{Event(4), detail, Event(6)}};
  const Outcome outcome = Ask({"events", "--last", "1"}, /*terminal=*/true);
  EXPECT_EQ(outcome.code, 0);
  EXPECT_EQ(std::count(outcome.out.begin(), outcome.out.end(), '\n'), 1) << outcome.out;
  EXPECT_EQ(service().listed[0].newest(), 10u) << "a visit may have begun earlier";
}

TEST_F(CliTest, StatusAnswersAsAPlugin) {
  service().cluster_status.add_clusters()->set_cluster("blue");
  v1::ClusterStatus& blue = *service().cluster_status.mutable_clusters(0);
  const struct {
    v1::Answer healthy;
    const char* trouble;
    int code;
    const char* word;
  } cases[] = {{v1::ANSWER_YES, "", 0, "JETTYFLEET OK - "},
               {v1::ANSWER_YES, "deny list is gone", 1, "JETTYFLEET WARNING - the coordinator's deny list is gone"},
               {v1::ANSWER_NO, "", 2, "JETTYFLEET CRITICAL - blue: a / b | unhealthy=1"},
               {v1::ANSWER_UNSPECIFIED, "", 3, "JETTYFLEET UNKNOWN - blue"}};
  for (const auto& c : cases) {
    blue.set_healthy(c.healthy);
    blue.clear_problems();
    if (c.healthy == v1::ANSWER_NO) blue.add_problems("a | b");
    service().cluster_status.clear_troubles();
    if (*c.trouble != '\0') service().cluster_status.add_troubles(c.trouble);
    const Outcome outcome = Ask({"status", "--plugin"});
    EXPECT_EQ(outcome.code, c.code) << outcome.out;
    EXPECT_THAT(outcome.out, testing::StartsWith(c.word));
  }
}

TEST_F(CliTest, ThePluginIsOkDuringAPlannedOperationAndWarnsOfAnUnfinishedRollout) {
  v1::ClusterStatus& blue = *service().cluster_status.add_clusters();
  blue.set_cluster("blue");
  blue.set_healthy(v1::ANSWER_NO);
  blue.add_problems("node-02 has no instance");
  blue.add_planned()->set_node("node-02");
  Outcome outcome = Ask({"status", "--plugin"});
  EXPECT_EQ(outcome.code, 0) << outcome.out;
  EXPECT_THAT(outcome.out, testing::StartsWith("JETTYFLEET OK - as planned: blue: "));

  blue.Clear();
  blue.set_cluster("blue");
  blue.set_healthy(v1::ANSWER_YES);
  blue.add_releases()->set_state(v1::ReleaseStatus::STATE_UNFINISHED);
  blue.mutable_releases(0)->mutable_deployment()->set_operation_id("ro-1");
  blue.mutable_next()->set_command("jettyfleet rollout rollback ro-1");
  outcome = Ask({"status", "--plugin"});
  EXPECT_EQ(outcome.code, 1);
  EXPECT_THAT(outcome.out,
              HasSubstr("WARNING - blue: rollout ro-1 is unfinished, run 'jettyfleet rollout rollback ro-1'"));
}

TEST_F(CliTest, APlanTellsChangesFromAFailure) {
  const std::string file = Write("cluster.yaml", kGoodYaml);
  EXPECT_EQ(Ask({"plan", "-f", file, "--exit-code"}).code, 0);
  service().plan.add_steps()->set_what("clone jetty");
  EXPECT_EQ(Ask({"plan", "-f", file, "--exit-code"}).code, 5);
  EXPECT_EQ(Ask({"plan", "-f", file}).code, 1) << "as ever";
}

TEST_F(CliTest, FollowingResumesAfterTheLastEvent) {
  // The last stream has nothing to send: leaving must not race with an event on its way.
  service().events = {{Event(4), Event(5)}, {}, {Event(6)}, {}};
  std::thread operator_hand([this] {
    service().WaitUntilHeld();
    kill(getpid(), SIGINT);
  });
  const Outcome outcome = Ask({"events", "--follow", "-o", "json"});
  operator_hand.join();
  EXPECT_EQ(outcome.code, 0);
  EXPECT_EQ(std::count(outcome.out.begin(), outcome.out.end(), '\n'), 3) << outcome.out;
  ASSERT_EQ(service().listed.size(), 4u);
  EXPECT_EQ(service().listed[1].after(), 5u);
  EXPECT_EQ(service().listed[2].after(), 5u);
  EXPECT_EQ(service().listed[3].after(), 6u);
  EXPECT_THAT(outcome.err, HasSubstr("lost the connection to the coordinator; retrying"));
}

TEST_F(CliTest, ShellsAreToldWhatMayComeNext) {
  const auto complete = [this](std::vector<std::string> words) {
    words.insert(words.begin(), {"complete", "--"});
    return Run(words).out;
  };
  EXPECT_EQ(complete({"drill", "st"}), "start\n");
  EXPECT_EQ(complete({"drill", "start", "--scenario", "unit-"}), "unit-stop\nunit-kill\nunit-freeze\n");
  EXPECT_EQ(complete({"-o", "js"}), "json\n");
  EXPECT_EQ(complete({"drill", "start", "--allow-f"}), "--allow-fencing\n");
  EXPECT_THAT(complete({""}), HasSubstr("rollout\n"));
  EXPECT_THAT(complete({""}), Not(HasSubstr("complete"))) << "it is of the shells only";
  EXPECT_EQ(complete({"plan", "-f", ""}), "") << "the shell knows files";
  EXPECT_EQ(complete({"status", ""}), "") << "nobody answers, and nobody is told";
}

TEST_F(CliTest, PkiNeedsNoCoordinator) {
  const std::string pki = home_ + "/pki";
  EXPECT_EQ(Run({"pki", "init", "--dir", pki, "--fleet", "lab"}).code, 0);
  EXPECT_EQ(Run({"pki", "init", "--dir", pki, "--fleet", "lab"}).code, 2) << "never overwrites";
  const Outcome issued = Run({"pki", "issue", "--dir", pki, "--role", "agent", "--cluster", "blue", "--name", "node-01",
                              "--out", home_ + "/n"});
  EXPECT_EQ(issued.code, 0) << issued.err;
  EXPECT_THAT(issued.out, HasSubstr("agent node-01 of cluster blue in fleet lab"));
  EXPECT_EQ(Run({"pki", "issue", "--dir", pki, "--role", "coordinator", "--out", home_ + "/c"}).code, 0);
  for (const std::vector<std::string>& bad : {std::vector<std::string>{"--role", "agent", "--name", "x"},
                                              {"--role", "root", "--name", "x"},
                                              {"--role", "operator"},
                                              {"--role", "coordinator", "--name", "x"},
                                              {"--role", "viewer", "--name", "x y"}}) {
    std::vector<std::string> arguments = {"pki", "issue", "--dir", pki, "--out", home_ + "/bad"};
    arguments.insert(arguments.end(), bad.begin(), bad.end());
    const Outcome outcome = Run(arguments);
    EXPECT_EQ(outcome.code, 2) << testing::PrintToString(bad);
    ExpectOneLine(outcome.err);
  }
  const Outcome shown = Run({"pki", "show", home_ + "/n/cert.pem"});
  EXPECT_EQ(shown.code, 0);
  EXPECT_EQ(shown.out, issued.out);
  EXPECT_EQ(Run({"pki", "show", home_ + "/n/key.pem"}).code, 2);
  EXPECT_EQ(Run({"pki", "deny", "--dir", pki, "--serial", "abc123"}).code, 3) << "nobody confirms it";
  EXPECT_EQ(Run({"pki", "deny", "--dir", pki, "--serial", "hello"}).code, 2);
}

}  // namespace
}  // namespace jettyfleet
