// Tests the decisions of the step `undrain`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/returning_node.h"

namespace jettyfleet {
namespace {

// And HAProxy does not call it up before its next check.
std::vector<v1::JournalRecord> ReturnedUntilChecked() {
  std::vector<v1::JournalRecord> records = Returned();
  records.back().mutable_action_ended()->mutable_result()->set_until_checked(true);
  return records;
}

std::vector<DecideCase> CasesAfterAnEviction() {
  const auto out = [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_MAINT, 0); };
  const absl::Duration now = absl::Seconds(32);
  return {
      {"the_cluster_at_rest", Returning(v1::NODE_STEP_LB_READY), out, now, "reach CLUSTER_IDLE\n"},
      {"then_its_server_is_made_ready", Returning(v1::NODE_STEP_LB_READY),
       [out](ClusterView* v) {
         out(v);
         Dc(v)->set_idle(v1::ANSWER_NO);
       },
       now, "undo d-1/node-01/ready-lb/7.1 on lb-01\n"},
      {"up_is_not_believed_before_a_check", Returned(), [](ClusterView* v) { Dc(v)->set_idle(v1::ANSWER_NO); },
       absl::Seconds(33), ""},
      {"a_check_since_then_is", Returned(), [](ClusterView* v) { Dc(v)->set_idle(v1::ANSWER_NO); },
       absl::Milliseconds(33500), "reach LB_READY\n"},
      {"up_is_one_where_haproxy_waits_for_it", ReturnedUntilChecked(),
       [](ClusterView* v) { Dc(v)->set_idle(v1::ANSWER_NO); }, now, "reach LB_READY\n"},
      {"which_may_be_minutes_away", ReturnedUntilChecked(),
       [](ClusterView* v) {
         Dc(v)->set_idle(v1::ANSWER_NO);
         Server(v, "node-01")->set_status("NOLB");
       },
       absl::Seconds(90), "act d-1/lock/renew/7.1 on node-02\n"},
      {"and_is_waited_for_anew_after_an_absence",
       [] {
         auto records = ReturnedUntilChecked();
         v1::Action* const lock = records[1].mutable_action_issued()->mutable_action();
         lock->mutable_acquire_lock()->mutable_duration()->set_seconds(3600);  // its renewals are tested elsewhere
         records.push_back(Resumed(absl::Seconds(200)));
         return records;
       }(),
       [](ClusterView* v) {
         Dc(v)->set_idle(v1::ANSWER_NO);
         Server(v, "node-01")->set_status("NOLB");
       },
       absl::Seconds(300), ""},
      {"one_that_has_failed_is_waited_for_no_longer_than_others", ReturnedUntilChecked(),
       [](ClusterView* v) {
         Dc(v)->set_idle(v1::ANSWER_NO);
         Server(v, "node-01")->set_status("DOWN");
         Server(v, "node-01")->set_check_status("L4CON");
       },
       absl::Seconds(90),
       "stop DEADLINE: node node-01: the instance had not recovered 1m after it was allowed to run again "
       "(--step-deadline); still "
       "waiting for its load balancers to report it up (lb-01 says DOWN, check L4CON)\n"},
      {"a_check_that_fails_is_not", Returned(),
       [](ClusterView* v) {
         Dc(v)->set_idle(v1::ANSWER_NO);
         Server(v, "node-01")->set_check_status("L4TOUT");
       },
       absl::Seconds(40), ""},
  };
}

INSTANTIATE_TEST_SUITE_P(UndrainAfterAnEviction, Decides, testing::ValuesIn(CasesAfterAnEviction()), CaseName);

}  // namespace
}  // namespace jettyfleet
