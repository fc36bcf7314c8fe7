#include "coordinator/rolling/procedure/step_runner.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "coordinator/rolling/decide.h"
#include "coordinator/rolling/procedure/invariants.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Runs one step of an evict drill whose first node is in `state`.
Decision RunOneStep(v1::NodeStep state, StepResult (*run)(StepContext*)) {
  const Operation operation = OperationFrom(Visiting(state), Noon());
  const Situation situation{HealthyView(Noon() + kNow), {}};
  StepContext context(operation, situation, situation, Noon() + kNow);
  StepRunner(ProcedureOf(OperationKind::kEvictDrill), &context).Run(OperationStep{"test", run});
  return context.Take();
}

TEST(StepRunner, WritesATransitionOfTheStateMachine) {
  const Decision decision = RunOneStep(v1::NODE_STEP_DRAIN, [](StepContext*) {
    return StepResult::Move({MakeStateTransition("node-01", v1::NODE_STEP_WAITING)});
  });
  EXPECT_EQ(Show(decision), "enter node-01 WAITING\n");
  EXPECT_THAT(decision.broken_invariants, IsEmpty());
}

TEST(StepRunner, StopsTheOperationInsteadOfEvictingANodeThatIsNotDisabled) {
  const Decision decision = RunOneStep(v1::NODE_STEP_DRAIN, [](StepContext*) {
    return StepResult::Move({MakeStateTransition("node-01", v1::NODE_STEP_ACT)});
  });
  EXPECT_EQ(Show(decision),
            "stop ACTION_FAILED: a bug in jettyfleet stopped the operation: node node-01 may not go from "
            "NODE_STEP_DRAIN to NODE_STEP_ACT in the procedure 'evict drill'\n");
  EXPECT_THAT(decision.broken_invariants, ElementsAre(HasSubstr("may not go")));
}

TEST(StepRunner, ReportsAStepThatRecordsAndClaimsToWait) {
  const Decision decision = RunOneStep(v1::NODE_STEP_DRAIN, [](StepContext* context) {
    EXPECT_FALSE(context->RecordMilestone("node-01", v1::NODE_STEP_DRAIN).done());
    return StepResult::Waiting("nothing");
  });
  EXPECT_THAT(decision.broken_invariants, ElementsAre(HasSubstr("does not match the journal records")));
}

TEST(StepRunner, StopsAnOperationWhoseNodeIsInAStateThatItsProcedureLacks) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_DRAIN);
  records.front().mutable_operation_began()->mutable_spec()->set_scenario(v1::SCENARIO_UNIT_KILL);
  const Situation situation{HealthyView(Noon() + kNow), {}};
  const Decision decision = Decide(OperationFrom(records, Noon()), situation, situation, Noon() + kNow);
  EXPECT_THAT(Show(decision), HasSubstr("NODE_STEP_DRAIN, which is not a step of the procedure 'crash drill'"));
}

TEST(StepRunner, TracesWhatANodeWaitsFor) {
  Situation evicted{HealthyView(Noon() + kNow), {}};
  Put(&evicted, v1::LbServerFact::ADMIN_STATE_MAINT, 0);
  Hold(&evicted);
  const Decision decision =
      Decide(OperationFrom(Visiting(v1::NODE_STEP_LEAVE), Noon()), evicted, evicted, Noon() + kNow);
  EXPECT_THAT(decision.trace, ElementsAre(TraceEntry{"node-01", "await stop", "waits for", "the instance to stop"}));
}

Decision DecisionThatEvicts(const Operation& operation) {
  const ClusterView view = HealthyView();
  Reach reach(operation, view, Noon());
  reach.Act("node-02", "node-01", "d-1/node-01/act", EvictAction("node-01", absl::Minutes(1)), absl::Seconds(30));
  return reach.Take();
}

TEST(Invariants, AnEvictionNeedsARecordTheLockAndARunningOperation) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_ACT);
  const Operation running = OperationFrom(records, Noon());
  Decision decision = DecisionThatEvicts(running);
  EXPECT_THAT(BrokenInvariants(running, decision), IsEmpty());

  const Operation unlocked = OperationFrom({Began()}, Noon());
  EXPECT_THAT(BrokenInvariants(unlocked, decision), ElementsAre(HasSubstr("without the cluster's lock")));

  records.push_back(Stopped(v1::StopRequested::CAUSE_OPERATOR));
  EXPECT_THAT(BrokenInvariants(OperationFrom(records, Noon()), decision), ElementsAre(HasSubstr("was stopped")));

  decision.records.clear();
  EXPECT_THAT(BrokenInvariants(running, decision), ElementsAre(HasSubstr("without a record")));
}

}  // namespace
}  // namespace jettyfleet
