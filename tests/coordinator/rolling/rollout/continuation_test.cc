#include "coordinator/rolling/rollout/continuation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "coordinator/rolling/spec.h"
#include "tests/coordinator/rolling/ended_rollout.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

std::string NextStepText(const Operation& rollout, v1::OperationState outcome) {
  return PauseRemark(rollout, outcome).value_or(v1::Remark()).text();
}

using Records = std::vector<v1::JournalRecord>;
using testing::ElementsAre;
using testing::HasSubstr;

v1::RolloutSpec* SpecOf(Records* records) {
  return (*records)[0].mutable_operation_began()->mutable_spec()->mutable_rollout();
}

Records PausedRollout() {
  Records records = FailedRollout();
  SpecOf(&records)->set_on_failure(v1::ON_FAILURE_PAUSE);
  return records;
}

TEST(Continuation, GoesOnWithTheNodesThatAreLeft) {
  Records records = PausedRollout();
  SpecOf(&records)->set_pause_after_canaries(true);
  const absl::StatusOr<v1::DrillSpec> spec = ContinuationOf(OperationFrom(records, Noon()));
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_THAT(spec->nodes(), ElementsAre("node-02", "node-03"));
  EXPECT_EQ(spec->rollout().sha256(), kRolledOut);
  EXPECT_EQ(spec->rollout().on_failure(), v1::ON_FAILURE_PAUSE);
  // Node-01 was the canary, and is done.
  EXPECT_EQ(spec->rollout().canary_nodes_size(), 0);
  EXPECT_FALSE(spec->rollout().pause_after_canaries());
  EXPECT_TRUE(CheckSpec(HealthyView().description, *spec).ok()) << CheckSpec(HealthyView().description, *spec);
}

TEST(Continuation, CanariesThatAreLeftStillComeFirst) {
  Records records = PausedRollout();
  SpecOf(&records)->clear_canary_nodes();
  SpecOf(&records)->set_canary_count(2);
  SpecOf(&records)->set_pause_after_canaries(true);
  const absl::StatusOr<v1::DrillSpec> spec = ContinuationOf(OperationFrom(records, Noon()));
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_EQ(spec->rollout().canary_count(), 1u);
  EXPECT_TRUE(spec->rollout().pause_after_canaries());
}

TEST(Continuation, ARefusedOneCanBeResumedAgain) {
  Records records = PausedRollout();
  records.back().mutable_operation_ended()->set_state(v1::OPERATION_STATE_REFUSED);
  Operation refused = OperationFrom(records, Noon());
  EXPECT_FALSE(ContinuationOf(refused).ok());
  refused.spec = *ContinuationOf(OperationFrom(PausedRollout(), Noon()));
  refused.id = "d-1-part2";
  ASSERT_TRUE(ContinuationOf(refused).ok());
  EXPECT_EQ(ContinuationOf(refused)->rollout().continues().id(), "d-1-part2");
}

TEST(Continuation, OnlyWhatPausedAtAFailureGoesOn) {
  const struct {
    const char* name;
    std::function<void(Records*)> bend;
    const char* says;
  } cases[] = {
      {"it runs", [](Records* r) { r->pop_back(); }, "did not pause after a failure"},
      {"it is to stop", [](Records* r) { SpecOf(r)->set_on_failure(v1::ON_FAILURE_STOP); },
       "did not pause after a failure"},
      {"an operator ended it",
       [](Records* r) { r->back().mutable_operation_ended()->set_state(v1::OPERATION_STATE_ABORTED); }, "was aborted"},
      {"every node is done",
       [](Records* r) {
         for (v1::JournalRecord& record : *r) {
           if (record.has_nodes_planned()) record = Planned({"node-01"});
         }
       },
       "has processed every node"},
  };
  for (const auto& one : cases) {
    SCOPED_TRACE(one.name);
    Records records = PausedRollout();
    one.bend(&records);
    const absl::StatusOr<v1::DrillSpec> spec = ContinuationOf(OperationFrom(records, Noon()));
    EXPECT_EQ(spec.status().code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(std::string(spec.status().message()), HasSubstr(one.says));
  }
}

TEST(Continuation, ARolloutWithoutANodeLeftIsNotCalledPaused) {
  Records records = PausedRollout();
  EXPECT_THAT(NextStepText(OperationFrom(records, Noon()), v1::OPERATION_STATE_FAILED), HasSubstr("is paused"));
  for (v1::JournalRecord& record : records) {
    if (record.has_nodes_planned()) record = Planned({"node-01"});
  }
  EXPECT_THAT(NextStepText(OperationFrom(records, Noon()), v1::OPERATION_STATE_FAILED), HasSubstr("no node left"));
}

TEST(Continuation, PartsAreNumbered) {
  const std::string first = "ro-20261123-174201-ab12";
  Operation part = OperationFrom(PausedRollout(), Noon());
  part.id = first;
  EXPECT_EQ(NextPartId(part.id, part.spec), first + "-part2");
  part.spec = *ContinuationOf(part);
  EXPECT_EQ(part.spec.rollout().continues().id(), first);
  part.id = first + "-part2";
  EXPECT_EQ(NextPartId(part.id, part.spec), first + "-part3");
  EXPECT_EQ(ContinuationOf(part)->rollout().continues().id(), first + "-part2");
  EXPECT_EQ(ContinuationOf(part)->rollout().continues().first_id(), first);
  EXPECT_TRUE(IsOperationId(first + "-part12"));
}

TEST(Continuation, TheReportSaysHow) {
  Records records = PausedRollout();
  records.pop_back();
  const Operation ending = OperationFrom(records, Noon());
  EXPECT_THAT(NextStepText(ending, v1::OPERATION_STATE_FAILED),
              HasSubstr("'jettyfleet deploy --continue c --version 2' continues with node-02, node-03"));
  EXPECT_THAT(NextStepText(ending, v1::OPERATION_STATE_FAILED), HasSubstr("rollback --id d-1"));
  EXPECT_EQ(NextStepText(ending, v1::OPERATION_STATE_PASSED), "");
  SpecOf(&records)->set_cannot_go_back(true);
  EXPECT_THAT(NextStepText(OperationFrom(records, Noon()), v1::OPERATION_STATE_FAILED),
              testing::Not(HasSubstr("rollback")));
  SpecOf(&records)->set_cannot_go_back(false);
  SpecOf(&records)->set_restart_only(true);
  EXPECT_THAT(NextStepText(OperationFrom(records, Noon()), v1::OPERATION_STATE_FAILED),
              testing::Not(HasSubstr("rollback")))
      << "a restart changed nothing";
}

TEST(Continuation, TheReportOfAFailureNamesTheRollback) {
  Records records = FailedRollout();
  records.pop_back();
  SpecOf(&records)->set_on_failure(v1::ON_FAILURE_ROLLBACK);
  const Operation ending = OperationFrom(records, Noon());
  EXPECT_THAT(NextStepText(ending, v1::OPERATION_STATE_FAILED), HasSubstr("'jettyfleet watch d-1-back'"));
  EXPECT_EQ(NextStepText(ending, v1::OPERATION_STATE_ABORTED), "");
  SpecOf(&records)->set_on_failure(v1::ON_FAILURE_STOP);
  EXPECT_THAT(NextStepText(OperationFrom(records, Noon()), v1::OPERATION_STATE_FAILED),
              HasSubstr("'jettyfleet rollback --id d-1' restores"));
  SpecOf(&records)->set_cannot_go_back(true);
  EXPECT_EQ(NextStepText(OperationFrom(records, Noon()), v1::OPERATION_STATE_FAILED), "");
}

}  // namespace
}  // namespace jettyfleet
