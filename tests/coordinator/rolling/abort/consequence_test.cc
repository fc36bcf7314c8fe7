// Tests what follows from a stop: its blame, the next step and the nodes that are held.
#include "coordinator/rolling/abort/consequence.h"

#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

#include "common/result_codes.h"
#include "common/stop_rules.h"
#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr absl::Duration kStoppedAfter = absl::Minutes(4);

Records WithOnFailure(Records records, v1::OnFailure on_failure, bool is_default) {
  RolloutOf(&records)->set_on_failure(on_failure);
  RolloutOf(&records)->set_on_failure_is_default(is_default);
  return records;
}

// Returns a deployment with the defaults, in which node-01 has the new release and has got clients.
Records DeploymentAfterFirstNode() {
  return WithOnFailure(
      With(Bound(), {Reached("node-01", v1::NODE_STEP_HTTP_READY), Entered("node-01", v1::NODE_STEP_LB_READY)}),
      v1::ON_FAILURE_ROLLBACK, /*is_default=*/true);
}

v1::StopRequested StopWithCode(v1::ResultCode code, const std::string& node) {
  v1::StopRequested stop;
  stop.set_code(code);
  stop.set_cause(CauseOf(code));
  stop.set_node(node);
  return stop;
}

v1::Consequence ConsequenceAfter(const v1::StopRequested& stop, const Records& records,
                                 const Situation& site = HealthySite(kStoppedAfter)) {
  return DecideConsequence(stop, OperationFrom(records, Noon()), site, site.traffic, Noon() + kStoppedAfter);
}

std::vector<std::pair<std::string, v1::QuarantineCause>> HoldsOf(const v1::Consequence& consequence) {
  std::vector<std::pair<std::string, v1::QuarantineCause>> holds;
  for (const v1::Consequence::HeldNode& held : consequence.held()) holds.emplace_back(held.node(), held.cause());
  return holds;
}

TEST(ConsequenceTest, EachCodeHasOneRowWithAdvice) {
  for (const StopRule& rule : StopRules()) {
    EXPECT_EQ(&StopRuleOf(rule.code), &rule) << v1::ResultCode_Name(rule.code);
    const bool is_explained = !rule.meaning.empty() && !rule.advice.empty();
    EXPECT_TRUE(is_explained || rule.cause == v1::StopRequested::CAUSE_GATE) << v1::ResultCode_Name(rule.code);
  }
}

TEST(ConsequenceTest, NoStopOnAnUnchangedNodeRollsBackOrHoldsANode) {
  for (const StopRule& rule : StopRules()) {
    // A deployment runs no task.
    if (rule.code == v1::RESULT_CODE_TASK_FAILED) continue;
    SCOPED_TRACE(v1::ResultCode_Name(rule.code));
    const v1::Consequence consequence =
        ConsequenceAfter(StopWithCode(rule.code, "node-03"), DeploymentAfterFirstNode());
    EXPECT_NE(consequence.blame(), v1::BLAME_CHANGE);
    EXPECT_THAT(consequence.next(), testing::AnyOf(v1::Consequence::NEXT_PAUSE, v1::Consequence::NEXT_ABORT));
    EXPECT_THAT(consequence.held(), IsEmpty());
  }
}

TEST(ConsequenceTest, AChangedNodeThatFailsIsHeldAndRolledBack) {
  for (const auto& [code, cause] :
       {std::pair(v1::RESULT_CODE_SMOKE_TEST_FAILED, v1::QUARANTINE_CAUSE_FAILED_TEST),
        std::pair(v1::RESULT_CODE_START_FAILED, v1::QUARANTINE_CAUSE_FAILED_TEST),
        std::pair(v1::RESULT_CODE_UNHEALTHY_DURING_BAKE, v1::QUARANTINE_CAUSE_FAILED_RELEASE)}) {
    SCOPED_TRACE(v1::ResultCode_Name(code));
    const v1::Consequence consequence = ConsequenceAfter(StopWithCode(code, "node-01"), DeploymentAfterFirstNode());
    EXPECT_EQ(consequence.blame(), v1::BLAME_CHANGE);
    EXPECT_EQ(consequence.next(), v1::Consequence::NEXT_ROLLBACK);
    EXPECT_THAT(consequence.failed_nodes(), ElementsAre("node-01"));
    EXPECT_THAT(HoldsOf(consequence), ElementsAre(testing::Pair("node-01", cause)));
  }
}

TEST(ConsequenceTest, AnExplicitOnFailureAppliesToTroubleElsewhere) {
  const v1::StopRequested stop = StopWithCode(v1::RESULT_CODE_CLUSTER_CHANGED, "node-03");
  for (const auto& [on_failure, next] : {std::pair(v1::ON_FAILURE_ROLLBACK, v1::Consequence::NEXT_ROLLBACK),
                                         std::pair(v1::ON_FAILURE_PAUSE, v1::Consequence::NEXT_PAUSE),
                                         std::pair(v1::ON_FAILURE_STOP, v1::Consequence::NEXT_STOP)}) {
    const v1::Consequence consequence =
        ConsequenceAfter(stop, WithOnFailure(DeploymentAfterFirstNode(), on_failure, /*is_default=*/false));
    EXPECT_EQ(consequence.next(), next);
    EXPECT_EQ(consequence.blame(), v1::BLAME_ENVIRONMENT);
  }
}

TEST(ConsequenceTest, AChangedNodeThatHasLeftTheClusterIsNoEvidence) {
  Situation site = HealthySite(kStoppedAfter);
  for (v1::ClusterNodeFact& node : *Dc(&site)->mutable_nodes()) node.set_online(node.name() != "node-01");
  const v1::StopRequested stop = StopWithCode(v1::RESULT_CODE_UNHEALTHY_DURING_BAKE, "node-01");
  EXPECT_EQ(ConsequenceAfter(stop, DeploymentAfterFirstNode(), site).blame(), v1::BLAME_ENVIRONMENT);
}

TEST(ConsequenceTest, AMissedDeadlineBlamesOnlyANodeThatIsSeenToFail) {
  const Records records = WithOnFailure(Bound(), v1::ON_FAILURE_ROLLBACK, /*is_default=*/true);
  const v1::StopRequested stop = StopWithCode(v1::RESULT_CODE_DEADLINE_MISSED, "node-01");
  Situation site = HealthySite(kStoppedAfter);
  site.nodes["node-01"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
  site.nodes["node-01"].report.mutable_http(0)->set_status(500);
  EXPECT_EQ(ConsequenceAfter(stop, records, site).next(), v1::Consequence::NEXT_ROLLBACK);
  site.nodes["node-01"].connected = false;
  EXPECT_EQ(ConsequenceAfter(stop, records, site).next(), v1::Consequence::NEXT_PAUSE);
}

TEST(ConsequenceTest, AFailedStartThatSystemdDoesNotConfirmIsUnclear) {
  const Records records = WithOnFailure(Bound(), v1::ON_FAILURE_ROLLBACK, /*is_default=*/true);
  const v1::StopRequested stop = StopWithCode(v1::RESULT_CODE_START_FAILED, "node-01");
  Situation site = HealthySite(kStoppedAfter);
  Fail(&site, "node-01")->set_operation("start");
  EXPECT_EQ(ConsequenceAfter(stop, records, site).blame(), v1::BLAME_UNCLEAR);
  site.nodes["node-01"].report.mutable_units(0)->set_active_state("failed");
  EXPECT_EQ(ConsequenceAfter(stop, records, site).blame(), v1::BLAME_CHANGE);
}

TEST(ConsequenceTest, AnAlertBlamesTheLatestNodeUnlessAnUnchangedOneFailsToo) {
  const v1::StopRequested stop = StopWithCode(v1::RESULT_CODE_ALERT_FIRED, "");
  Situation site = HealthySite(kStoppedAfter);
  EXPECT_THAT(ConsequenceAfter(stop, DeploymentAfterFirstNode(), site).failed_nodes(), ElementsAre("node-01"));
  site.nodes["node-03"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
  EXPECT_EQ(ConsequenceAfter(stop, DeploymentAfterFirstNode(), site).next(), v1::Consequence::NEXT_PAUSE);
}

TEST(ConsequenceTest, ARollbackIsRetriedOnlyIfItsNodeHasNotFailed) {
  const Records records = With(GivenBack(), {Entered("node-01", v1::NODE_STEP_RESTORE)});
  EXPECT_EQ(ConsequenceAfter(StopWithCode(v1::RESULT_CODE_START_FAILED, "node-01"), records).next(),
            v1::Consequence::NEXT_STOP);
  EXPECT_EQ(ConsequenceAfter(StopWithCode(v1::RESULT_CODE_ACTION_FAILED, "node-01"), records).next(),
            v1::Consequence::NEXT_RETRY);
}

TEST(ConsequenceTest, AStartDuringASiteProblemIsRepeatedOnceTheProblemIsOver) {
  v1::StopRequested stop = StopWithCode(v1::RESULT_CODE_START_FAILED, "node-01");
  stop.set_during_site_problem(true);
  Situation site = HealthySite(kStoppedAfter);
  EXPECT_EQ(ConsequenceAfter(stop, DeploymentAfterFirstNode(), site).next(), v1::Consequence::NEXT_RETRY);
  site.traffic.site_problem.emplace();
  EXPECT_EQ(ConsequenceAfter(stop, DeploymentAfterFirstNode(), site).next(), v1::Consequence::NEXT_PAUSE);
}

TEST(ConsequenceTest, AStoredConsequenceIsNotDecidedAgain) {
  v1::JournalRecord record;
  *record.mutable_stop_requested() = StopWithCode(v1::RESULT_CODE_SMOKE_TEST_FAILED, "node-01");
  const auto next_after_replay = [&record] {
    return OperationFrom(With(DeploymentAfterFirstNode(), {record}), Noon()).stop->consequence().next();
  };
  EXPECT_EQ(next_after_replay(), v1::Consequence::NEXT_ROLLBACK) << "an earlier version stored none";
  record.mutable_stop_requested()->mutable_consequence()->set_next(v1::Consequence::NEXT_PAUSE);
  EXPECT_EQ(next_after_replay(), v1::Consequence::NEXT_PAUSE);
}

}  // namespace
}  // namespace jettyfleet
