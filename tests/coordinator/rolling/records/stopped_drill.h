// Builds the journal records and the cluster's facts of a drill that is stopped.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_STOPPED_DRILL_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_STOPPED_DRILL_H_

#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {

// Node-01 is on its way back: its rule was removed 20 s after noon.
inline std::vector<v1::JournalRecord> EvictionRemoved(
    std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_LEAVE)) {
  records.push_back(Entered("node-01", v1::NODE_STEP_RESTORE));
  v1::Action removal;
  removal.mutable_remove_cib_lease()->set_lease_id("jettyfleet-d-1-node-01");
  records.push_back(Issued("d-1/node-01/restore/7.1", "node-02", "node-01", removal, true, Noon() + absl::Seconds(20)));
  records.push_back(EndedWith("d-1/node-01/restore/7.1", v1::ActionResult::OUTCOME_DONE));
  records.push_back(Entered("node-01", v1::NODE_STEP_CLUSTER_START));
  return records;
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_STOPPED_DRILL_H_
