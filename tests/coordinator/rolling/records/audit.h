// Builds the journal records and the cluster's facts of a drill's baseline and audits.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_AUDIT_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_AUDIT_H_

#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {

// A look at what is left on `node`, told at `at` after noon and answered a second later.
inline Records Looked(const std::string& purpose, const std::string& node, absl::Duration at,
                      const v1::Leftovers& left = NothingLeft(), int attempt = 1) {
  const std::string id = "d-1/" + purpose + "-" + node + "/7." + std::to_string(attempt);
  v1::Action look;
  look.mutable_look_at_leftovers()->add_units("jetty9");
  v1::JournalRecord ended = EndedWith(id, v1::ActionResult::OUTCOME_DONE);
  *ended.mutable_at() = ToProto(Noon() + at + absl::Seconds(1));
  *ended.mutable_action_ended()->mutable_result()->mutable_leftovers() = left;
  return {Issued(id, node, node, look, false, Noon() + at), ended};
}

inline Records AllLooked(const std::string& purpose, absl::Duration at, const v1::Leftovers& of_first = NothingLeft()) {
  return With(With(Looked(purpose, "node-01", at, of_first), Looked(purpose, "node-02", at)),
              Looked(purpose, "node-03", at));
}

inline v1::JournalRecord RecordedAt(absl::Duration at, v1::JournalRecord record) {
  *record.mutable_at() = ToProto(Noon() + at);
  return record;
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_AUDIT_H_
