// Tests what `status` says after a deployment, which command it names, and which deployment a rollback means.
#include "coordinator/releases/release_status.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/deployments.h"
#include "common/proto_time.h"
#include "coordinator/releases/deployments.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/report/report.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/rollout/releases.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/rollout/suspect_release.h"
#include "tests/coordinator/releases/planned_rollback.h"
#include "tests/coordinator/rolling/ended_rollout.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// The rollout d-1 has stopped with its release on two of three nodes.
class ReleaseStatusTest : public testing::Test {
 protected:
  ReleaseStatusTest() {
    v1::ReleaseRuleFact* const rule = view_.nodes.at("node-02").report.mutable_cib()->add_release_rules();
    rule->set_resource("web-clone");
    rule->set_mark(MarkOf(view_.description, "web", "/srv/app.war"));
    rule->add_allowed(kRolledOut);
    rule->add_allowed(kBefore1);
    for (const auto& [name, host] : view_.nodes) {
      v1::NodeMark* const mark = rule->add_nodes();
      mark->set_node(name);
      mark->set_release(name == "node-03" ? kBefore1 : kRolledOut);
    }
  }

  void Record(const Operation& operation) {
    RecordDeployment(operation, &record_);
    view_.deployments.assign(record_.deployments().begin(), record_.deployments().end());
    v1::OperationReport* const report = operations_.add_operations();
    *report = Report(operation, view_, TrafficView());
    // The report of a node is stored when its visit ends, and these records have none.
    for (v1::NodeReport& node : *report->mutable_nodes())
      *node.mutable_release() = ReleaseOf(operation, node.node(), "");
  }

  Operation RollbackEndedAs(v1::OperationState state) const {
    Operation rollback;
    rollback.id = "d-1-back";
    rollback.spec = *RollbackOf(rollout_);
    rollback.policy = PolicyOf(rollback.spec);
    rollback.end.emplace().set_state(state);
    return rollback;
  }

  v1::ReleaseStatus::State State() const { return ReleaseStatusesOf(view_, false).at(0).state(); }

  std::string NextCommand() const {
    v1::ClusterStatus status;
    for (const v1::ReleaseStatus& release : ReleaseStatusesOf(view_, false)) *status.add_releases() = release;
    return ChooseNextStep(view_, status).command();
  }

  ClusterView view_ = HealthyView();
  Operation rollout_ = OperationFrom(FailedRollout(), Noon());
  v1::ClusterHolds record_;
  v1::ListOperationsResponse operations_;
};

TEST_F(ReleaseStatusTest, TwoReleasesAfterAnAbortAreUnfinished) {
  rollout_.end->set_state(v1::OPERATION_STATE_ABORTED);
  Record(rollout_);
  EXPECT_EQ(State(), v1::ReleaseStatus::STATE_UNFINISHED);
  EXPECT_EQ(NextCommand(), "jettyfleet rollback c");
  EXPECT_EQ(*ChooseDeploymentToRollBack(operations_), "d-1");
}

TEST_F(ReleaseStatusTest, AReleaseThatCannotGoBackIsCorrectedInstead) {
  rollout_.spec.mutable_rollout()->set_cannot_go_back(true);
  Record(rollout_);
  EXPECT_EQ(NextCommand(), "jettyfleet deploy FILE c");
}

TEST_F(ReleaseStatusTest, ANodeThatIsOutWithTheReleaseHasToComeBackFirst) {
  Record(rollout_);
  view_.hosts_out["node-03"].set_phase(v1::MaintenanceFact::PHASE_TASK);
  EXPECT_EQ(NextCommand(), "jettyfleet rollback c");
  view_.hosts_out["node-01"].set_phase(v1::MaintenanceFact::PHASE_TASK);
  EXPECT_EQ(NextCommand(), "jettyfleet node back node-01 --cluster c");
}

TEST_F(ReleaseStatusTest, UnexplainedErrorsOfClientsAreNoReasonToContinue) {
  Record(rollout_);
  view_.deployments.back().set_has_failed(false);
  view_.deployments.back().set_can_resume(true);
  EXPECT_EQ(NextCommand(), "jettyfleet deploy --continue c");
  rollout_.end->set_code(v1::RESULT_CODE_UNEXPLAINED_ERRORS);
  Record(rollout_);
  view_.deployments.back().set_has_failed(false);
  view_.deployments.back().set_can_resume(true);
  EXPECT_EQ(NextCommand(), "jettyfleet rollback c");
}

TEST_F(ReleaseStatusTest, AFailedRollbackIsRepeated) {
  Record(rollout_);
  Record(RollbackEndedAs(v1::OPERATION_STATE_FAILED));
  EXPECT_EQ(State(), v1::ReleaseStatus::STATE_UNFINISHED);
  EXPECT_EQ(NextCommand(), "jettyfleet rollback c");
  EXPECT_EQ(*ChooseDeploymentToRollBack(operations_), "d-1");
}

TEST_F(ReleaseStatusTest, AfterTheRollbackThereIsNothingToDo) {
  Record(rollout_);
  const Operation rollback = RollbackEndedAs(v1::OPERATION_STATE_PASSED);
  Record(rollback);
  EXPECT_EQ(State(), v1::ReleaseStatus::STATE_ROLLED_BACK);
  EXPECT_EQ(NextCommand(), "");
  EXPECT_THAT(ChooseDeploymentToRollBack(operations_).status().ToString(), HasSubstr("has already rolled it back"));
  EXPECT_THAT(RollbackOf(rollback).status().ToString(), HasSubstr("a rollback is never undone"));
}

TEST_F(ReleaseStatusTest, ARolloutIsNotResumedAfterItsRollback) {
  Record(rollout_);
  Record(RollbackEndedAs(v1::OPERATION_STATE_REFUSED));
  EXPECT_EQ(CheckMayResume(rollout_, view_.deployments), absl::OkStatus());
  Record(RollbackEndedAs(v1::OPERATION_STATE_PASSED));
  EXPECT_THAT(CheckMayResume(rollout_, view_.deployments).ToString(), HasSubstr("d-1-back has changed"));
}

TEST_F(ReleaseStatusTest, TheCommandsOfAFailedRolloutAreRefusedOnceItIsReplaced) {
  Record(rollout_);
  EXPECT_EQ(CheckIsNotReplaced(rollout_, view_.deployments), absl::OkStatus());
  v1::Deployment later = view_.deployments.at(0);
  later.set_operation_id("d-2");
  later.set_state(v1::OPERATION_STATE_PASSED);
  later.mutable_ended_at()->set_seconds(later.ended_at().seconds() + 60);
  view_.deployments.push_back(later);
  EXPECT_THAT(CheckMayResume(rollout_, view_.deployments).ToString(), HasSubstr("d-2 has changed"));
  EXPECT_THAT(CheckIsNotReplaced(rollout_, view_.deployments).ToString(), HasSubstr("rollback --id d-2"));
}

TEST_F(ReleaseStatusTest, RollingBackTwiceGoesBackTwoGoodDeployments) {
  rollout_.end->set_state(v1::OPERATION_STATE_PASSED);
  Record(rollout_);
  operations_.mutable_operations(0)->set_id("d-0");
  Record(rollout_);
  EXPECT_EQ(State(), v1::ReleaseStatus::STATE_DEPLOYED);
  EXPECT_EQ(*ChooseDeploymentToRollBack(operations_), "d-1");
  Record(RollbackEndedAs(v1::OPERATION_STATE_PASSED));
  EXPECT_EQ(*ChooseDeploymentToRollBack(operations_), "d-0");
}

TEST_F(ReleaseStatusTest, ARollbackThatRestoresAFailedReleaseTestsIt) {
  Record(rollout_);
  v1::DrillSpec rollback = *RollbackOf(rollout_);
  MarkSuspectNodes(view_, PolicyOf(rollback), &rollback);
  EXPECT_THAT(rollback.rollout().suspect_nodes(), IsEmpty());

  rollback.mutable_rollout()->set_rolls_back("d-2");
  rollback.mutable_rollout()->mutable_back_to(0)->set_sha256(kRolledOut);
  MarkSuspectNodes(view_, PolicyOf(rollback), &rollback);
  EXPECT_THAT(rollback.rollout().suspect_nodes(), ElementsAre(rollback.rollout().back_to(0).node()));
}

TEST_F(ReleaseStatusTest, SinceByAndPreviousFollowTheLatestChangeThatPassed) {
  rollout_.spec.set_who("operator alice");
  rollout_.spec.mutable_versions()->add_before("1.0");
  rollout_.spec.mutable_versions()->set_after("2.0");
  Record(rollout_);
  EXPECT_FALSE(ReleaseStatusesOf(view_, false).at(0).has_since());
  rollout_.end->set_state(v1::OPERATION_STATE_PASSED);
  Record(rollout_);
  EXPECT_EQ(ReleaseStatusesOf(view_, false).at(0).by(), "operator alice");
  EXPECT_THAT(ReleaseStatusesOf(view_, false).at(0).previous(), ElementsAre("1.0"));
  Operation rollback = RollbackEndedAs(v1::OPERATION_STATE_PASSED);
  rollback.spec.set_who("operator bob");
  rollback.ended_at = rollout_.ended_at + absl::Hours(1);
  Record(rollback);
  const v1::ReleaseStatus status = ReleaseStatusesOf(view_, false).at(0);
  EXPECT_EQ(FromProto(status.since()), rollback.ended_at);
  EXPECT_EQ(status.by(), "operator bob");
  EXPECT_THAT(status.previous(), ElementsAre("2.0"));
}

TEST_F(ReleaseStatusTest, ARolloutThatWasOvertakenDoesNotBringItsOlderReleaseBack) {
  *rollout_.spec.mutable_requested_at() = ToProto(Noon());
  v1::DrillSpec older = rollout_.spec;
  older.mutable_rollout()->set_sha256(kBefore1);
  *older.mutable_requested_at() = ToProto(Noon() - absl::Seconds(1));
  Record(rollout_);
  const auto may_start = [this](const v1::DrillSpec& spec, absl::Time now = Noon() + absl::Hours(1)) {
    return CheckIsNotSuperseded(spec, view_.deployments, now).ok();
  };
  EXPECT_FALSE(may_start(older));
  EXPECT_TRUE(may_start(older, Noon() - absl::Seconds(1))) << "the clock was set back";
  v1::DrillSpec elsewhere = older;
  elsewhere.mutable_rollout()->set_target("/srv/other.war");
  EXPECT_TRUE(may_start(elsewhere));
  Record(RollbackEndedAs(v1::OPERATION_STATE_PASSED));
  EXPECT_TRUE(may_start(older)) << "the newer release has failed and is gone";
}

TEST_F(ReleaseStatusTest, APreviousReleaseWithoutAVersionIsNamedByItsDigest) {
  rollout_.end->set_state(v1::OPERATION_STATE_PASSED);
  Record(rollout_);
  EXPECT_THAT(ReleaseStatusesOf(view_, false).at(0).previous(),
              testing::Contains("sha256 " + std::string(kBefore1).substr(0, 8)));
}

}  // namespace
}  // namespace jettyfleet
