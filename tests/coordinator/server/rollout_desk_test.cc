#include "coordinator/server/rolling/rollout_desk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/releases/catch_up.h"
#include "coordinator/releases/deployments.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rpc/grpc_status.h"
#include "coordinator/server/rolling/earlier_targets.h"
#include "tests/coordinator/archive/archive_store.h"
#include "tests/coordinator/fleet/editable_view.h"
#include "tests/coordinator/releases/planned_rollback.h"
#include "tests/coordinator/rolling/ended_rollout.h"
#include "tests/coordinator/rolling/healthy_view.h"
#include "tests/testing/journal/memory_history_store.h"
#include "tests/testing/journal/memory_journal.h"
#include "tests/testing/journal/memory_note_store.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

// A coordinator's core with one described cluster, "c", and one archive, app 2.
class RolloutDeskTest : public testing::Test {
 protected:
  RolloutDeskTest() {
    EXPECT_TRUE(store_.Push(HeaderOf("2", zip_), zip_).ok());
    operations_.set_follower([this](const Operation& operation) { rollouts_.OnOperation(operation); });
    ClusterView view = HealthyView(clock_.WallNow());
    view.description.mutable_resources(0)->mutable_identity()->add_archives("/srv/app.war");
    registry_.Expect("c");
    *Editable(registry_.Find("c")) = view;
    thread_ = std::thread([this] { core_.Run(); });
  }
  ~RolloutDeskTest() override {
    core_.Stop();
    thread_.join();
  }

  void OnCore(std::function<void()> call) {
    std::promise<void> done;
    core_.Post([&] {
      call();
      done.set_value();
    });
    done.get_future().get();
  }
  absl::Status Await(std::function<void(RolloutDesk::Done)> call) {
    std::promise<absl::Status> result;
    core_.Post([&] { call([&result](absl::Status status) { result.set_value(std::move(status)); }); });
    return result.get_future().get();
  }

  static v1::DrillSpec App(const std::string& version) {
    v1::DrillSpec spec;
    spec.set_cluster("c");
    spec.set_who("operator alice");
    spec.mutable_rollout()->set_name("app");
    spec.mutable_rollout()->set_version(version);
    return spec;
  }
  absl::Status Plan(const v1::DrillSpec& spec) {
    return Await(
        [&](RolloutDesk::Done done) { rollouts_.Plan(spec, /*compare_archives=*/false, &plan_, std::move(done)); });
  }
  absl::Status Start(const v1::DrillSpec& spec, bool waits = false) {
    v1::StartRolloutRequest request;
    request.set_waits(waits);
    request.set_request_id("q-1");
    *request.mutable_spec() = spec;
    return Await([&](RolloutDesk::Done done) { rollouts_.Start(request, &started_, std::move(done)); });
  }
  // An operation that hears nobody asks for nothing, and ends as soon as it is told to.
  void LoseAgents() {
    OnCore([this] {
      for (auto& [name, host] : Editable(registry_.Find("c"))->nodes) host.connected = false;
    });
  }
  void JournalAll(std::vector<v1::JournalRecord> records, absl::Time at, const std::string& id = "d-1") {
    for (v1::JournalRecord& record : records) {
      *record.mutable_at() = ToProto(at);
      record.set_operation_id(id);
      record.set_cluster("c");
    }
    EXPECT_TRUE(journal_.Append(&records, RecordUse::kOrdinary).ok());
    Summarise(id);
  }
  // The readmission controller does this for every operation.
  void Summarise(const std::string& id) {
    RecordDeployment(Replay(id), &record_);
    ClusterView& view = *Editable(registry_.Find("c"));
    view.deployments.assign(record_.deployments().begin(), record_.deployments().end());
    view.histories.assign(record_.histories().begin(), record_.histories().end());
  }
  Operation Replay(const std::string& id) {
    Operation operation;
    EXPECT_TRUE(operations_.Replay("c", id, &operation).ok());
    return operation;
  }
  void EndRollout(const std::vector<v1::JournalRecord>& records) {
    JournalAll(records, clock_.WallNow());
    rollouts_.OnOperation(Replay("d-1"));
  }
  void JournalFailedRollout(absl::Time at) { JournalAll(FailedRollout(), at); }
  // With what that rollout rolls out.
  void JournalCatchUp(const std::string& caught_up, const std::string& before, absl::Time at, const std::string& id) {
    v1::JournalRecord began = Began();
    v1::DrillSpec* const spec = began.mutable_operation_began()->mutable_spec();
    *spec = CatchUpSpec({caught_up, "web", {{"/srv/app.war", kRolledOut}}, ""});
    spec->set_cluster("c");
    spec->set_who(kAutomaticRepairAuthor);
    began.set_who(kAutomaticRepairAuthor);
    v1::JournalRecord node;
    node.mutable_node_ended()->mutable_report()->set_node(caught_up);
    node.mutable_node_ended()->mutable_report()->mutable_release()->set_before_sha256(before);
    v1::JournalRecord ended;
    ended.mutable_operation_ended()->set_state(v1::OPERATION_STATE_PASSED);
    JournalAll({began, Planned({caught_up}), Entered(caught_up, v1::NODE_STEP_GATE), node, ended}, at, id);
  }
  absl::Status Rollback(const v1::RollbackRolloutRequest& request, const std::string& who, std::string* id) {
    v1::RollbackRolloutResponse response;
    const absl::Status status = rollouts_.Rollback(request, who, &response);
    if (status.ok()) *id = response.operation_id();
    return status;
  }
  std::string RemovalProblem() { return std::string(store_.Remove("app", "2").status().message()); }

  const TemporaryDirectory directory_;
  RunningStore store_{directory_.path(), StoreLimits(),
                      [](const std::string&) -> absl::StatusOr<uint64_t> { return uint64_t{100} << 30; },
                      SystemWrite()};
  const std::string zip_ = SmallZip();
  FakeClock clock_;
  CoreLoop core_{clock_};
  Registry registry_{"uuid-1", 7, "elsewhere"};
  MemoryJournal journal_;
  EventLog events_{core_, journal_, clock_};
  AgentDesk agents_{{core_, registry_, clock_}, events_, "uuid-1"};
  MemoryHistoryStore history_;
  ClusterClaims claims_{journal_, clock_};
  OperationDesk operations_{{core_, registry_, clock_}, agents_, journal_, history_, claims_, nullptr};
  absl::Status rights_;
  const ReleaseNames names_;
  v1::ClusterHolds record_;
  RolloutDesk rollouts_{{core_, registry_, clock_},
                        agents_,
                        operations_,
                        store_.desk(),
                        claims_,
                        {.may_start = [this](const v1::DrillSpec&) { return rights_.ok(); },
                         .judge_targets = [this](const v1::DrillSpec&) { return rights_; },
                         .judge_rollback = [this](const v1::DrillSpec&) { return rights_; },
                         .deploys_only_elsewhere = [](const std::string& who, const std::string&,
                                                      const std::string&) { return who == "operator eve"; }},
                        names_};
  std::thread thread_;
  v1::PlanRolloutResponse plan_;
  v1::StartRolloutResponse started_;
};

TEST_F(RolloutDeskTest, ThePlanIsTheOrderWithTheArchivesOwnDigest) {
  v1::DrillSpec spec = App("2");
  spec.mutable_rollout()->add_canary_nodes("node-03");
  // What a client says of the content counts for nothing.
  spec.mutable_rollout()->set_sha256("another");
  spec.mutable_rollout()->set_size(1);
  const absl::Status status = Plan(spec);
  ASSERT_TRUE(status.ok()) << status.message();
  std::vector<std::string> order;
  for (const v1::PlannedVisit& visit : plan_.visits()) order.push_back(visit.node());
  EXPECT_THAT(order, ElementsAre("node-03", "node-01", "node-02"));
  EXPECT_TRUE(plan_.visits(0).canary());
  EXPECT_TRUE(plan_.visits(2).is_dc());
  EXPECT_EQ(plan_.spec().rollout().sha256(), Sha256Of(zip_));
  EXPECT_EQ(plan_.spec().rollout().size(), zip_.size());
  EXPECT_EQ(plan_.spec().rollout().target(), "/srv/app.war");
  EXPECT_EQ(RemovalProblem(), "");
}

TEST_F(RolloutDeskTest, TheStoreDecidesTheKind) {
  v1::PushHeader header = HeaderOf("3", "a tar");
  header.set_kind(v1::RELEASE_KIND_TREE);
  ASSERT_TRUE(store_.Push(header, "a tar").ok());
  v1::DrillSpec spec = App("3");
  spec.mutable_rollout()->set_kind(v1::RELEASE_KIND_FILE);
  EXPECT_THAT(std::string(Plan(spec).message()), HasSubstr("path on the nodes is unknown"));
  spec.mutable_rollout()->set_target("/srv/app.war");
  EXPECT_THAT(std::string(Plan(spec).message()), HasSubstr("app was pushed as a tree"));
  spec.mutable_rollout()->set_target("/srv");
  EXPECT_THAT(std::string(Plan(spec).message()), HasSubstr("/srv/app.war is deployed inside the tree /srv"));
  spec.mutable_rollout()->set_target("/opt/app");
  ASSERT_TRUE(Plan(spec).ok());
  EXPECT_EQ(plan_.spec().rollout().kind(), v1::RELEASE_KIND_TREE);
}

TEST_F(RolloutDeskTest, WithoutTheRightNothingStartsAndNoTaskIsAsked) {
  rights_ = absl::PermissionDeniedError("no");
  EXPECT_EQ(Start(App("2")), rights_);
  v1::DrillSpec task;
  task.set_cluster("c");
  task.mutable_rollout()->mutable_task()->set_name("os-update");
  ASSERT_TRUE(Plan(task).ok());
  EXPECT_THAT(plan_.visits(0).task_error(), StartsWith("not tried: "));
}

TEST_F(RolloutDeskTest, OnlyTargetsThatWereDescribedAtTheFirstStartAreMarkedAsEarlier) {
  OnCore([this] {
    MemoryNoteStore notes;
    ClusterView& view = *Editable(registry_.Find("c"));
    ASSERT_TRUE(RecallEarlierTargets(notes, &registry_).ok());
    view.earlier_targets.clear();
    view.description.mutable_resources(0)->mutable_identity()->add_archives("/srv/later.war");
    ASSERT_TRUE(RecallEarlierTargets(notes, &registry_).ok());
    for (const std::string target : {"/srv/app.war", "/srv/later.war"}) {
      v1::RolloutPart part;
      part.set_target(target);
      EXPECT_EQ(StagingOf(view, App("2"), PolicyOf(App("2")), "node-01", part).described_earlier(),
                target == "/srv/app.war");
    }
  });
}

TEST_F(RolloutDeskTest, ThePlanTellsWhyFewerAreOutAtOnceThanAllowed) {
  v1::DrillSpec spec = App("2");
  spec.mutable_rollout()->set_max_unavailable(2);
  ASSERT_TRUE(Plan(spec).ok());
  EXPECT_EQ(plan_.visits(0).turn(), 1u);
  EXPECT_EQ(plan_.visits(1).turn(), 2u);
  EXPECT_EQ(plan_.fewer_at_once(), "quorum needs 2 of the 3 votes present");
}

TEST_F(RolloutDeskTest, WhatCannotBeIsRefusedAndNothingBegins) {
  const struct {
    const char* name;
    std::function<void(v1::DrillSpec*)> bend;
    absl::StatusCode code;
    const char* says;
  } cases[] = {
      {"unknown version", [](v1::DrillSpec* s) { s->mutable_rollout()->set_version("9"); }, absl::StatusCode::kNotFound,
       "there is no archive app 9"},
      {"no name", [](v1::DrillSpec* s) { s->mutable_rollout()->clear_name(); }, absl::StatusCode::kInvalidArgument,
       "the archive's name '' must be"},
      {"a target elsewhere", [](v1::DrillSpec* s) { s->mutable_rollout()->set_target("/srv/../etc/passwd"); },
       absl::StatusCode::kInvalidArgument, "is not a valid deployment path"},
      {"too many at once", [](v1::DrillSpec* s) { s->mutable_rollout()->set_max_unavailable(17); },
       absl::StatusCode::kInvalidArgument, "max_unavailable is 17"},
  };
  for (const auto& one : cases) {
    SCOPED_TRACE(one.name);
    v1::DrillSpec spec = App("2");
    one.bend(&spec);
    for (const absl::Status& status : {Plan(spec), Start(spec)}) {
      EXPECT_EQ(status.code(), one.code) << status.message();
      EXPECT_THAT(status.message(), HasSubstr(one.says));
    }
  }
  OnCore([this] { EXPECT_EQ(operations_.RunningOn("c"), ""); });
  EXPECT_EQ(RemovalProblem(), "");
}

TEST_F(RolloutDeskTest, APlanNeedsToHearTheCluster) {
  LoseAgents();
  const absl::Status status = Plan(App("2"));
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(status.message(), HasSubstr("no DC with quorum can be reached"));
}

TEST_F(RolloutDeskTest, ARolloutThatFailedIsTakenBackByItself) {
  OnCore([this] {
    EndRollout(FailedRollout());
    EXPECT_EQ(operations_.RunningOn("c"), "d-1-back");
  });
  const v1::JournalRecord began = journal_.RecordsOf("d-1-back").at(0);
  EXPECT_EQ(began.who(), "operator alice");
  EXPECT_EQ(began.why(), "rollout d-1 failed: it did not answer");
  EXPECT_THAT(began.operation_began().spec().nodes(), ElementsAre("node-02", "node-01"));
}

TEST_F(RolloutDeskTest, ARollbackThatFailedGoesOnWithTheNodesThatAreLeft) {
  v1::JournalRecord began = Began();
  *began.mutable_operation_began()->mutable_spec() = *RollbackOf(OperationFrom(FailedRollout(), clock_.WallNow()));
  v1::JournalRecord ended;
  ended.mutable_operation_ended()->set_state(v1::OPERATION_STATE_FAILED);
  Operation rollback = OperationFrom({began, Stopped(v1::StopRequested::CAUSE_ACTION_FAILED), ended}, clock_.WallNow());
  rollback.id = "d-1-back";
  OnCore([&] {
    rollouts_.OnOperation(rollback);
    EXPECT_EQ(operations_.RunningOn("c"), "d-1-back-try2");
  });
}

TEST_F(RolloutDeskTest, ARollbackThatWasDueWhenTheCoordinatorDiedBegins) {
  OnCore([this] {
    JournalFailedRollout(clock_.WallNow() - absl::Minutes(1));
    EXPECT_TRUE(rollouts_.Resume().ok());
    EXPECT_EQ(operations_.RunningOn("c"), "d-1-back");
  });
}

TEST_F(RolloutDeskTest, ButNotLongAfterwards) {
  OnCore([this] {
    JournalFailedRollout(clock_.WallNow() - absl::Minutes(11));
    EXPECT_TRUE(rollouts_.Resume().ok());
    EXPECT_EQ(operations_.RunningOn("c"), "");
  });
}

TEST_F(RolloutDeskTest, ARollbackThatIsAskedFor) {
  v1::RollbackRolloutRequest request;
  request.set_operation_id("d-1");
  request.set_why("ticket 8");
  std::string id;
  OnCore([&] {
    const absl::Status unknown = Rollback(request, "operator bob", &id);
    EXPECT_EQ(unknown.code(), absl::StatusCode::kNotFound);
    JournalFailedRollout(clock_.WallNow());
    const absl::Status status = Rollback(request, "operator bob", &id);
    EXPECT_TRUE(status.ok()) << status.message();
    EXPECT_EQ(operations_.RunningOn("c"), id);
    const absl::Status second = Rollback(request, "operator bob", &id);
    EXPECT_EQ(second.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(second.message(), HasSubstr("cluster c is in use by"));
    EXPECT_EQ(RefusalCodeName(second), "RESULT_CODE_CLUSTER_IN_USE");
  });
}

class AbortedDeploymentTest : public RolloutDeskTest {
 protected:
  AbortedDeploymentTest() {
    OnCore([this] {
      clock_.Advance(RolloutQueue::kRefillsWithin);
      v1::Deployment& aborted = Editable(registry_.Find("c"))->deployments.emplace_back();
      aborted.set_operation_id("ro-1");
      aborted.set_state(v1::OPERATION_STATE_ABORTED);
      *aborted.mutable_ended_at() = ToProto(clock_.WallNow());
      *queued_.mutable_requested_at() = ToProto(clock_.WallNow() - absl::Minutes(1));
    });
  }

  v1::DrillSpec queued_ = App("2");
};

TEST_F(AbortedDeploymentTest, AQueuedRolloutLeavesTimeForTheRollback) {
  const absl::Status waiting = Start(queued_, /*waits=*/true);
  EXPECT_EQ(RefusalCodeName(waiting), "RESULT_CODE_NOT_ITS_TURN");
  EXPECT_THAT(std::string(waiting.message()), HasSubstr("rollback of ro-1"));
  OnCore([this] { clock_.Advance(absl::Seconds(5)); });
  EXPECT_EQ(Start(queued_, /*waits=*/true), absl::OkStatus());
}

TEST_F(AbortedDeploymentTest, ARollbackToAnEarlierVersionOvertakesTheQueue) {
  EXPECT_EQ(RefusalCodeName(Start(queued_, /*waits=*/true)), "RESULT_CODE_NOT_ITS_TURN");
  v1::DrillSpec back = App("2");
  back.mutable_rollout()->set_goes_back(true);
  EXPECT_EQ(Start(back, /*waits=*/true), absl::OkStatus());
}

TEST_F(AbortedDeploymentTest, ARolloutThatDoesNotWaitStartsAtOnce) { EXPECT_EQ(Start(App("2")), absl::OkStatus()); }

class RunningDeploymentTest : public RolloutDeskTest {
 protected:
  RunningDeploymentTest() {
    LoseAgents();
    EXPECT_EQ(Start(App("2")), absl::OkStatus());
    OnCore([this] { Summarise(started_.operation_id()); });
    request_.set_cluster("c");
    request_.set_resource("web");
  }

  v1::RollbackRolloutRequest request_;
  v1::RollbackRolloutResponse response_;
};

TEST_F(RunningDeploymentTest, OneRequestAbortsItAndRollsBack) {
  OnCore([this] { EXPECT_EQ(rollouts_.Rollback(request_, "operator bob", &response_), absl::OkStatus()); });
  EXPECT_EQ(response_.stops(), started_.operation_id());
  OnCore([this] { EXPECT_EQ(Replay(started_.operation_id()).end->state(), v1::OPERATION_STATE_ABORTED); });
}

TEST_F(RunningDeploymentTest, ARollbackThatIsNotAllowedDoesNotAbortIt) {
  rights_ = absl::PermissionDeniedError("no");
  OnCore([this] { EXPECT_EQ(rollouts_.Rollback(request_, "operator bob", &response_), rights_); });
  OnCore([this] { EXPECT_EQ(operations_.RunningOn("c"), started_.operation_id()); });
}

TEST_F(RunningDeploymentTest, ARollbackToAnUnknownVersionDoesNotAbortIt) {
  request_.set_to("9");
  OnCore([this] { EXPECT_TRUE(absl::IsNotFound(rollouts_.Rollback(request_, "operator bob", &response_))); });
  OnCore([this] { EXPECT_EQ(operations_.RunningOn("c"), started_.operation_id()); });
}

TEST_F(RolloutDeskTest, NothingToGoBackToIsNotTheSameAsNotNow) {
  v1::RollbackRolloutRequest request;
  request.set_operation_id("d-1");
  std::string id;
  OnCore([&] {
    std::vector<v1::JournalRecord> records = FailedRollout();
    records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->set_restart_only(true);
    JournalAll(records, clock_.WallNow());
    const absl::Status nothing = Rollback(request, "operator bob", &id);
    EXPECT_EQ(nothing.code(), absl::StatusCode::kFailedPrecondition) << nothing.message();
    EXPECT_EQ(RefusalCodeName(nothing), "RESULT_CODE_NOTHING_TO_ROLL_BACK");
  });
}

TEST_F(RolloutDeskTest, WhatPausedAtAFailureGoesOnOnce) {
  LoseAgents();
  v1::ResumeOperationRequest request;
  request.set_operation_id("d-1");
  request.set_why("mended");
  OnCore([&] {
    std::vector<v1::JournalRecord> records = FailedRollout();
    records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->set_on_failure(v1::ON_FAILURE_PAUSE);
    JournalAll(records, clock_.WallNow());
    std::string id;
    const absl::Status status = rollouts_.GoOn(request, "operator bob", &id);
    ASSERT_TRUE(status.ok()) << status.message();
    EXPECT_EQ(id, "d-1-part2");
    EXPECT_EQ(operations_.RunningOn("c"), id);
    EXPECT_EQ(journal_.RecordsOf(id).at(0).who(), "operator bob");
    EXPECT_THAT(journal_.RecordsOf(id).at(0).operation_began().spec().nodes(), ElementsAre("node-02", "node-03"));
  });
  OnCore([&] {
    std::string id;
    const absl::Status again = rollouts_.GoOn(request, "operator bob", &id);
    EXPECT_EQ(again.message(), "rollout d-1 continued as d-1-part2; use 'jettyfleet deploy --continue c'");
    v1::RollbackRolloutRequest back;
    back.set_operation_id("d-1");
    EXPECT_EQ(Rollback(back, "operator bob", &id).message(),
              "rollout d-1 continued as d-1-part2; use 'jettyfleet rollback --id d-1-part2'");
  });
}

TEST_F(RolloutDeskTest, APauseIsKeptAndTold) {
  LoseAgents();
  ASSERT_TRUE(Start(App("2")).ok());
  const std::string& id = started_.operation_id();
  const auto report = [&] {
    v1::OperationReport told;
    EXPECT_TRUE(operations_.Get("c", id, &told).ok());
    return told;
  };
  OnCore([&] {
    EXPECT_EQ(operations_.SetPause("ro-9", true, "operator bob", "").code(), absl::StatusCode::kNotFound);
    EXPECT_TRUE(operations_.SetPause(id, true, "operator bob", "lunch").ok());
  });
  OnCore([&] {
    EXPECT_EQ(report().state(), v1::OPERATION_STATE_PAUSED);
    EXPECT_EQ(report().reason(), "paused by operator bob: lunch");
    EXPECT_EQ(journal_.RecordsOf(id).back().operation_paused().by(), "operator bob: lunch");
    EXPECT_TRUE(operations_.SetPause(id, false, "operator alice", "").ok());
  });
  OnCore([&] {
    EXPECT_EQ(report().state(), v1::OPERATION_STATE_RUNNING);
    EXPECT_EQ(report().reason(), "");
  });
}

TEST_F(RolloutDeskTest, NothingToGoBackTo) {
  v1::RollbackRolloutRequest request;
  request.set_operation_id("d-1");
  OnCore([&] {
    std::vector<v1::JournalRecord> records = FailedRollout();
    // Nothing was staged, and nothing switched.
    records.erase(records.begin() + 2, records.end() - 1);
    JournalAll(std::move(records), clock_.WallNow());
    std::string id;
    const absl::Status status = Rollback(request, "operator bob", &id);
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(status.message(), HasSubstr("there is nothing to roll back to"));
    EXPECT_EQ(operations_.RunningOn("c"), "");
  });
}

TEST_F(RolloutDeskTest, WhatHasBeenTakenBackIsNotTakenBackAgain) {
  v1::RollbackRolloutRequest request;
  request.set_operation_id("d-1");
  OnCore([&] {
    JournalFailedRollout(clock_.WallNow());
    v1::JournalRecord began = Began();
    v1::DrillSpec* const spec = began.mutable_operation_began()->mutable_spec();
    spec->set_cluster("c");
    spec->set_scenario(v1::SCENARIO_ROLLOUT);
    spec->mutable_rollout()->set_rolls_back("d-1");
    v1::JournalRecord ended;
    ended.mutable_operation_ended()->set_state(v1::OPERATION_STATE_PASSED);
    JournalAll({began, ended}, clock_.WallNow(), "d-2");
    std::string id;
    const absl::Status status = Rollback(request, "operator bob", &id);
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_EQ(status.message(), "there is nothing to roll back to: d-1 has already been rolled back by d-2");
    EXPECT_EQ(operations_.RunningOn("c"), "");
  });
}

TEST_F(RolloutDeskTest, AFullHistoryIsNoReasonNotToGoBack) {
  v1::RollbackRolloutRequest request;
  request.set_operation_id("d-1");
  OnCore([&] {
    // More than one answer to a client may have.
    v1::JournalRecord began = Began();
    began.mutable_operation_began()->mutable_spec()->mutable_rollout()->set_restart_only(true);
    for (int i = 0; i < 18; ++i) {
      v1::JournalRecord node;
      node.mutable_node_ended()->mutable_report()->set_node("node-01");
      node.mutable_node_ended()->mutable_report()->set_problem(std::string(1 << 20, 'x'));
      JournalAll({began, Planned({"node-01"}), Entered("node-01", v1::NODE_STEP_GATE), node},
                 clock_.WallNow() - absl::Minutes(9), absl::StrCat("d-0", i));
    }
    JournalFailedRollout(clock_.WallNow());
    std::string id;
    const absl::Status status = Rollback(request, "operator bob", &id);
    EXPECT_TRUE(status.ok()) << status.message();
  });
}

TEST_F(RolloutDeskTest, WhoHasCaughtUpWithItGoesBackToo) {
  v1::RollbackRolloutRequest request;
  request.set_operation_id("d-1");
  OnCore([&] {
    // Long ago, with the same archive.
    JournalCatchUp("node-03", kBefore2, clock_.WallNow() - absl::Hours(700), "d-0");
    JournalFailedRollout(clock_.WallNow() - absl::Minutes(1));
    JournalCatchUp("node-03", kBefore1, clock_.WallNow(), "d-2");
    v1::ReleaseFact* const fact = Editable(registry_.Find("c"))->nodes["node-03"].report.add_releases();
    fact->set_resource("web");
    fact->set_target("/srv/app.war");
    fact->set_sha256(kRolledOut);
    std::string id;
    const absl::Status status = Rollback(request, "operator bob", &id);
    ASSERT_TRUE(status.ok()) << status.message();
    v1::OperationReport report;
    ASSERT_TRUE(operations_.Get("c", id, &report).ok());
    EXPECT_THAT(report.spec().nodes(), ElementsAre("node-03", "node-02", "node-01"));
    ASSERT_EQ(report.spec().rollout().back_to_size(), 3);
    EXPECT_EQ(report.spec().rollout().back_to(0).node(), "node-03");
    EXPECT_EQ(report.spec().rollout().back_to(0).sha256(), kBefore1);
  });
}

// Of a configuration, where nodes had `before`.
std::vector<v1::JournalRecord> FailedConfiguration(const std::string& version, const std::string& sha256,
                                                   const std::string& before) {
  std::vector<v1::JournalRecord> records = FailedRollout();
  v1::RolloutSpec* const rollout = records[0].mutable_operation_began()->mutable_spec()->mutable_rollout();
  rollout->set_target("/etc/jetty9");
  rollout->set_version(version);
  rollout->set_sha256(sha256);
  for (v1::JournalRecord& record : records) {
    if (record.action_ended().result().action_id().find("/stage/") == std::string::npos) continue;
    record.mutable_action_ended()->mutable_result()->mutable_archive()->set_in_place_sha256(before);
  }
  return records;
}

TEST_F(RolloutDeskTest, AConfigurationGoesBackToAVersion) {
  OnCore([&] {
    JournalAll(FailedConfiguration("7", kBefore1, kBefore2), clock_.WallNow(), "d-0");
    EndRollout(FailedConfiguration("8", kRolledOut, kBefore1));
  });
  EXPECT_EQ(journal_.RecordsOf("d-1-back").at(0).operation_began().spec().rollout().version(), "7");
}

TEST_F(RolloutDeskTest, AConfigurationThatNodesHadByThemselvesHasNone) {
  OnCore([&] {
    JournalAll(FailedConfiguration("7", kBefore1, kBefore2), clock_.WallNow(), "d-0");
    EndRollout(FailedConfiguration("8", kRolledOut, kBefore2));
  });
  EXPECT_EQ(journal_.RecordsOf("d-1-back").at(0).operation_began().spec().rollout().version(), "");
}

// What it had before that is a release of long ago.
TEST_F(RolloutDeskTest, ButNotWhoCaughtUpWithTheSameArchiveBefore) {
  v1::RollbackRolloutRequest request;
  request.set_operation_id("d-1");
  OnCore([&] {
    JournalCatchUp("node-03", kBefore1, clock_.WallNow() - absl::Hours(700), "d-0");
    JournalFailedRollout(clock_.WallNow());
    std::string id;
    const absl::Status status = Rollback(request, "operator bob", &id);
    ASSERT_TRUE(status.ok()) << status.message();
    v1::OperationReport report;
    ASSERT_TRUE(operations_.Get("c", id, &report).ok());
    EXPECT_THAT(report.spec().nodes(), ElementsAre("node-02", "node-01"));
  });
}

TEST_F(RolloutDeskTest, WhatIsTakenBackIsTheCoordinatorsToSay) {
  v1::DrillSpec spec = App("2");
  spec.mutable_rollout()->set_rolls_back("ro-1");
  spec.mutable_rollout()->add_back_to()->set_node("node-01");
  const absl::Status status = Plan(spec);
  ASSERT_TRUE(status.ok()) << status.message();
  EXPECT_EQ(plan_.spec().rollout().rolls_back(), "");
  EXPECT_EQ(plan_.spec().rollout().back_to_size(), 0);
}

TEST_F(RolloutDeskTest, ItsArchiveIsKeptUntilItHasEnded) {
  LoseAgents();
  const absl::Status status = Start(App("2"));
  ASSERT_TRUE(status.ok()) << status.message();
  EXPECT_THAT(started_.operation_id(), StartsWith("ro-"));
  EXPECT_THAT(RemovalProblem(), HasSubstr(started_.operation_id() + " needs it"));
  const absl::Status second = Start(App("2"));
  EXPECT_EQ(second.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(second.message(), HasSubstr("cluster c is in use by"));
  OnCore([this] { EXPECT_TRUE(claims_.Abort("c", started_.operation_id(), "operator bob: enough").ok()); });
  OnCore([this] { EXPECT_EQ(operations_.RunningOn("c"), ""); });
  EXPECT_EQ(RemovalProblem(), "");
}

}  // namespace
}  // namespace jettyfleet
