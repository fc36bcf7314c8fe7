#include "coordinator/wave/fleet_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr v1::OperationState kPassed = v1::OPERATION_STATE_PASSED;
constexpr v1::OperationState kFailed = v1::OPERATION_STATE_FAILED;

class FleetRunTest : public testing::Test {
 protected:
  void Begin() { run_.emplace(NewFleetOperation("fr-1", spec_, {{"a"}, {"b", "c", "d"}}, now_)); }

  // The clusters that begin.
  std::vector<std::string> Step(absl::Duration later = absl::ZeroDuration()) {
    now_ += later;
    std::vector<std::string> clusters;
    for (const v1::FleetPart& part : run_->Step([this](const std::string& cluster) { return clusters_[cluster]; },
                                                [this] { return absl::StrCat("ro-", ++ids_); }, now_)) {
      clusters.push_back(part.cluster());
      operations_[part.cluster()] = part.operation_id();
    }
    return clusters;
  }

  void End(const std::string& cluster, v1::OperationState state) {
    EXPECT_TRUE(run_->Ended(operations_[cluster], state, state == kPassed ? "" : "node-02 did not come back"));
  }

  absl::Time now_ = absl::FromUnixSeconds(1798700000);
  v1::FleetSpec spec_;
  std::optional<FleetRun> run_;
  std::map<std::string, ClusterNow> clusters_;
  std::map<std::string, std::string> operations_;
  int ids_ = 0;
};

TEST_F(FleetRunTest, AWaveBeginsWhenTheOneBeforeHasPassedAndHeld) {
  spec_.set_max_failed(2);
  *spec_.mutable_bake() = ToProto(absl::Minutes(10));
  Begin();
  EXPECT_THAT(Step(), ElementsAre("a"));
  EXPECT_THAT(Step(absl::Minutes(5)), IsEmpty());
  End("a", kPassed);
  EXPECT_THAT(Step(), IsEmpty());
  EXPECT_THAT(Step(absl::Minutes(9)), IsEmpty());
  EXPECT_THAT(Step(absl::Minutes(1)), ElementsAre("b", "c")) << "no more together than may fail";
  End("b", kPassed);
  EXPECT_THAT(Step(), ElementsAre("d"));
  End("c", kPassed);
  End("d", kPassed);
  Step();
  EXPECT_FALSE(run_->ended()) << "the last wave is watched, too";
  Step(absl::Minutes(10));
  EXPECT_EQ(run_->operation().state(), kPassed);
}

TEST_F(FleetRunTest, FailuresStopTheRestOnceThoseUnderWayHaveEnded) {
  spec_.set_max_failed(2);
  Begin();
  Step();
  End("a", kPassed);
  EXPECT_THAT(Step(), ElementsAre("b", "c"));
  End("b", kFailed);
  EXPECT_THAT(Step(), IsEmpty()) << "one more may fail, and one is under way";
  End("c", v1::OPERATION_STATE_REFUSED);
  Step();
  EXPECT_EQ(run_->operation().state(), kFailed);
  EXPECT_THAT(run_->operation().reason(), HasSubstr("2 clusters failed, which is the limit: b, c"));
  EXPECT_TRUE(run_->operation().stopped_at_failures());
  const v1::FleetOperation back = TakingBack(run_->operation(), "fr-2", now_);
  ASSERT_EQ(back.parts_size(), 3);
  EXPECT_EQ(back.parts(0).cluster(), "c");
  EXPECT_EQ(back.parts(2).rolls_back(), "ro-1");
  EXPECT_EQ(back.waves(), 1u);
}

TEST_F(FleetRunTest, AClusterThatIsLostWhileItsWaveIsWatchedHasFailed) {
  *spec_.mutable_bake() = ToProto(absl::Minutes(10));
  Begin();
  Step();
  End("a", kPassed);
  clusters_["a"] = {.trouble = "node-01: answers 503", .is_lost = true};
  Step();
  Step(absl::Seconds(59));
  EXPECT_FALSE(run_->ended());
  Step(absl::Seconds(1));
  EXPECT_EQ(run_->operation().state(), kFailed);
  EXPECT_THAT(run_->operation().parts(0).detail(), HasSubstr("no longer healthy: node-01: answers 503"));
}

TEST_F(FleetRunTest, WhatIsNotKnownPostponesTheEndOfTheWatchAndFailsNothing) {
  *spec_.mutable_bake() = ToProto(absl::Minutes(10));
  Begin();
  Step();
  End("a", kPassed);
  Step();
  Step(absl::Minutes(1));
  clusters_["a"].trouble = "agent node-01: not connected";
  Step();
  for (int i = 0; i < 30; ++i) Step(absl::Minutes(1));
  EXPECT_EQ(run_->operation().state(), v1::OPERATION_STATE_RUNNING);
  EXPECT_EQ(run_->operation().parts(0).state(), kPassed);
  EXPECT_THAT(run_->operation().parts(0).detail(), HasSubstr("its health is unknown: agent node-01: not connected"));
  EXPECT_THAT(run_->TakeNews(), ElementsAre(HasSubstr("cluster a: agent node-01: not connected"))) << "said once";
  clusters_["a"] = {};
  EXPECT_THAT(Step(), IsEmpty()) << "it was watched for a minute of ten";
  EXPECT_EQ(run_->operation().parts(0).detail(), "");
  EXPECT_THAT(Step(absl::Minutes(8)), IsEmpty());
  EXPECT_THAT(Step(absl::Minutes(1)), ElementsAre("b"));
}

TEST_F(FleetRunTest, OnlyWhatSpeaksAgainstTheReleaseHasItTakenBack) {
  spec_.set_take_back(true);
  for (const v1::OperationState state : {v1::OPERATION_STATE_REFUSED, v1::OPERATION_STATE_ABORTED}) {
    SCOPED_TRACE(state);
    Begin();
    Step();
    End("a", kPassed);
    ASSERT_THAT(Step(), ElementsAre("b"));
    End("b", state);
    EXPECT_THAT(Step(), IsEmpty());
    EXPECT_EQ(run_->operation().state(), v1::OPERATION_STATE_PAUSED);
    EXPECT_FALSE(run_->operation().stopped_at_failures());
    EXPECT_THAT(run_->operation().paused_by(), HasSubstr("refused or aborted on b; the archive was not the cause"));
    EXPECT_TRUE(run_->TakeCall());
    Step();
    EXPECT_FALSE(run_->TakeCall()) << "people are told once";
    run_->Resume();
    // What was refused is tried again; who aborted has decided.
    EXPECT_THAT(Step(), ElementsAre(state == v1::OPERATION_STATE_REFUSED ? "b" : "c"));
    End(state == v1::OPERATION_STATE_REFUSED ? "b" : "c", kFailed);
    Step();
    EXPECT_EQ(run_->operation().state(), kFailed);
    EXPECT_TRUE(run_->operation().stopped_at_failures());
  }
}

TEST_F(FleetRunTest, AClusterThatPausedAtAFailureGoesOnUnderAnotherId) {
  spec_.set_max_failed(2);
  Begin();
  Step();
  End("a", kFailed);
  run_->GoesOnAs("ro-1", "ro-1-part2");
  EXPECT_THAT(Step(), IsEmpty()) << "its wave has not ended";
  EXPECT_TRUE(run_->Ended("ro-1-part2", kPassed, ""));
  EXPECT_THAT(Step(), ElementsAre("b", "c"));
  EXPECT_EQ(TakingBack(run_->operation(), "fr-2", now_).parts(2).rolls_back(), "ro-1-part2");
}

TEST_F(FleetRunTest, ABlackoutDoesNotHoldUpARollback) {
  Begin();
  Step();
  End("a", kFailed);
  Step();
  clusters_["a"].blackout = "blackout until 2027-01-07: stocktaking";
  v1::FleetOperation rollback = TakingBack(run_->operation(), "fr-2", now_);
  run_.emplace(std::move(rollback));
  EXPECT_THAT(Step(), ElementsAre("a"));
}

TEST_F(FleetRunTest, WhoCannotBeginNowWaitsAndSaysWhy) {
  clusters_["a"].blackout = "blackout until 2027-01-07: stocktaking";
  Begin();
  EXPECT_THAT(Step(), IsEmpty());
  EXPECT_EQ(run_->operation().parts(0).detail(), "blackout until 2027-01-07: stocktaking");
  clusters_["a"] = {.holder = "a-7"};
  EXPECT_THAT(Step(), IsEmpty());
  EXPECT_EQ(run_->operation().parts(0).detail(), "apply a-7 is using the cluster");
  clusters_["a"] = {};
  EXPECT_THAT(Step(), ElementsAre("a"));
  run_->NotBegun("a", "the disk is full", /*again=*/true, now_);
  EXPECT_THAT(Step(absl::Seconds(5)), IsEmpty());
  EXPECT_THAT(Step(absl::Seconds(30)), ElementsAre("a"));
}

TEST_F(FleetRunTest, APauseAndAnAbortLetNobodyBegin) {
  Begin();
  Step();
  run_->Pause("operator ada: lunch");
  End("a", kPassed);
  EXPECT_THAT(Step(), IsEmpty());
  EXPECT_EQ(run_->operation().state(), v1::OPERATION_STATE_PAUSED);
  run_->Resume();
  EXPECT_THAT(Step(), ElementsAre("b"));
  run_->Abort("operator ada: wrong version");
  EXPECT_THAT(Step(), IsEmpty());
  EXPECT_FALSE(run_->ended());
  End("b", v1::OPERATION_STATE_ABORTED);
  Step();
  EXPECT_EQ(run_->operation().state(), v1::OPERATION_STATE_ABORTED);
  EXPECT_EQ(run_->operation().reason(), "aborted by operator ada: wrong version");
}

}  // namespace
}  // namespace jettyfleet
