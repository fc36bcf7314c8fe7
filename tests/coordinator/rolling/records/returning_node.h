// Builds the journal records and the cluster's facts of an evict drill while its node returns.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_RETURNING_NODE_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_RETURNING_NODE_H_

#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {

inline const char kRestore[] = "d-1/node-01/restore/7.1";
inline const char kReady[] = "d-1/node-01/ready-lb/7.1";

inline v1::Action Removal() {
  v1::Action action;
  action.mutable_remove_cib_lease()->set_lease_id("jettyfleet-d-1-node-01");
  return action;
}

// The visit of node-01 from its restoration (at 22 s) on, with the milestones before `step` reached, one each second
// from 25 s.
inline std::vector<v1::JournalRecord> Returning(v1::NodeStep step) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_LEAVE);
  const auto at = [&records](v1::JournalRecord record, int seconds) {
    *record.mutable_at() = ToProto(Noon() + absl::Seconds(seconds));
    records.push_back(std::move(record));
  };
  at(Reached("node-01", v1::NODE_STEP_LEAVE), 21);
  at(Entered("node-01", v1::NODE_STEP_RESTORE), 22);
  at(Issued(kRestore, "node-02", "node-01", Removal(), true, Noon() + absl::Seconds(22)), 22);
  at(EndedWith(kRestore, v1::ActionResult::OUTCOME_DONE), 23);
  if (step == v1::NODE_STEP_RESTORE) return records;
  at(Entered("node-01", v1::NODE_STEP_CLUSTER_START), 24);
  int second = 25;
  for (const v1::NodeStep milestone :
       {v1::NODE_STEP_CLUSTER_START, v1::NODE_STEP_UNIT_ACTIVE, v1::NODE_STEP_PORT_BOUND, v1::NODE_STEP_HTTP_READY}) {
    if (milestone >= step) break;
    at(Reached("node-01", milestone), second++);
  }
  if (step > v1::NODE_STEP_CLUSTER_START) at(Entered("node-01", step), second);
  return records;
}

inline std::vector<v1::JournalRecord> Returned() {
  std::vector<v1::JournalRecord> records = Returning(v1::NODE_STEP_LB_READY);
  records.push_back(Issued(kReady, "lb-01", "node-01", ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_READY),
                           true, Noon() + absl::Seconds(30)));
  v1::JournalRecord ended = EndedWith(kReady, v1::ActionResult::OUTCOME_DONE);
  *ended.mutable_at() = ToProto(Noon() + absl::Seconds(31));
  records.push_back(ended);
  return records;
}

inline std::vector<v1::JournalRecord> InRotation() {
  std::vector<v1::JournalRecord> records = Returned();
  for (v1::JournalRecord record :
       {Reached("node-01", v1::NODE_STEP_CLUSTER_IDLE), Reached("node-01", v1::NODE_STEP_LB_READY),
        Entered("node-01", v1::NODE_STEP_CLUSTER_IDLE)}) {
    *record.mutable_at() = ToProto(Noon() + absl::Seconds(34));
    records.push_back(record);
  }
  return records;
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_RETURNING_NODE_H_
