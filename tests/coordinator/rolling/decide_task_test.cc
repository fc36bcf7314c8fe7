// Decisions about a node that does a task: node-01 of HealthyView.
#include <gmock/gmock.h>

#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/spec.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr char kStandby[] = "d-1/node-01/act/7.1";
constexpr char kTask[] = "d-1/node-01/task/7.1";
constexpr absl::Duration kLease = absl::Minutes(30);

using Records = std::vector<v1::JournalRecord>;

Records With(Records records, const Records& more) {
  records.insert(records.end(), more.begin(), more.end());
  return records;
}

Records Begun() {
  v1::JournalRecord began = Began();
  v1::DrillSpec* const spec = began.mutable_operation_began()->mutable_spec();
  spec->set_scenario(v1::SCENARIO_ROLLOUT);
  spec->set_return_policy(v1::RETURN_POLICY_STAY);
  *spec->mutable_lease() = ToProto(kLease);
  v1::TaskSpec* const task = spec->mutable_rollout()->mutable_task();
  task->set_name("os-update");
  task->set_reboot(v1::REBOOT_POLICY_IF_NEEDED);
  *task->mutable_time_limit() = ToProto(absl::Hours(2));
  v1::Action lock = LockAction();
  *lock.mutable_acquire_lock()->mutable_duration() = ToProto(absl::Hours(24));  // its renewals are tested elsewhere
  return {began, Issued(kLock, "node-02", "", lock, false, Noon()), EndedWith(kLock, v1::ActionResult::OUTCOME_DONE),
          Planned({"node-01", "node-03", "node-02"})};
}

// What that node's program says, or why it says nothing.
Records PlanOf(const std::string& node, const v1::ActionResult& said, absl::Time at) {
  const std::string id = "d-1/" + node + "/plan/7.1";
  v1::Action action;
  action.mutable_plan_task()->set_task("os-update");
  v1::JournalRecord ended = EndedWith(id, said.outcome());
  *ended.mutable_at() = ToProto(at);
  *ended.mutable_action_ended()->mutable_result()->mutable_task_plan() = said.task_plan();
  ended.mutable_action_ended()->mutable_result()->set_message(said.message());
  return {Issued(id, node, node, action, false, Noon()), ended};
}

v1::ActionResult Done() {
  v1::ActionResult done;
  done.set_outcome(v1::ActionResult::OUTCOME_DONE);
  done.mutable_task_plan()->set_reboot_due(v1::ANSWER_YES);
  return done;
}

Records AllPlanned(const v1::ActionResult& of_third, absl::Time at = Noon() + absl::Seconds(5)) {
  Records records = Begun();
  for (const char* const node : {"node-01", "node-02"}) records = With(records, PlanOf(node, Done(), at));
  return With(records, PlanOf("node-03", of_third, at));
}

// The task began on node-01 a minute after noon.
Records UnderWay() {
  Records records =
      With(AllPlanned(Done()), {Entered("node-01", v1::NODE_STEP_GATE), Entered("node-01", v1::NODE_STEP_MAINT),
                                Reached("node-01", v1::NODE_STEP_MAINT), Entered("node-01", v1::NODE_STEP_ACT)});
  v1::Action standby;
  standby.mutable_standby_node()->set_node("node-01");
  standby.mutable_standby_node()->set_lease_id("jettyfleet-d-1-node-01");
  *standby.mutable_standby_node()->mutable_duration() = ToProto(absl::Minutes(22));
  v1::Action task;
  task.mutable_maintain_node()->mutable_task()->set_name("os-update");
  const absl::Time began = Noon() + absl::Minutes(1);
  return With(records,
              {Issued(kStandby, "node-02", "node-01", standby, false, began),
               EndedWith(kStandby, v1::ActionResult::OUTCOME_DONE), Entered("node-01", v1::NODE_STEP_LEAVE),
               Reached("node-01", v1::NODE_STEP_LEAVE), Issued(kTask, "node-01", "node-01", task, false, began),
               EndedWith(kTask, v1::ActionResult::OUTCOME_DONE), Reached("node-01", v1::NODE_STEP_TASK_RUNS)});
}

std::string Decided(const Records& records, absl::Duration now, const std::function<void(Situation*)>& bend) {
  const Operation operation = OperationFrom(records, Noon());
  Situation situation{HealthyView(Noon() + now), {}};
  bend(&situation);
  return Show(Decide(operation, situation, situation, Noon() + now));
}

void RunTask(Situation* situation) {
  GoAway(situation);
  InEveryView(situation, [](v1::ClusterFact* fact) { fact->mutable_nodes(0)->set_online(false); });
  HostView& node = situation->nodes["node-01"];
  node.connected = false;
  node.report.mutable_maintenance()->set_operation_id("d-1");
  node.report.mutable_maintenance()->set_phase(v1::MaintenanceFact::PHASE_TASK);
}

TEST(DecideTaskTest, EveryNodeIsAskedBeforeTheFirstLeaves) {
  const std::string decided = Decided(Begun(), absl::Seconds(10), [](Situation*) {});
  EXPECT_THAT(decided, AllOf(HasSubstr("act d-1/node-01/plan/7.1 on node-01"), HasSubstr("act d-1/node-02/plan/7.1"),
                             HasSubstr("act d-1/node-03/plan/7.1"), Not(HasSubstr("enter"))));
}

TEST(DecideTaskTest, NobodyLeavesWhereOneCannotDoIt) {
  v1::ActionResult refused;
  refused.set_outcome(v1::ActionResult::OUTCOME_REFUSED);
  refused.set_message("the mirror does not answer");
  EXPECT_EQ(Decided(AllPlanned(refused), absl::Seconds(10), [](Situation*) {}),
            "stop GATE: task os-update cannot run on node-03: the mirror does not answer\n");
}

TEST(DecideTaskTest, WhatOnlyOneNodeCannotReachWouldLeaveDifferentVersions) {
  v1::ActionResult less = Done();
  less.mutable_task_plan()->add_unavailable("vendor.example");
  EXPECT_THAT(Decided(AllPlanned(less), absl::Seconds(10), [](Situation*) {}),
              HasSubstr("stop GATE: vendor.example is unavailable on node-03 only"));
  Records all = Begun();
  for (const char* const node : {"node-01", "node-02", "node-03"}) {
    all = With(all, PlanOf(node, less, Noon() + absl::Seconds(5)));
  }
  EXPECT_EQ(Decided(all, absl::Seconds(10), [](Situation*) {}), "enter node-01 GATE\n");
}

TEST(DecideTaskTest, TheGatesTimeBeginsWithThePlansEnd) {
  const absl::Time answered = Noon() + absl::Minutes(4);
  const Records records = With(AllPlanned(Done(), answered), {Entered("node-01", v1::NODE_STEP_GATE)});
  const auto unseen = [](Situation* situation) {
    for (auto& [name, host] : situation->nodes) host.fresh = {Noon(), Noon(), Noon(), Noon(), Noon()};
  };
  EXPECT_EQ(Decided(records, absl::Minutes(4) + absl::Seconds(20), unseen), "");
  EXPECT_THAT(Decided(records, absl::Minutes(4) + absl::Seconds(31), unseen), HasSubstr("stop GATE"));
}

TEST(DecideTaskTest, APlanFromBeforeALongAbsenceIsMadeAnew) {
  const Records records =
      With(AllPlanned(Done()), {Entered("node-01", v1::NODE_STEP_GATE), Resumed(absl::Minutes(20))});
  EXPECT_EQ(Decided(records, absl::Minutes(20) + absl::Seconds(1), [](Situation*) {}),
            "act d-1/node-01/plan/7.2 on node-01\n");
}

TEST(DecideTaskTest, WhatKeepsTheNodeOutLastsAsLongAsItsTask) {
  v1::Action maint = ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_MAINT);
  *maint.mutable_set_lb_server()->mutable_duration() = ToProto(absl::Minutes(22));
  const Records records = With(UnderWay(), {Issued(kMaint, "lb-01", "node-01", maint, false, Noon() + absl::Minutes(1)),
                                            EndedWith(kMaint, v1::ActionResult::OUTCOME_DONE)});
  const std::string decided = Decided(records, absl::Minutes(17), RunTask);
  EXPECT_THAT(decided, AllOf(HasSubstr("act d-1/node-01/renew-lb/7.1 on lb-01"),
                             HasSubstr("act d-1/node-01/renew-standby/7.1 on node-02")));
}

TEST(DecideTaskTest, ItsStandbysEndEndsNothing) {
  const std::string decided = Decided(UnderWay(), absl::Minutes(70), [](Situation* situation) {
    RunTask(situation);  // and the CIB holds no standby
  });
  EXPECT_THAT(decided, AllOf(HasSubstr("renew-standby"), Not(HasSubstr("stop"))));
}

// As one that somebody had put in standby.
TEST(DecideTaskTest, ANodeThatHadNoInstanceOwesNoAnswers) {
  Records records = AllPlanned(Done());
  records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->mutable_bake()->set_seconds(60);
  v1::JournalRecord ended;
  ended.mutable_node_ended()->mutable_report()->set_node("node-01");
  records = With(records, {Entered("node-01", v1::NODE_STEP_GATE), ended});
  const auto silent = [](Situation* situation) {
    situation->nodes["node-01"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
  };
  EXPECT_THAT(Decided(records, absl::Seconds(20), silent), HasSubstr("stop CLUSTER: node node-01 stopped responding"));
  v1::NodesPlanned* const planned = records[3].mutable_nodes_planned();
  planned->clear_instance_nodes();
  for (const char* const node : {"node-02", "node-03"}) planned->add_instance_nodes(node);
  EXPECT_EQ(Decided(records, absl::Seconds(20), silent), "");
}

TEST(DecideTaskTest, ALimitThatPassedTellsWhatRuns) {
  EXPECT_THAT(Decided(UnderWay(), absl::Hours(3), RunTask),
              HasSubstr("stop DEADLINE: node node-01: task os-update exceeded"));
}

TEST(DecideTaskTest, ATaskThatIsToldAgainHasItsWholeTime) {
  Records records = UnderWay();
  v1::JournalRecord told = records[records.size() - 3];
  records.resize(records.size() - 3);
  const absl::Time again = Noon() + absl::Hours(2);
  records = With(records,
                 {told, Unanswered(kTask),
                  Issued("d-1/node-01/task/7.2", "node-01", "node-01", told.action_issued().action(), false, again)});
  EXPECT_EQ(TaskDeadline(OperationFrom(records, Noon()), "node-01"), again + absl::Hours(2) + absl::Minutes(1));
}

Records ByHand(Records records) {
  v1::TaskSpec* const task = records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->mutable_task();
  task->set_name("by-hand");
  *task->mutable_by_hand() = ToProto(absl::Hours(4));
  return records;
}

TEST(DecideTaskTest, APersonHasNoProgramThatCouldBeAsked) {
  Records records = Begun();
  EXPECT_EQ(Decided(ByHand(records), absl::Seconds(10), [](Situation*) {}), "enter node-01 GATE\n");
  const auto share = [](Situation* s) { s->shared_directory = "/srv/sessions is one directory"; };
  const Records at_gate = With(records, {Entered("node-01", v1::NODE_STEP_GATE)});
  EXPECT_THAT(Decided(ByHand(at_gate), absl::Seconds(10), share), HasSubstr("enter node-01 BASELINE"));
}

TEST(DecideTaskTest, ANodeIsAPersonsOnceItHasLeftTheMembership) {
  EXPECT_THAT(Decided(ByHand(UnderWay()), absl::Minutes(2), RunTask), HasSubstr("enter node-01 RESTORE"));
  const auto is_still_seen = [](Situation* situation) {
    RunTask(situation);
    InEveryView(situation, [](v1::ClusterFact* fact) { fact->mutable_nodes(0)->set_online(true); });
  };
  EXPECT_THAT(Decided(ByHand(UnderWay()), absl::Minutes(2), is_still_seen), Not(HasSubstr("enter")));
}

// Its lease would end some day, and HAProxy would send clients to a node without power.
TEST(DecideTaskTest, HaproxySeesAPersonsNodeDownBeforeItsLeaseEnds) {
  v1::JournalRecord restores = Entered("node-01", v1::NODE_STEP_RESTORE);
  *restores.mutable_at() = ToProto(Noon() + absl::Minutes(2));
  const Records restoring = With(ByHand(UnderWay()), {restores});
  const std::string decided = Decided(restoring, absl::Minutes(2), RunTask);
  EXPECT_THAT(decided, AllOf(HasSubstr("act d-1/node-01/check-lb/7.1 on lb-01"), Not(HasSubstr("undo"))));
}

// Such as a source of packages that is gone; the task itself goes by the plan's lists and says nothing of it.
TEST(DecideTaskTest, WhatThePlanWarnedOfIsInTheReport) {
  Records records = UnderWay();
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

TEST(DecideTaskTest, TheReportWarnsOfUnfinishedDownloads) {
  Records records = UnderWay();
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

TEST(DecideTaskTest, DownloadsAreFinishedBeforeTheFirstNodeLeaves) {
  v1::ActionResult downloading = Done();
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
