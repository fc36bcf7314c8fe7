// Tests the decisions of the step `final_audit`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/audit.h"

namespace jettyfleet {
namespace {

// The only visit is over, and something was touched; the audit at the end began 30 s after noon.
Records AtTheEnd(Records between = {}) {
  Records records = Visiting(v1::NODE_STEP_LEAVE);
  records[3].mutable_nodes_planned()->clear_nodes();
  records[3].mutable_nodes_planned()->add_nodes("node-01");
  v1::JournalRecord ended;
  ended.mutable_node_ended()->mutable_report()->set_node("node-01");
  return With(With(records, {RecordedAt(absl::Seconds(24), BaselineTaken())}),
              With(between, {RecordedAt(absl::Seconds(25), ended)}));
}

v1::JournalRecord AuditBegan() {
  v1::JournalRecord record;
  record.mutable_audit_began();
  return RecordedAt(absl::Seconds(30), record);
}

std::vector<DecideCase> CasesWithAudits() {
  const auto nothing = [](ClusterView*) {};
  v1::JournalRecord passed_at_end;
  passed_at_end.mutable_audit_ended();
  const auto freeze_lease = [](ClusterView* v) {
    v1::LeaseFact* const lease = v->nodes["node-01"].report.add_leases();
    lease->set_id("jettyfleet-d-1-node-01-fault");
    lease->set_operation_id("d-1");
    lease->set_kind("unit-freeze");
  };
  return {
      {"the_end_is_audited_too", AtTheEnd(), nothing, absl::Seconds(30), "audit begins\n"},
      {"by_every_node", With(AtTheEnd(), {AuditBegan()}), nothing, absl::Seconds(31),
       "act d-1/end/after-node-01/7.1 on node-01\n"
       "act d-1/end/after-node-02/7.1 on node-02\n"
       "act d-1/end/after-node-03/7.1 on node-03\n"},
      {"before_the_lock_is_given_back",
       With(With(AtTheEnd(), {AuditBegan()}), AllLooked("end/after", absl::Seconds(31))), nothing, absl::Seconds(32),
       "audit of all ended\n"},
      {"then_it_is_given_back",
       With(With(AtTheEnd(), {AuditBegan()}), With(AllLooked("end/after", absl::Seconds(31)), {passed_at_end})),
       nothing, absl::Seconds(40), "undo d-1/lock/release/7.1 on node-02\n"},
      {"what_is_left_at_the_end_fails_it",
       With(With(AtTheEnd(), {AuditBegan()}), AllLooked("end/after", absl::Seconds(34))), freeze_lease,
       absl::Seconds(35),
       "audit of all ended\n"
       "stop AUDIT: audit leases: node-01: the node still holds lease jettyfleet-d-1-node-01-fault (unit-freeze); run "
       "'jettyfleet restore c'\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(FinalAuditWithAudits, Decides, testing::ValuesIn(CasesWithAudits()), CaseName);

}  // namespace
}  // namespace jettyfleet
