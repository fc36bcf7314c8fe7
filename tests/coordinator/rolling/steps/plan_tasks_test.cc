// Tests the decisions of the step `plan_tasks`.
#include <gmock/gmock.h>

#include "common/proto_time.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/model/scenario.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/task.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

TEST(PlanTasksTest, EveryNodeIsAskedBeforeTheFirstLeaves) {
  const std::string decided = Decided(PatchNightBegun(), absl::Seconds(10), [](Situation*) {});
  EXPECT_THAT(decided, AllOf(HasSubstr("act d-1/node-01/plan/7.1 on node-01"), HasSubstr("act d-1/node-02/plan/7.1"),
                             HasSubstr("act d-1/node-03/plan/7.1"), Not(HasSubstr("enter"))));
}

TEST(PlanTasksTest, NobodyLeavesWhereOneCannotDoIt) {
  v1::ActionResult refused;
  refused.set_outcome(v1::ActionResult::OUTCOME_REFUSED);
  refused.set_message("the mirror does not answer");
  EXPECT_EQ(Decided(AllPlanned(refused), absl::Seconds(10), [](Situation*) {}),
            "stop GATE: task os-update cannot run on node-03: the mirror does not answer\n");
}

TEST(PlanTasksTest, WhatOnlyOneNodeCannotReachWouldLeaveDifferentVersions) {
  v1::ActionResult less = PlanWithReboot();
  less.mutable_task_plan()->add_unavailable("vendor.example");
  EXPECT_THAT(Decided(AllPlanned(less), absl::Seconds(10), [](Situation*) {}),
              HasSubstr("stop GATE: vendor.example is unavailable on node-03 only"));
  Records all = PatchNightBegun();
  for (const char* const node : {"node-01", "node-02", "node-03"}) {
    all = With(all, PlanOf(node, less, Noon() + absl::Seconds(5)));
  }
  EXPECT_EQ(Decided(all, absl::Seconds(10), [](Situation*) {}), "enter node-01 GATE\n");
}

// Such as a source of packages that is gone; the task itself goes by the plan's lists and says nothing of it.
TEST(PlanTasksTest, WhatThePlanWarnedOfIsInTheReport) {
  Records records = TaskUnderWay();
  for (v1::JournalRecord& record : records) {
    if (record.action_ended().result().action_id() != "d-1/node-01/plan/7.1") continue;
    record.mutable_action_ended()->mutable_result()->mutable_task_plan()->add_warnings("vendor.example is gone");
  }
  const Operation operation = OperationFrom(records, Noon());
  Situation situation{HealthyView(Noon()), {}};
  RunTask(&situation);
  v1::NodeReport report;
  report.set_node("node-01");
  ReportTask(operation, operation.visits.back(), situation, &report);
  v1::OperationReport now;
  now.set_id("d-1");
  *now.mutable_spec() = operation.spec;
  *now.add_nodes() = report;
  ReportTasksNow(situation, &now);
  for (const v1::NodeReport& told : {report, now.nodes(0)}) {
    ASSERT_EQ(told.maintenance().warnings_size(), 1);
    EXPECT_EQ(told.maintenance().warnings(0), "vendor.example is gone");
  }
}

TEST(PlanTasksTest, TheReportWarnsOfUnfinishedDownloads) {
  Records records = TaskUnderWay();
  for (v1::JournalRecord& record : records) {
    if (record.action_ended().result().action_id() != "d-1/node-01/plan/7.1") continue;
    record.mutable_action_ended()->mutable_result()->mutable_task_plan()->set_unfinished(true);
  }
  const Operation operation = OperationFrom(records, Noon());
  Situation situation{HealthyView(Noon()), {}};
  RunTask(&situation);
  v1::NodeReport report;
  ReportTask(operation, operation.visits.back(), situation, &report);
  ASSERT_EQ(report.maintenance().warnings_size(), 1);
  EXPECT_TRUE(report.maintenance().warnings(0).starts_with("the task's downloads had not finished"));
}

TEST(PlanTasksTest, DownloadsAreFinishedBeforeTheFirstNodeLeaves) {
  v1::ActionResult downloading = PlanWithReboot();
  downloading.mutable_task_plan()->set_unfinished(true);
  const absl::Duration late = absl::Minutes(25);
  Records records = AllPlanned(downloading, Noon() + late);
  EXPECT_EQ(Decided(records, late, [](Situation*) {}), "act d-1/node-03/plan/7.2 on node-03\n");

  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  *spec->mutable_closes_at() = ToProto(Noon() + late + LongestVisit(*spec) + absl::Minutes(1));
  EXPECT_EQ(Decided(records, late, [](Situation*) {}), "enter node-01 GATE\n") << "the window has no time to spare";
}

}  // namespace
}  // namespace jettyfleet
