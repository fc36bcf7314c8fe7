// A desk whose clusters' operations the test stands in for.
#include "coordinator/server/wave/wave_desk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "common/earlier_formats.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rpc/grpc_status.h"
#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/journal/memory_note_store.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class WaveDeskTest : public testing::Test {
 protected:
  WaveDeskTest() {
    for (const char* const name : {"blue", "green", "red"}) {
      v1::ClusterDescription description;
      description.set_cluster(name);
      (*description.mutable_labels())["env"] = name == std::string("red") ? "test" : "prod";
      v1::ResourceDescription& resource = *description.add_resources();
      resource.set_name("jetty");
      resource.set_unit("jetty9");
      registry_.SetDescription(description);
    }
    spec_.mutable_operation()->set_scenario(v1::SCENARIO_ROLLOUT);
    spec_.mutable_operation()->mutable_rollout()->set_restart_only(true);
    spec_.mutable_operation()->set_who("operator ada");
    spec_.set_selector("env=prod");
    spec_.add_waves("1");
    spec_.add_waves("100%");
  }

  std::string Start() {
    std::string id;
    absl::Status answer = absl::UnknownError("no answer");
    desk_->Start(spec_, &id, [&answer](const absl::Status& status) { answer = status; });
    refusal_ = std::string(answer.message());
    if (answer.ok()) Look();
    return id;
  }

  // What the core does every few seconds.
  void Look() { desk_->Start(); }

  void End(const std::string& id, v1::OperationState state) {
    OperationNews news{.id = id, .spec = started_.at(id), .ended = true, .state = state};
    reports_[id].set_state(state);
    *reports_[id].mutable_ended_at() = ToProto(clock_.WallNow());
    desk_->OnOperation(news);
    Look();
  }

  std::vector<std::string> Clusters() const {
    std::vector<std::string> clusters;
    for (const std::string& id : order_) clusters.push_back(started_.at(id).cluster());
    return clusters;
  }

  v1::FleetOperation Get(const std::string& id) const {
    v1::FleetOperation operation;
    const absl::Status got = desk_->Get(id, &operation);
    EXPECT_TRUE(got.ok()) << got.message();
    return operation;
  }

  std::unique_ptr<WaveDesk> Make() {
    return std::make_unique<WaveDesk>(
        Desk{core_, registry_, clock_}, notes_,
        WaveDesk::Hands{
            .resolve = [](v1::DrillSpec spec, const std::string&,
                          const auto& resolved) { resolved(absl::OkStatus(), std::move(spec)); },
            .hold = [](const std::string&, const std::vector<std::string>&) {},
            .let_go = [](const std::string&) {},
            .start =
                [this](const v1::DrillSpec& spec, const std::string& id) {
                  started_[id] = spec;
                  order_.push_back(id);
                  reports_[id].set_id(id);
                  return refuse_;
                },
            .roll_back =
                [this](const v1::RollbackRolloutRequest& request, const std::string&, const std::string& id) {
                  asked_back_.push_back(request.operation_id());
                  asked_force_.push_back(request.force());
                  if (!refuse_back_.ok()) return refuse_back_;
                  started_[id] = started_.at(request.operation_id());
                  taken_back_.push_back(started_[id].cluster());
                  reports_[id].set_id(id);
                  return absl::OkStatus();
                },
            .pause = [](const std::string&, bool, const std::string&, const std::string&) { return absl::OkStatus(); },
            .abort = [](const std::string&, const std::string&) { return absl::OkStatus(); },
            .find = [this](const std::string& id) -> absl::StatusOr<v1::OperationReport> {
              const auto found = reports_.find(id);
              if (found == reports_.end()) return absl::NotFoundError("no such operation");
              return found->second;
            },
            .holder = [this](const std::string&) { return holder_; },
            .note = [this](const std::string& text) { events_.push_back(text); },
            .tell = [this](const v1::FleetOperation& operation) { told_.push_back(operation.state()); }});
  }

  FakeClock clock_;
  CoreLoop core_{clock_};
  Registry registry_{"uuid-1", 7, "elsewhere"};
  MemoryNoteStore notes_;
  v1::FleetSpec spec_;
  absl::Status refuse_;
  std::string refusal_;
  std::map<std::string, v1::DrillSpec> started_;
  std::vector<std::string> order_;
  std::vector<std::string> taken_back_;
  std::vector<std::string> asked_back_;  // the operations that were to be taken back
  std::vector<bool> asked_force_;
  absl::Status refuse_back_;
  std::string holder_;
  std::vector<v1::OperationState> told_;
  std::map<std::string, v1::OperationReport> reports_;
  std::vector<std::string> events_;
  std::unique_ptr<WaveDesk> desk_ = Make();
};

TEST_F(WaveDeskTest, AnotherCoordinatorGoesOnWhereTheFirstOneDied) {
  const std::string id = Start();
  ASSERT_EQ(refusal_, "");
  EXPECT_THAT(Clusters(), ElementsAre("blue"));
  EXPECT_EQ(started_.at(order_[0]).fleet_operation(), id);
  // It ends while nobody is there.
  reports_[order_[0]].set_state(v1::OPERATION_STATE_PASSED);
  *reports_[order_[0]].mutable_ended_at() = ToProto(clock_.WallNow());
  desk_ = Make();
  ASSERT_TRUE(desk_->Resume().ok());
  EXPECT_EQ(Get(id).parts(0).state(), v1::OPERATION_STATE_PASSED);
  EXPECT_EQ(Get(id).state(), v1::OPERATION_STATE_RUNNING);
}

TEST_F(WaveDeskTest, WhatARestoreHasMarkedAsAbortedReachesNoFurtherCluster) {
  spec_.set_take_back(true);
  *spec_.mutable_bake() = ToProto(absl::Hours(1));
  const std::string id = Start();
  End(order_.back(), v1::OPERATION_STATE_PASSED);
  v1::FleetOperation head = Get(id);
  head.clear_parts();
  head.set_aborted_by("jettyfleet restore-backup");
  ASSERT_TRUE(notes_.Put("waves/" + id, head.SerializeAsString()).ok());
  clock_.Advance(absl::Hours(2));
  desk_ = Make();
  ASSERT_TRUE(desk_->Resume().ok());
  Look();
  Look();
  EXPECT_EQ(Get(id).state(), v1::OPERATION_STATE_ABORTED);
  EXPECT_THAT(Clusters(), ElementsAre("blue"));
  EXPECT_THAT(asked_back_, IsEmpty());
}

TEST_F(WaveDeskTest, AFailureTakesBackWhatHadPassed) {
  spec_.clear_waves();
  spec_.set_take_back(true);
  const std::string id = Start();
  End(order_.back(), v1::OPERATION_STATE_PASSED);
  ASSERT_THAT(Clusters(), ElementsAre("blue", "green"));
  End(order_.back(), v1::OPERATION_STATE_FAILED);
  EXPECT_EQ(Get(id).state(), v1::OPERATION_STATE_FAILED);
  Look();
  EXPECT_THAT(taken_back_, ElementsAre("green", "blue"));
  EXPECT_EQ(Get(id + "-back").spec().rolls_back(), id);
}

TEST_F(WaveDeskTest, ARefusalTakesNobodyBackAndIsTold) {
  spec_.clear_waves();
  spec_.set_take_back(true);
  const std::string id = Start();
  End(order_.back(), v1::OPERATION_STATE_PASSED);
  End(order_.back(), v1::OPERATION_STATE_REFUSED);
  Look();
  EXPECT_EQ(Get(id).state(), v1::OPERATION_STATE_PAUSED);
  EXPECT_THAT(taken_back_, IsEmpty());
  EXPECT_EQ(told_.back(), v1::OPERATION_STATE_ABORTED) << "people hear that it has stopped";
  EXPECT_THAT(events_.back(), HasSubstr("jettyfleet rollout resume " + id));
}

TEST_F(WaveDeskTest, ARollbackTakesBackTheNewestPart) {
  spec_.clear_waves();
  const std::string id = Start();
  const std::string paused = order_.back();
  End(paused, v1::OPERATION_STATE_FAILED);
  // Resumed after the whole had ended.
  started_[paused + "-part2"] = started_[paused];
  AddMissingFields(paused + "-part2", &started_[paused + "-part2"]);
  reports_[paused + "-part2"].set_id(paused + "-part2");
  *reports_[paused + "-part2"].mutable_spec() = started_[paused + "-part2"];
  reports_[paused + "-part2"].set_state(v1::OPERATION_STATE_PASSED);
  v1::RollBackFleetRequest request;
  request.set_operation_id(id);
  std::string back;
  ASSERT_TRUE(desk_->RollBack(request, "operator ada", &back).ok());
  Look();
  EXPECT_THAT(asked_back_, ElementsAre(paused + "-part2"));
  EXPECT_EQ(Get(back).parts(0).state(), v1::OPERATION_STATE_RUNNING);
}

TEST_F(WaveDeskTest, ForceReachesEveryClusterOfThatRollbackOnly) {
  spec_.clear_waves();
  const std::string id = Start();
  End(order_.back(), v1::OPERATION_STATE_PASSED);
  End(order_.back(), v1::OPERATION_STATE_FAILED);
  v1::RollBackFleetRequest request;
  request.set_operation_id(id);
  for (const bool force : {true, false}) {
    request.set_force(force);
    std::string back;
    ASSERT_TRUE(desk_->RollBack(request, "operator ada", &back).ok());
    Look();
  }
  EXPECT_EQ(asked_force_, (std::vector<bool>{true, true, false, false}));
}

TEST_F(WaveDeskTest, OnlyNothingToGoBackToIsNothingToDo) {
  spec_.clear_waves();
  const std::string id = Start();
  End(order_.back(), v1::OPERATION_STATE_FAILED);
  v1::RollBackFleetRequest request;
  request.set_operation_id(id);
  const struct {
    v1::ResultCode code;
    v1::OperationState state;
    bool nothing_to_do;
  } kCases[] = {{v1::RESULT_CODE_NOTHING_TO_ROLL_BACK, v1::OPERATION_STATE_PASSED, true},
                {v1::RESULT_CODE_CLUSTER_IN_USE, v1::OPERATION_STATE_REFUSED, false}};
  for (const auto& one : kCases) {
    refuse_back_ = RefusalError(one.code, "because");
    std::string back;
    ASSERT_TRUE(desk_->RollBack(request, "operator ada", &back).ok());
    Look();
    EXPECT_EQ(Get(back).parts(0).state(), one.state);
    EXPECT_EQ(Get(back).parts(0).nothing_to_do(), one.nothing_to_do);
    EXPECT_EQ(Get(back).parts(0).detail(), "because");
  }
}

TEST_F(WaveDeskTest, WhatCannotBeIsRefusedBeforeAnythingBegins) {
  spec_.set_selector("env=lab");
  Start();
  EXPECT_THAT(refusal_, HasSubstr("no cluster description has labels that match env=lab"));
  spec_.set_selector("env=prod");
  spec_.mutable_operation()->set_resource("tomcat");
  Start();
  EXPECT_THAT(refusal_, HasSubstr("cluster blue: "));
  EXPECT_THAT(refusal_, HasSubstr("; nothing was started on any cluster"));
  EXPECT_THAT(Clusters(), IsEmpty());
  v1::ListFleetResponse list;
  ASSERT_TRUE(desk_->List(&list).ok());
  EXPECT_EQ(list.operations_size(), 0);
  EXPECT_THAT(desk_->Pause("fr-none", "", "").message(), HasSubstr("unknown operation fr-none"));
}

}  // namespace
}  // namespace jettyfleet
