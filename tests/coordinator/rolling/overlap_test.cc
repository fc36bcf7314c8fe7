// Tests which waits of an operation overlap, and when they must not.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr char kPredictNext[] = "act d-1/node-03/predict/7.1 on node-02";

class OverlapTest : public testing::Test {
 protected:
  void Add(int second, v1::JournalRecord record) {
    *record.mutable_at() = ToProto(Noon() + absl::Seconds(second));
    records_.push_back(std::move(record));
  }

  void ReturnFirstNode() {
    records_ = Visiting(v1::NODE_STEP_BASELINE);
    for (const v1::NodeStep step :
         {v1::NODE_STEP_CLUSTER_START, v1::NODE_STEP_UNIT_ACTIVE, v1::NODE_STEP_PORT_BOUND, v1::NODE_STEP_HTTP_READY}) {
      Add(18, Reached("node-01", step));
    }
    Add(18, Entered("node-01", v1::NODE_STEP_LB_READY));
  }

  void AuditAndBeginNextAt(int second) {
    v1::JournalRecord record;
    Add(20, Entered("node-01", v1::NODE_STEP_AUDIT));
    record.mutable_audit_ended()->set_node("node-01");
    Add(20, record);
    record.mutable_node_ended()->mutable_report()->set_node("node-01");
    Add(20, record);
    Add(second, Entered("node-03", v1::NODE_STEP_GATE));
  }

  std::string DecideAt(int second) {
    return Show(Decide(OperationFrom(records_, Noon()), site_, site_, Noon() + absl::Seconds(second)));
  }

  std::vector<v1::JournalRecord> records_ = {Began(), LockIssued()};
  // Everything was last observed 20 s after noon.
  Situation site_{HealthyView(Noon() + absl::Seconds(20)), {}};
};

TEST_F(OverlapTest, BaselineBeginsDuringTheLockOnlyOnAHealthyCluster) {
  site_.description.mutable_traffic()->set_url("http://lb-01/");
  EXPECT_THAT(DecideAt(5), HasSubstr("traffic start\ntraffic baseline\n"));
  site_.nodes["node-03"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
  EXPECT_THAT(DecideAt(5), Not(HasSubstr("traffic")));
}

TEST_F(OverlapTest, TrafficDuringStagingCountsTowardsTheBaseline) {
  site_.description.mutable_traffic()->set_url("http://lb-01/");
  site_.traffic.running = true;
  records_ = Visiting(v1::NODE_STEP_GATE);
  records_[0].mutable_operation_began()->mutable_spec()->mutable_baseline()->set_seconds(5);
  records_[0].mutable_operation_began()->mutable_spec()->clear_enough_answers();
  v1::Action stage;
  stage.mutable_stage_archive();
  Add(16, Issued("d-1/node-01/stage/7.1", "node-01", "node-01", stage, false, Noon()));
  Add(19, EndedWith("d-1/node-01/stage/7.1", v1::ActionResult::OUTCOME_DONE));
  Add(20, Entered("node-01", v1::NODE_STEP_BASELINE));
  Add(20, BaselineTaken());
  Add(20, PredictionTaken());
  site_.traffic.windows["baseline"].set_requests(50);
  site_.traffic.sending_for = absl::Seconds(5);
  EXPECT_THAT(DecideAt(20), Not(HasSubstr("DRAIN")));
  EXPECT_THAT(DecideAt(21), HasSubstr("enter node-01 DRAIN"));
  site_.traffic.sending_for = absl::Seconds(1);
  EXPECT_THAT(DecideAt(21), Not(HasSubstr("DRAIN"))) << "the probe began late";
}

TEST_F(OverlapTest, EarlyFailuresCountOnceTheGateHasOpened) {
  site_.traffic.windows[""].set_failures(3);
  records_ = Visiting(v1::NODE_STEP_GATE);
  EXPECT_THAT(DecideAt(20), HasSubstr("enter node-01 BASELINE"));
  records_ = Visiting(v1::NODE_STEP_BASELINE);
  EXPECT_THAT(DecideAt(20), HasSubstr("stop BUDGET: 3 test requests failed"));
}

TEST_F(OverlapTest, GateUsesTheReportsOfTheAuditJustBeforeIt) {
  ReturnFirstNode();
  AuditAndBeginNextAt(21);
  EXPECT_THAT(DecideAt(21), HasSubstr("enter node-03 BASELINE"));
  site_.nodes["node-01"].fresh.cluster = Noon() + absl::Seconds(19);
  EXPECT_EQ(DecideAt(21), "");
}

TEST_F(OverlapTest, LaterGateWaitsForNewReports) {
  ReturnFirstNode();
  AuditAndBeginNextAt(23);
  EXPECT_EQ(DecideAt(23), "");
}

TEST_F(OverlapTest, NextNodeIsPredictedOncePacemakerIsIdle) {
  ReturnFirstNode();
  EXPECT_THAT(DecideAt(20), Not(HasSubstr(kPredictNext)));
  Add(19, Reached("node-01", v1::NODE_STEP_CLUSTER_IDLE));
  EXPECT_THAT(DecideAt(20), HasSubstr(kPredictNext));
}

TEST_F(OverlapTest, EarlyPredictionIsRepeatedIfItHasGrownOld) {
  for (const int turn : {21, 25}) {
    ReturnFirstNode();
    v1::Action action;
    action.mutable_predict_transition()->set_node("node-03");
    Add(19, Issued("d-1/node-03/predict/7.1", "node-02", "node-03", action, false, Noon()));
    v1::JournalRecord answer = EndedWith("d-1/node-03/predict/7.1", v1::ActionResult::OUTCOME_DONE);
    answer.mutable_action_ended()->mutable_result()->add_predictions()->set_predicted(v1::ANSWER_YES);
    Add(19, answer);
    AuditAndBeginNextAt(turn);
    Add(turn, Entered("node-03", v1::NODE_STEP_BASELINE));
    Operation operation = OperationFrom(records_, Noon());
    operation.visits.back().audit_baseline.emplace();
    const Decision decision = Decide(operation, site_, site_, Noon() + absl::Seconds(turn));
    ASSERT_EQ(decision.records.size(), 1) << Show(decision);
    EXPECT_EQ(decision.records[0].has_transition_predicted(), turn == 21);
    EXPECT_EQ(decision.records[0].action_issued().action().has_predict_transition(), turn == 25);
  }
}

TEST_F(OverlapTest, NodeWithoutRequestsHoldsUpTheNextUnlessItsDriverReportsItHealthy) {
  ReturnFirstNode();
  Add(18, Reached("node-01", v1::NODE_STEP_HAD_TRAFFIC));
  Add(20, Entered("node-01", v1::NODE_STEP_NEXT));
  const auto decide = [this](int second, v1::Answer is_down) {
    site_ = {HealthyView(Noon() + absl::Seconds(second)), {}};
    site_.description.mutable_load_balancers(0)->set_backend("web@apache");
    for (v1::LbServerFact& server : *site_.load_balancers["lb-01"].report.mutable_lb_servers()) {
      server.set_backend("web@apache");
      server.set_is_down(is_down);
    }
    return DecideAt(second);
  };
  EXPECT_THAT(decide(30, v1::ANSWER_NO), Not(HasSubstr("node ended")));
  EXPECT_THAT(decide(40, v1::ANSWER_UNSPECIFIED), Not(HasSubstr("node ended")));
  EXPECT_THAT(decide(40, v1::ANSWER_NO), HasSubstr("node ended"));
}

}  // namespace
}  // namespace jettyfleet
