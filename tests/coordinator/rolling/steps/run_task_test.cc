// Tests the decisions of the step `run_task`.
#include <gmock/gmock.h>

#include "common/proto_time.h"
#include "coordinator/rolling/model/node_task.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/task.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

TEST(RunTaskTest, WhatKeepsTheNodeOutLastsAsLongAsItsTask) {
  v1::Action maint = ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_MAINT);
  *maint.mutable_set_lb_server()->mutable_duration() = ToProto(absl::Minutes(22));
  const Records records =
      With(TaskUnderWay(), {Issued(kMaint, "lb-01", "node-01", maint, false, Noon() + absl::Minutes(1)),
                            EndedWith(kMaint, v1::ActionResult::OUTCOME_DONE)});
  const std::string decided = Decided(records, absl::Minutes(17), RunTask);
  EXPECT_THAT(decided, AllOf(HasSubstr("act d-1/node-01/renew-lb/7.1 on lb-01"),
                             HasSubstr("act d-1/node-01/renew-standby/7.1 on node-02")));
}

TEST(RunTaskTest, ItsStandbysEndEndsNothing) {
  const std::string decided = Decided(TaskUnderWay(), absl::Minutes(70), [](Situation* situation) {
    RunTask(situation);  // and the CIB holds no standby
  });
  EXPECT_THAT(decided, AllOf(HasSubstr("renew-standby"), Not(HasSubstr("stop"))));
}

TEST(RunTaskTest, ALimitThatPassedTellsWhatRuns) {
  EXPECT_THAT(Decided(TaskUnderWay(), absl::Hours(3), RunTask),
              HasSubstr("stop DEADLINE: node node-01: task os-update exceeded"));
}

TEST(RunTaskTest, ANodeWithHalfConfiguredPackagesIsNotSaidToReturnByItself) {
  const std::string decided = Decided(TaskUnderWay(), absl::Hours(3), [](Situation* situation) {
    RunTask(situation);
    v1::MaintenanceFact* const task = situation->nodes["node-01"].report.mutable_maintenance();
    task->set_phase(v1::MaintenanceFact::PHASE_UNFIT);
    task->set_problem("packages are half configured: libfoo");
  });
  EXPECT_THAT(decided, AllOf(HasSubstr("stop DEADLINE"), HasSubstr("libfoo"), Not(HasSubstr("automatically"))));
}

TEST(RunTaskTest, ATaskThatIsToldAgainHasItsWholeTime) {
  Records records = TaskUnderWay();
  v1::JournalRecord told = records[records.size() - 3];
  records.resize(records.size() - 3);
  const absl::Time again = Noon() + absl::Hours(2);
  records = With(records,
                 {told, Unanswered(kTask),
                  Issued("d-1/node-01/task/7.2", "node-01", "node-01", told.action_issued().action(), false, again)});
  EXPECT_EQ(TaskDeadline(OperationFrom(records, Noon()), "node-01"), again + absl::Hours(2) + absl::Minutes(1));
}

}  // namespace
}  // namespace jettyfleet
