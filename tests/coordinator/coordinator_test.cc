// The whole coordinator in this process, over mutual TLS: what operators ask, and what its agents are told.
#include "coordinator/coordinator.h"

#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/tls/credentials.h"
#include "proto/fleet_service.grpc.pb.h"
#include "tests/coordinator/route/routed_view.h"
#include "tests/coordinator/stand_in_agents.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

// Three nodes that run the clone as it is described, behind two load balancers.
ClusterView AsDescribed() {
  ClusterView view = RoutedView(absl::Now());
  view.description.set_cluster("blue");
  v1::ResourceDescription* const web = view.description.mutable_resources(0);
  web->mutable_monitor_interval()->set_seconds(10);
  web->set_clone_node_max(1);
  web->set_recover(v1::RECOVER_AT_ONCE);
  web->mutable_health()->set_port(8080);
  web->mutable_health()->set_path("/");
  web->mutable_health()->set_status(200);
  web->mutable_health()->mutable_timeout()->set_seconds(2);
  for (auto& [name, host] : view.nodes) {
    host.report.mutable_units(0)->set_load_state("loaded");
    host.report.mutable_http(0)->set_status(200);
    v1::CibFact* const cib = host.report.mutable_cib();
    cib->clear_ours();
    v1::PrimitiveFact* const primitive = cib->add_primitives();
    primitive->set_id("web");
    primitive->set_resource_class("systemd");
    primitive->set_type("jetty9");
    primitive->set_clone("web-clone");
    v1::OperationFact* const monitor = primitive->add_operations();
    monitor->set_name("monitor");
    monitor->set_interval("10s");
  }
  return view;
}

class CoordinatorTest : public testing::Test {
 protected:
  CoordinatorTest() {
    const TlsMaterial own = fleet_.Material(Role::kCoordinator);
    std::filesystem::create_directory(settings_.pki);
    Write("ca.pem", own.ca_pem);
    Write("cert.pem", own.certificate_pem);
    Write("key.pem", own.key_pem);
    Start();
  }

  void Write(const std::string& name, const std::string& text) {
    const std::string path = settings_.pki + "/" + name;
    std::ofstream(path) << text;
    std::filesystem::permissions(path, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
  }

  // Another coordinator with the same state and the same agents.
  void Start() {
    agents_.reset();
    coordinator_.reset();
    auto started = Coordinator::Start(settings_);
    ASSERT_TRUE(started.ok()) << started.status();
    coordinator_ = *std::move(started);
    const auto credentials = PeerCredentials(fleet_.Material(Role::kOperator, "alice"));
    ASSERT_TRUE(credentials.ok()) << credentials.status();
    const auto channel = grpc::CreateChannel(absl::StrCat("127.0.0.1:", coordinator_->port()), *credentials);
    fleet_stub_ = v1::FleetService::NewStub(channel);
    route_stub_ = v1::RouteService::NewStub(channel);
    schedule_stub_ = v1::ScheduleService::NewStub(channel);
    agents_.emplace(view_, fleet_, coordinator_->port());
    // Each host reports as soon as it is connected.
    connected_ += 5;
    Await([this] { return Happened("agent connected") == connected_ && !Status().dc().empty(); });
  }

  // Until it holds; a test that waits in vain fails.
  void Await(const std::function<bool()>& condition, int seconds = 20) {
    for (int i = 0; i < seconds * 50; ++i) {
      if (condition()) return;
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    ADD_FAILURE() << "it did not come to that within " << seconds << " s";
  }

  v1::ClusterStatus Status() {
    grpc::ClientContext context;
    v1::GetStatusResponse response;
    const grpc::Status status = fleet_stub_->GetStatus(&context, v1::GetStatusRequest(), &response);
    EXPECT_TRUE(status.ok()) << status.error_message();
    return response.clusters_size() == 1 ? response.clusters(0) : v1::ClusterStatus();
  }

  // The last line of what it says of itself, and how it ended.
  template <typename Line, typename Stream>
  static std::string LastOf(Stream stream) {
    std::string last = "nothing";
    for (Line line; stream->Read(&line);) last = line.step();
    const grpc::Status status = stream->Finish();
    return status.ok() ? last : absl::StrCat("FAILED ", status.error_message());
  }

  std::string Apply() {
    grpc::ClientContext context;
    v1::ApplyRequest request;
    *request.mutable_description() = view_.description;
    return LastOf<v1::ApplyProgress>(fleet_stub_->Apply(&context, request));
  }

  std::vector<std::string> Events() {
    grpc::ClientContext context;
    const auto stream = fleet_stub_->ListEvents(&context, v1::ListEventsRequest());
    std::vector<std::string> events;
    for (v1::ListEventsResponse response; stream->Read(&response);) {
      events.push_back(response.event().ShortDebugString());
    }
    EXPECT_TRUE(stream->Finish().ok());
    return events;
  }

  int Happened(const std::string& event) {
    const std::vector<std::string> events = Events();
    return static_cast<int>(std::count_if(events.begin(), events.end(),
                                          [&](const std::string& text) { return absl::StrContains(text, event); }));
  }

  int connected_ = 0;  // so often, all hosts together
  const TestFleet fleet_{"test"};
  const TemporaryDirectory directory_;
  CoordinatorSettings settings_ = {
      .listen = "127.0.0.1:0", .pki = directory_ / "pki", .state = directory_ / "state", .host = "elsewhere"};
  const ClusterView view_ = AsDescribed();
  std::unique_ptr<Coordinator> coordinator_;
  std::unique_ptr<v1::FleetService::Stub> fleet_stub_;
  std::unique_ptr<v1::RouteService::Stub> route_stub_;
  std::unique_ptr<v1::ScheduleService::Stub> schedule_stub_;
  std::optional<StandInAgents> agents_;
};

TEST_F(CoordinatorTest, WhatIsAsDescribedIsLeftAloneAndKeptOverARestart) {
  EXPECT_EQ(Status().healthy(), v1::ANSWER_UNSPECIFIED) << "nothing is described yet";
  EXPECT_THAT(Apply(), testing::Not(HasSubstr("FAILED")));
  for (const std::string& told : agents_->Told()) EXPECT_THAT(told, HasSubstr("lock")) << "nothing was to be changed";
  for (const bool again : {false, true}) {
    SCOPED_TRACE(again);
    if (again) Start();
    grpc::ClientContext context;
    v1::VerifyResponse verified;
    ASSERT_TRUE(fleet_stub_->Verify(&context, v1::VerifyRequest(), &verified).ok());
    EXPECT_EQ(verified.passed(), v1::ANSWER_YES) << verified.ShortDebugString();
    const v1::ClusterStatus status = Status();
    EXPECT_EQ(status.healthy(), v1::ANSWER_YES) << status.ShortDebugString();
    EXPECT_EQ(status.dc(), "node-02");
    EXPECT_EQ(status.load_balancers_size(), 2);
    EXPECT_THAT(Events(), Contains(HasSubstr("operator alice")));
  }
}

TEST_F(CoordinatorTest, AnAgentWithALeaseThatEndsInSilenceIsPingedWithoutAnOperation) {
  const auto add_lease = [this](const std::string& host, bool ends_in_silence) {
    agents_->Change(host, [=](v1::HostReport* report) { report->add_leases()->set_ends_in_silence(ends_in_silence); });
  };
  add_lease("node-01", true);
  add_lease("lb-01", true);
  add_lease("node-02", false);
  Await([this] { return agents_->PingsOf("node-01").size() >= 2 && agents_->PingsOf("lb-01").size() >= 2; });
  EXPECT_THAT(agents_->PingsOf("node-01"), testing::Each(testing::Property(&v1::Ping::operation_runs, false)));
  EXPECT_THAT(agents_->PingsOf("node-02"), testing::IsEmpty());
}

TEST_F(CoordinatorTest, APauseOfOneScheduleIsNoneOfAll) {
  const auto is_paused = [this](const std::string& schedule) {
    v1::PauseSchedulesRequest request;
    request.set_request_id(absl::StrCat("pause-", schedule));
    request.set_schedule(schedule);
    request.set_why("test");
    v1::PauseSchedulesResponse answer;
    grpc::ClientContext pausing, listing;
    schedule_stub_->PauseSchedules(&pausing, request, &answer);
    v1::ListSchedulesResponse schedules;
    EXPECT_TRUE(schedule_stub_->ListSchedules(&listing, {}, &schedules).ok());
    return schedules.has_pause();
  };
  EXPECT_FALSE(is_paused("weekly"));
  EXPECT_TRUE(is_paused(""));
}

TEST_F(CoordinatorTest, APlanSaysWhatOfTheDescriptionWouldBeStored) {
  v1::PlanRequest request;
  *request.mutable_description() = view_.description;
  const auto stores = [&] {
    grpc::ClientContext context;
    v1::PlanResponse plan;
    const grpc::Status status = fleet_stub_->Plan(&context, request, &plan);
    EXPECT_TRUE(status.ok()) << status.error_message();
    EXPECT_EQ(plan.steps_size(), 0) << plan.ShortDebugString();
    return plan.stores();
  };
  EXPECT_THAT(stores(), HasSubstr("+cluster: ")) << "nothing is stored yet";
  ASSERT_THAT(Apply(), testing::Not(HasSubstr("FAILED")));
  EXPECT_EQ(stores(), "");
  v1::ParallelSafe* const word = request.mutable_description()->mutable_resources(0)->mutable_parallel_safe();
  word->set_by("the authors");
  word->set_date("2026-12-01");
  word->set_evidence("a load test");
  EXPECT_THAT(stores(), AllOf(HasSubstr("+"), HasSubstr("the authors")));
}

TEST_F(CoordinatorTest, APlanHasItsAnswerAlsoWhereADrillEndsRightAfterIt) {
  ASSERT_THAT(Apply(), testing::Not(HasSubstr("FAILED")));
  agents_->AnswerLate("predict_actions", "release_lock");
  const std::size_t before = agents_->Told().size();
  grpc::Status planned;
  v1::PlanResponse plan;
  std::thread planning([&] {
    grpc::ClientContext context;
    // It would wait for a minute.
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(20));
    v1::PlanRequest request;
    *request.mutable_description() = view_.description;
    request.mutable_description()->mutable_resources(0)->mutable_monitor_interval()->set_seconds(7);
    planned = fleet_stub_->Plan(&context, request, &plan);
  });
  Await([&] {
    const std::vector<std::string> told = agents_->Told();
    return std::count(told.begin() + static_cast<std::ptrdiff_t>(before), told.end(), "predict_actions to node-02") > 0;
  });
  // These agents cannot take a node out, so it ends at once, and gives its lock back.
  grpc::ClientContext starting;
  v1::StartDrillRequest start;
  start.set_request_id("start");
  start.mutable_spec()->set_scenario(v1::SCENARIO_EVICT);
  v1::StartDrillResponse started;
  const grpc::Status status = fleet_stub_->StartDrill(&starting, start, &started);
  EXPECT_TRUE(status.ok()) << status.error_message();
  planning.join();
  EXPECT_TRUE(planned.ok()) << planned.error_message();
  ASSERT_EQ(plan.steps_size(), 1) << plan.ShortDebugString();
  EXPECT_EQ(plan.steps(0).prediction().error(), "");
}

TEST_F(CoordinatorTest, AnApplyThatOnlyWaitsGivesWayToANewerOne) {
  const auto answers = [this](v1::Answer healthy) {
    agents_->Change("node-01", [healthy](v1::HostReport* report) { report->mutable_http(0)->set_healthy(healthy); });
  };
  answers(v1::ANSWER_NO);
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(20));  // it would wait for minutes
  v1::ApplyRequest request;
  *request.mutable_description() = view_.description;
  const auto first = fleet_stub_->Apply(&context, request);
  v1::ApplyProgress progress;
  // Another node serves, so everything is as described, and it waits for this one.
  while (first->Read(&progress) && !absl::StrContains(progress.step(), " on node-0")) {
  }
  grpc::ClientContext newer;
  auto second = fleet_stub_->Apply(&newer, request);
  while (first->Read(&progress)) {
  }
  EXPECT_THAT(first->Finish().error_message(), HasSubstr("superseded by a newer apply"));
  answers(v1::ANSWER_YES);
  EXPECT_THAT(LastOf<v1::ApplyProgress>(std::move(second)), testing::Not(HasSubstr("FAILED")));
}

TEST_F(CoordinatorTest, ANodeIsDrainedAndBroughtBack) {
  ASSERT_THAT(Apply(), testing::Not(HasSubstr("FAILED")));
  const std::size_t before = agents_->Told().size();
  {
    grpc::ClientContext context;
    v1::RouteDrainRequest request;
    request.set_node("node-01");
    request.set_why("a test");
    EXPECT_THAT(LastOf<v1::RouteProgress>(route_stub_->DrainNode(&context, request)),
                HasSubstr("node-01 is out of service until"));
  }
  const std::vector<std::string> told = agents_->Told();
  EXPECT_THAT(std::vector<std::string>(told.begin() + before, told.end()),
              ElementsAre("set_lb_server to lb-01", "set_lb_server to lb-02", "set_lb_server to lb-01",
                          "set_lb_server to lb-02"));
  grpc::ClientContext context;
  v1::RouteRestoreRequest request;
  request.set_node("node-01");
  request.set_why("a test");
  EXPECT_EQ(LastOf<v1::RouteProgress>(route_stub_->RestoreNode(&context, request)), "node-01 is in service");
  grpc::ClientContext show_context;
  v1::RouteShowResponse shown;
  ASSERT_TRUE(route_stub_->ShowRoute(&show_context, v1::RouteShowRequest(), &shown).ok());
  EXPECT_EQ(shown.agrees(), v1::ANSWER_YES) << shown.ShortDebugString();
}

TEST_F(CoordinatorTest, TheDcIsToldOfAFailedInstance) {
  ASSERT_THAT(Apply(), testing::Not(HasSubstr("FAILED")));
  agents_->Change("node-03", [](v1::HostReport* report) {
    report->mutable_units(0)->set_active_state("failed");
    report->mutable_units(0)->set_main_pid(0);
  });
  Await([this] { return !agents_->Told().empty() && agents_->Told().back() == "fail_instance to node-02"; });
  EXPECT_THAT(Events(), Contains(HasSubstr("jetty9.service is failed")));
}

TEST_F(CoordinatorTest, WhomTheAuthorityDeniesIsOutUntilItAllowsThemOverARestartToo) {
  const TlsMaterial bob = fleet_.Material(Role::kViewer, "bob");
  const auto stub_of = [this](const TlsMaterial& own) {
    return grpc::CreateChannel(absl::StrCat("127.0.0.1:", coordinator_->port()), *PeerCredentials(own));
  };
  const auto ask = [&](const TlsMaterial& own) {
    grpc::ClientContext context;
    v1::GetStatusResponse response;
    return v1::FleetService::NewStub(stub_of(own))->GetStatus(&context, v1::GetStatusRequest(), &response).error_code();
  };
  const auto tell = [&](const TlsMaterial& own, const v1::DenyCertificatesRequest& request) {
    grpc::ClientContext context;
    v1::DenyCertificatesResponse response;
    return v1::AccessService::NewStub(stub_of(own))->DenyCertificates(&context, request, &response).error_code();
  };
  v1::DenyCertificatesRequest deny;
  deny.add_denied(bob.info.serial);
  EXPECT_EQ(tell(fleet_.Material(Role::kOperator, "alice"), deny), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_EQ(ask(bob), grpc::StatusCode::OK);

  grpc::ClientContext context;
  v1::ListEventsRequest follow;
  follow.set_follow(true);
  const auto stub = v1::FleetService::NewStub(stub_of(bob));
  const auto stream = stub->ListEvents(&context, follow);
  v1::ListEventsResponse event;
  ASSERT_TRUE(stream->Read(&event));
  EXPECT_EQ(tell(fleet_.Material(Role::kCoordinator), deny), grpc::StatusCode::OK);
  while (stream->Read(&event)) {
  }
  EXPECT_EQ(stream->Finish().error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_EQ(ask(bob), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_THAT(Events(), Contains(HasSubstr(bob.info.serial)));

  Start();
  EXPECT_EQ(ask(bob), grpc::StatusCode::PERMISSION_DENIED);
  v1::DenyCertificatesRequest allow;
  allow.add_allowed(bob.info.serial);
  EXPECT_EQ(tell(fleet_.Material(Role::kCoordinator), allow), grpc::StatusCode::OK);
  EXPECT_EQ(ask(bob), grpc::StatusCode::OK);
}

TEST_F(CoordinatorTest, ACertificateThatItCannotUseIsTold) {
  const TlsMaterial next = fleet_.Material(Role::kCoordinator);
  Write("cert.pem", next.certificate_pem);
  Write("key.pem", next.key_pem);
  std::filesystem::permissions(settings_.pki + "/key.pem", std::filesystem::perms::all);
  const auto troubles = [this] {
    grpc::ClientContext context;
    v1::GetStatusResponse response;
    fleet_stub_->GetStatus(&context, v1::GetStatusRequest(), &response);
    return std::vector<std::string>(response.troubles().begin(), response.troubles().end());
  };
  EXPECT_THAT(troubles(), testing::IsEmpty());
  Await([&] { return !troubles().empty(); }, 60);
  EXPECT_THAT(troubles(),
              ElementsAre(AllOf(HasSubstr("new certificate was not loaded"), HasSubstr("systemctl reload"))));
  Write("key.pem", next.key_pem);
  Await([&] { return troubles().empty(); }, 60);
}

TEST_F(CoordinatorTest, ASecondOneOnTheSameStateIsRefused) {
  const auto second = Coordinator::Start(settings_);
  EXPECT_FALSE(second.ok());
  EXPECT_NE(second.status().message(), "");
}

TEST_F(CoordinatorTest, FeedsTheWatchdogAsOftenAsItsPortAnswers) {
  const auto fed = std::make_shared<std::atomic<int>>(0);
  // A port that did not answer would feed it once in 6 s.
  settings_.watchdog_timeout = absl::Seconds(12);
  settings_.feed_watchdog = [fed] { ++*fed; };
  Start();
  Await([&fed] { return *fed >= 3; }, 10);
}

}  // namespace
}  // namespace jettyfleet
