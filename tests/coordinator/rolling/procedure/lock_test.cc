// Tests how an operation takes, keeps and releases the cluster's lock.
#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

// The DC's agent was busy.
std::vector<v1::JournalRecord> RenewalRefused() {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_BASELINE);
  v1::Action renewal;
  renewal.mutable_renew_lock()->mutable_duration()->set_seconds(120);
  records.push_back(Issued("d-1/lock/renew/7.1", "node-02", "", renewal, false, Noon() + absl::Seconds(61)));
  v1::JournalRecord refused = EndedWith("d-1/lock/renew/7.1", v1::ActionResult::OUTCOME_REFUSED);
  refused.mutable_action_ended()->mutable_result()->set_message("too late");
  *refused.mutable_at() = ToProto(Noon() + absl::Seconds(67));
  records.push_back(refused);
  return records;
}

// The lock was refused, since the CIB held that one.
v1::JournalRecord RefusedFor(const std::string& holder, const std::string& operation) {
  v1::JournalRecord record = EndedWith(kLock, v1::ActionResult::OUTCOME_REFUSED);
  record.mutable_action_ended()->mutable_result()->mutable_lock()->set_holder(holder);
  record.mutable_action_ended()->mutable_result()->mutable_lock()->set_operation_id(operation);
  return record;
}

void LockOf(ClusterView* view, const std::string& operation) {
  view->nodes["node-02"].report.mutable_cib()->mutable_ours(0)->set_operation_id(operation);
}

// An agent has said that the lock stands so long after noon.
std::vector<v1::JournalRecord> LockedUntil(absl::Duration end) {
  v1::JournalRecord locked = EndedWith(kLock, v1::ActionResult::OUTCOME_DONE);
  *locked.mutable_action_ended()->mutable_result()->mutable_lease_ends_at() = ToProto(Noon() + end);
  return {Began(), LockIssued(), locked, Planned({"node-01", "node-02"})};
}

// A failed visit is over, and the lock's release was told 21 s after noon.
std::vector<v1::JournalRecord> Releasing() {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_BASELINE);
  records.push_back(Stopped(v1::StopRequested::CAUSE_CLUSTER));
  v1::JournalRecord ended;
  ended.mutable_node_ended()->mutable_report()->set_node("node-01");
  records.push_back(ended);
  v1::Action release;
  release.mutable_release_lock()->set_holder("uuid-1");
  records.push_back(Issued("d-1/lock/release/7.1", "node-02", "", release, true, Noon() + absl::Seconds(21)));
  return records;
}

std::vector<DecideCase> CasesInADrill() {
  const auto nothing = [](ClusterView*) {};
  return {
      {"takes_the_lock", {Began()}, nothing, kNow, "act d-1/lock/acquire/7.1 on node-02\n"},
      {"asks_no_agent_without_quorum",
       {Began()},
       [](ClusterView* v) { Dc(v)->set_dc_with_quorum(v1::ANSWER_NO); },
       kNow,
       ""},
      {"refuses_when_no_dc_appears",
       {Began()},
       [](ClusterView* v) { Dc(v)->set_dc_with_quorum(v1::ANSWER_NO); },
       absl::Seconds(30),
       "stop GATE: there was no DC with quorum for 30s; 'jettyfleet status' shows which agents are connected\n"},
      {"waits_for_the_locks_answer", {Began(), LockIssued()}, nothing, kNow, ""},
      {"a_lock_that_is_left_of_an_ended_operation_is_waited_out",
       {Began(), LockIssued(), RefusedFor("uuid-1", "d-0")},
       [](ClusterView* v) { LockOf(v, "d-0"); },
       kNow,
       ""},
      {"and_taken_when_it_is_gone",
       {Began(), LockIssued(), RefusedFor("uuid-1", "d-0")},
       [](ClusterView* v) { v->nodes["node-02"].report.mutable_cib()->clear_ours(); },
       kNow,
       "act d-1/lock/acquire/7.2 on node-02\n"},
      {"but_not_for_ever",
       {Began(), LockIssued(), RefusedFor("uuid-1", "d-0")},
       [](ClusterView* v) { LockOf(v, "d-0"); },
       absl::Seconds(31),
       "stop GATE: the cluster's lock could not be taken on node-02: operation d-0 of coordinator uuid-1 holds the "
       "cluster's lock until "
       "1970-01-01 00:00:00Z; wait until it ends, or abort it\n"},
      {"another_coordinators_is_not",
       {Began(), LockIssued(), RefusedFor("uuid-2", "d-0")},
       nothing,
       kNow,
       "stop GATE: the cluster's lock could not be taken on node-02: operation d-0 of coordinator uuid-2 holds the "
       "cluster's lock until "
       "1970-01-01 00:00:00Z; wait until it ends, or abort it\n"},
      {"an_unanswered_lock_that_stands_is_confirmed",
       {Began(), LockIssued(), Unanswered(kLock)},
       nothing,
       kNow,
       "act d-1/lock/renew/7.1 on node-02\n"},
      {"an_unanswered_lock_that_is_not_there_is_taken_again",
       {Began(), LockIssued(), Unanswered(kLock)},
       [](ClusterView* v) { v->nodes["node-02"].report.mutable_cib()->clear_ours(); },
       kNow,
       "act d-1/lock/acquire/7.2 on node-02\n"},
      {"renews_the_lock_at_half_its_time", Visiting(v1::NODE_STEP_BASELINE), nothing, absl::Seconds(60),
       "act d-1/lock/renew/7.1 on node-02\n"},
      {"a_refused_renewal_is_tried_again_while_the_lock_stands", RenewalRefused(), nothing, absl::Seconds(70),
       "act d-1/lock/renew/7.2 on node-02\n"},
      {"it_is_lost_when_the_cib_does_not_hold_it", RenewalRefused(),
       [](ClusterView* v) { v->nodes["node-02"].report.mutable_cib()->clear_ours(); }, absl::Seconds(70),
       "stop CLUSTER: the operation's lock is gone: it was removed from the CIB, or a pcs command wrote back an older "
       "copy of the configuration\n"},
      {"nor_while_no_renewal_is_due", Visiting(v1::NODE_STEP_BASELINE),
       [](ClusterView* v) { v->nodes["node-02"].report.mutable_cib()->clear_ours(); }, kNow,
       "stop CLUSTER: the operation's lock is gone: it was removed from the CIB, or a pcs command wrote back an older "
       "copy of the configuration\n"},
      {"one_that_was_set_back_is_renewed_at_once", LockedUntil(absl::Seconds(121)), nothing, kNow,
       "act d-1/lock/renew/7.1 on node-02\n"},
      {"one_that_was_not_is_not", LockedUntil(absl::Seconds(120)), nothing, kNow, "enter node-01 GATE\n"},
      {"or_another_ones", RenewalRefused(),
       [](ClusterView* v) { v->nodes["node-02"].report.mutable_cib()->mutable_ours(0)->set_operation_id("d-2"); },
       absl::Seconds(70),
       "stop CLUSTER: the operation's lock is gone: the lock of finished operation d-2 has reappeared in the CIB: a "
       "pcs command wrote back an older copy of the configuration\n"},
      {"what_was_read_of_the_cib_before_counts_not", RenewalRefused(),
       [](ClusterView* v) {
         v->nodes["node-02"].report.mutable_cib()->clear_ours();
         v->nodes["node-02"].fresh.cib = Noon();
       },
       absl::Seconds(70), "act d-1/lock/renew/7.2 on node-02\n"},
      {"stops_when_the_lock_is_nearly_over", Visiting(v1::NODE_STEP_BASELINE), nothing, absl::Seconds(100),
       "stop CLUSTER: the cluster's lock could not be renewed in time\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(LockInADrill, Decides, testing::ValuesIn(CasesInADrill()), CaseName);

std::vector<DecideCase> CasesInAStoppedDrill() {
  const auto leaving = Visiting(v1::NODE_STEP_LEAVE);
  const auto stopped = [leaving](v1::StopRequested::Cause cause) {
    auto records = leaving;
    records.push_back(Stopped(cause));
    return records;
  };
  return {
      {"then_the_lock_is_released",
       [stopped] {
         auto records = stopped(v1::StopRequested::CAUSE_CLUSTER);
         v1::JournalRecord ended;
         ended.mutable_node_ended()->mutable_report()->set_node("node-01");
         records.push_back(ended);
         return records;
       }(),
       [](ClusterView*) {}, absl::Seconds(21), "undo d-1/lock/release/7.1 on node-02\n"},
      {"whose_answer_is_waited_for", Releasing(), [](ClusterView*) {}, absl::Seconds(25), ""},
      {"unless_it_was_lost_with_its_stream", Releasing(),
       [](ClusterView* v) { v->nodes["node-02"].connected_at = Noon() + absl::Seconds(22); }, absl::Seconds(25),
       "undo d-1/lock/release/7.2 on node-02\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(LockInAStoppedDrill, Decides, testing::ValuesIn(CasesInAStoppedDrill()), CaseName);

}  // namespace
}  // namespace jettyfleet
