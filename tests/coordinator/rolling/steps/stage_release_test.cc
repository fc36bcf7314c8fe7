// Tests the decisions of the step `stage_release`.
#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/catch_up.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kJustNow = absl::Seconds(41);

v1::JournalRecord CannotStage(const std::string& why) {
  v1::JournalRecord record = EndedWith(StageId("node-01"), v1::ActionResult::OUTCOME_FAILED);
  record.mutable_action_ended()->mutable_result()->set_message(why);
  return record;
}

constexpr absl::Duration kLong = absl::Seconds(50);

Records StagedBut(const std::string& node) {
  Records records = AllStaged();
  std::erase_if(records, [&node](const v1::JournalRecord& record) {
    return record.action_issued().action().id() == StageId(node) ||
           record.action_ended().result().action_id() == StageId(node);
  });
  return records;
}

void LoseNodeThree(ClusterView* view) {
  Admitted(view);
  view->nodes["node-03"].connected = false;
}

std::vector<DecideCase> CasesInACatchUp() {
  return {
      {"staged", Compared(PlannedFor(), "node-01", kServed), HeldBack, kCatchingUp,
       "act d-1/node-03/stage/7.1 on node-03\n"},
      {"nobody_is_admitted_by_it", CatchUpStaged(), HeldBack, kCatchingUp, "enter node-03 GATE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(StageReleaseInACatchUp, Decides, testing::ValuesIn(CasesInACatchUp()), CaseName);

std::vector<DecideCase> CasesInARollout() {
  const auto nothing = Admitted;
  return {
      {"staged_before_the_first_visit", PlannedOnly(), nothing, kLater, "act d-1/node-01/stage/7.1 on node-01\n"},
      {"on_all_of_them_at_once", With(PlannedOnly(), {Staging("node-01", kJustNow)}), nothing, kLater,
       "act d-1/node-03/stage/7.1 on node-03\n"},
      {"and_waited_for",
       With(PlannedOnly(), {Staging("node-01", kJustNow), Staging("node-02", kJustNow), Staging("node-03", kJustNow)}),
       nothing, kLater, ""},
      {"what_cannot_be_staged_stops_it", With(PlannedOnly(), {Staging("node-01"), CannotStage("the disk is full")}),
       nothing, kLater, "stop ACTION_FAILED: the archive cannot be staged on node-01: the disk is full\n"},
      {"what_was_not_answered_is_staged_again",
       With(PlannedOnly(), {Staging("node-01"), Unanswered(StageId("node-01"))}), nothing, kLater,
       "act d-1/node-01/stage/7.2 on node-01\n"},
      {"who_cannot_be_reached_for_long_holds_up_no_rollback", Back(StagedBut("node-03")), LoseNodeThree, kLong,
       "enter node-01 GATE\n"},
      {"a_coordinator_that_returns_waits_for_it_anew", With(Back(StagedBut("node-03")), {Resumed(kJustNow)}),
       LoseNodeThree, kLong, ""},
      {"a_restart_stages_nothing", Restarting(PlannedOnly()), nothing, kLater, "enter node-01 GATE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(StageReleaseInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

TEST(StageReleaseTest, ANodeThatIsOutDoesNotWaitForTheDownloadOfOneThatHasComeBack) {
  Records records = GivenBack();
  std::erase_if(records, [](const v1::JournalRecord& record) {
    return record.action_issued().action().id() == StageId("node-03") ||
           record.action_ended().result().action_id() == StageId("node-03");
  });
  ClusterView view = HealthyView(Noon() + kLater);
  LeaveGivenBack(&view);
  EXPECT_EQ(Show(Decide(OperationFrom(records, Noon()), view, {}, Noon() + kLater)), "enter node-01 RESTORE\n");
}

TEST(StageReleaseTest, WhatIsOnlyStagedWasNotTouched) {
  EXPECT_FALSE(OperationFrom(AllStaged(), Noon()).Touched());
  EXPECT_TRUE(OperationFrom(At(v1::NODE_STEP_MAINT), Noon()).Touched());
  EXPECT_FALSE(OperationFrom(At(v1::NODE_STEP_MAINT), Noon()).Touched("node-03"));
}

}  // namespace
}  // namespace jettyfleet
