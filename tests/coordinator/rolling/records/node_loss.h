// Builds the journal records and the cluster's facts of a drill whose node may leave the cluster.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_NODE_LOSS_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_NODE_LOSS_H_

#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {

inline constexpr char kMeans[] = "d-1/node-01/means/7.1";
inline constexpr char kNodeFault[] = "jettyfleet-d-1-node-01-fault";

inline v1::FaultMeans AllMeans() {
  v1::FaultMeans means;
  means.mutable_packet_filter()->set_available(v1::ANSWER_YES);
  means.mutable_fencing()->set_available(v1::ANSWER_YES);
  means.mutable_starts_at_boot()->set_available(v1::ANSWER_YES);
  means.add_peers("10.0.0.2");
  return means;
}

inline v1::Action MeansAction() {
  v1::Action action;
  action.mutable_look_at_fault_means()->set_unit("jetty9");
  return action;
}

inline v1::Action NodeFaultAction(v1::Scenario scenario) {
  v1::Action action;
  if (scenario == v1::SCENARIO_PEER_PARTITION) {
    action.mutable_partition_node()->set_lease_id(kNodeFault);
    action.mutable_partition_node()->add_peers("10.0.0.2");
    action.mutable_partition_node()->mutable_duration()->set_seconds(120);
  } else if (scenario == v1::SCENARIO_DAEMON_KILL) {
    action.mutable_kill_daemon()->set_daemon(v1::KillDaemon::DAEMON_CONTROLD);
  } else {
    action.mutable_fence_node()->set_node("node-01");
  }
  return action;
}

inline Records Began(v1::Scenario scenario) {
  Records records = With(Visiting(v1::NODE_STEP_BASELINE), {Entered("node-01", v1::NODE_STEP_ACT)});
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  spec->set_scenario(scenario);
  spec->set_allow_fencing(true);
  if (scenario == v1::SCENARIO_DAEMON_KILL) spec->set_daemon(v1::KillDaemon::DAEMON_CONTROLD);
  return records;
}

inline Records AskedFor(v1::Scenario scenario, const v1::FaultMeans& means) {
  v1::JournalRecord told = EndedWith(kMeans, v1::ActionResult::OUTCOME_DONE);
  *told.mutable_action_ended()->mutable_result()->mutable_fault_means() = means;
  return With(Began(scenario),
              {Issued(kMeans, "node-01", "node-01", MeansAction(), false, Noon() + absl::Seconds(7)), told});
}

inline Records Acted(v1::Scenario scenario, v1::ActionResult::Outcome outcome) {
  const bool fences = scenario == v1::SCENARIO_NODE_CRASH;
  return With(AskedFor(scenario, AllMeans()), {Issued(kAct, fences ? "node-03" : "node-01", "node-01",
                                                      NodeFaultAction(scenario), false, Noon() + absl::Seconds(8)),
                                               EndedWith(kAct, outcome)});
}

inline Records Left(v1::Scenario scenario, const Records& more = {}) {
  return With(With(Acted(scenario, v1::ActionResult::OUTCOME_DONE), {Entered("node-01", v1::NODE_STEP_LEAVE)}), more);
}

inline v1::ClusterNodeFact* Node01(ClusterView* view) {
  for (v1::ClusterNodeFact& node : *Dc(view)->mutable_nodes()) {
    if (node.name() == "node-01") return &node;
  }
  return nullptr;
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_NODE_LOSS_H_
