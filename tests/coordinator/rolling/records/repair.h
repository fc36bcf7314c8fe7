// Builds the journal records and the cluster's facts of a restart that repairs node-01.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_REPAIR_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_REPAIR_H_

#include <string>

#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {

inline constexpr absl::Duration kAfterRepair = absl::Seconds(30);

inline Records RepairAtBaseline(v1::NodeHealth health) {
  Records records = Visiting(v1::NODE_STEP_BASELINE);
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  spec->set_scenario(v1::SCENARIO_ROLLOUT);
  spec->mutable_rollout()->set_restart_only(true);
  records[4].mutable_step_entered()->set_health(health);
  return records;
}

// The repaired node is in rotation again, and has entered `state`.
inline Records RepairedUntil(v1::NodeStep state) {
  Records records = With(RepairAtBaseline(v1::NODE_HEALTH_SICK), {BaselineTaken()});
  for (const v1::NodeStep milestone : {v1::NODE_STEP_CLUSTER_START, v1::NODE_STEP_UNIT_ACTIVE, v1::NODE_STEP_PORT_BOUND,
                                       v1::NODE_STEP_HTTP_READY, v1::NODE_STEP_LB_READY, v1::NODE_STEP_CLUSTER_IDLE}) {
    records.push_back(Reached("node-01", milestone));
  }
  return With(records, {Entered("node-01", state)});
}

inline void FailHealthCheck(ClusterView* view, const std::string& node) {
  view->nodes[node].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_REPAIR_H_
