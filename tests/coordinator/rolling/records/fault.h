// Builds the journal records and the cluster's facts of a drill that breaks its node without warning.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_FAULT_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_FAULT_H_

#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {

inline constexpr char kFault[] = "jettyfleet-d-1-node-01-fault";

inline v1::Action FaultAction(v1::Scenario scenario) {
  v1::Action action;
  if (scenario == v1::SCENARIO_UNIT_KILL) {
    action.mutable_kill_unit()->set_unit("jetty9");
  } else {
    action.mutable_freeze_unit()->set_lease_id(kFault);
    action.mutable_freeze_unit()->set_unit("jetty9");
    action.mutable_freeze_unit()->mutable_duration()->set_seconds(120);
  }
  return action;
}

// Node-01 is at `step` of a drill of that scenario.
inline std::vector<v1::JournalRecord> Hit(v1::Scenario scenario, v1::NodeStep step) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_BASELINE);
  records[0].mutable_operation_began()->mutable_spec()->set_scenario(scenario);
  const auto add = [&records](std::vector<v1::JournalRecord> more) {
    records.insert(records.end(), more.begin(), more.end());
  };
  if (step >= v1::NODE_STEP_ACT) add({Entered("node-01", v1::NODE_STEP_ACT)});
  if (step >= v1::NODE_STEP_LEAVE) {
    add({Issued(kAct, "node-01", "node-01", FaultAction(scenario), false, Noon() + absl::Seconds(7)),
         EndedWith(kAct, v1::ActionResult::OUTCOME_DONE), Entered("node-01", v1::NODE_STEP_LEAVE)});
  }
  if (step >= v1::NODE_STEP_RESTORE) {
    add({Reached("node-01", v1::NODE_STEP_LEAVE), Entered("node-01", v1::NODE_STEP_RESTORE)});
  }
  return records;
}

inline void HoldFault(ClusterView* view) {
  v1::LeaseFact* const lease = view->nodes["node-01"].report.add_leases();
  lease->set_id(kFault);
  lease->set_operation_id("d-1");
  lease->set_kind("unit-freeze");
}

inline void BeDeaf(ClusterView* view) { view->nodes["node-01"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO); }

inline void BeDead(ClusterView* view) {
  view->nodes["node-01"].report.mutable_units(0)->set_active_state("failed");
  BeDeaf(view);
}

inline void FailMonitor(ClusterView* view, const std::string& node) {
  v1::FailureFact* const failure = Dc(view)->add_failures();
  failure->set_resource("web");
  failure->set_node(node);
  failure->set_operation("monitor");
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_FAULT_H_
