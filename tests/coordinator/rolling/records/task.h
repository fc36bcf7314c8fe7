// Builds the journal records and the cluster's facts of a patch night on node-01.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_TASK_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_TASK_H_

#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {

inline constexpr char kStandby[] = "d-1/node-01/act/7.1";
inline constexpr char kTask[] = "d-1/node-01/task/7.1";
inline constexpr absl::Duration kLease = absl::Minutes(30);

inline Records PatchNightBegun() {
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
inline Records PlanOf(const std::string& node, const v1::ActionResult& said, absl::Time at) {
  const std::string id = "d-1/" + node + "/plan/7.1";
  v1::Action action;
  action.mutable_plan_task()->set_task("os-update");
  v1::JournalRecord ended = EndedWith(id, said.outcome());
  *ended.mutable_at() = ToProto(at);
  *ended.mutable_action_ended()->mutable_result()->mutable_task_plan() = said.task_plan();
  ended.mutable_action_ended()->mutable_result()->set_message(said.message());
  return {Issued(id, node, node, action, false, Noon()), ended};
}

inline v1::ActionResult PlanWithReboot() {
  v1::ActionResult done;
  done.set_outcome(v1::ActionResult::OUTCOME_DONE);
  done.mutable_task_plan()->set_reboot_due(v1::ANSWER_YES);
  return done;
}

inline Records AllPlanned(const v1::ActionResult& of_third, absl::Time at = Noon() + absl::Seconds(5)) {
  Records records = PatchNightBegun();
  for (const char* const node : {"node-01", "node-02"}) records = With(records, PlanOf(node, PlanWithReboot(), at));
  return With(records, PlanOf("node-03", of_third, at));
}

// The task began on node-01 a minute after noon.
inline Records TaskUnderWay() {
  Records records = With(AllPlanned(PlanWithReboot()),
                         {Entered("node-01", v1::NODE_STEP_GATE), Entered("node-01", v1::NODE_STEP_MAINT),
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

inline std::string Decided(const Records& records, absl::Duration now, const std::function<void(Situation*)>& bend) {
  const Operation operation = OperationFrom(records, Noon());
  Situation situation{HealthyView(Noon() + now), {}};
  bend(&situation);
  return Show(Decide(operation, situation, situation, Noon() + now));
}

inline void RunTask(Situation* situation) {
  GoAway(situation);
  InEveryView(situation, [](v1::ClusterFact* fact) { fact->mutable_nodes(0)->set_online(false); });
  HostView& node = situation->nodes["node-01"];
  node.connected = false;
  node.report.mutable_maintenance()->set_operation_id("d-1");
  node.report.mutable_maintenance()->set_phase(v1::MaintenanceFact::PHASE_TASK);
}

inline Records ByHand(Records records) {
  v1::TaskSpec* const task = records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->mutable_task();
  task->set_name("by-hand");
  *task->mutable_by_hand() = ToProto(absl::Hours(4));
  return records;
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_TASK_H_
