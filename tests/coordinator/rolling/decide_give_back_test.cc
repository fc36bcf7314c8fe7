// Decisions from a node's restoration to its end.
#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

const char kRestore[] = "d-1/node-01/restore/7.1";
const char kReady[] = "d-1/node-01/ready-lb/7.1";

v1::Action Removal() {
  v1::Action action;
  action.mutable_remove_cib_lease()->set_lease_id("jettyfleet-d-1-node-01");
  return action;
}

// The visit of node-01 from its restoration (at 22 s) on, with the milestones before `step` reached, one each second
// from 25 s.
std::vector<v1::JournalRecord> Returning(v1::NodeStep step) {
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

std::vector<v1::JournalRecord> Returned() {
  std::vector<v1::JournalRecord> records = Returning(v1::NODE_STEP_LB_READY);
  records.push_back(Issued(kReady, "lb-01", "node-01", ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_READY),
                           true, Noon() + absl::Seconds(30)));
  v1::JournalRecord ended = EndedWith(kReady, v1::ActionResult::OUTCOME_DONE);
  *ended.mutable_at() = ToProto(Noon() + absl::Seconds(31));
  records.push_back(ended);
  return records;
}

// And HAProxy does not call it up before its next check.
std::vector<v1::JournalRecord> ReturnedUntilChecked() {
  std::vector<v1::JournalRecord> records = Returned();
  records.back().mutable_action_ended()->mutable_result()->set_until_checked(true);
  return records;
}

std::vector<v1::JournalRecord> InRotation() {
  std::vector<v1::JournalRecord> records = Returned();
  for (v1::JournalRecord record :
       {Reached("node-01", v1::NODE_STEP_CLUSTER_IDLE), Reached("node-01", v1::NODE_STEP_LB_READY),
        Entered("node-01", v1::NODE_STEP_CLUSTER_IDLE)}) {
    *record.mutable_at() = ToProto(Noon() + absl::Seconds(34));
    records.push_back(record);
  }
  return records;
}

// Since 36 s the next node's leave is asked for.
std::vector<v1::JournalRecord> AskingForNext() {
  std::vector<v1::JournalRecord> records = InRotation();
  records.push_back(Entered("node-01", v1::NODE_STEP_NEXT));
  *records.back().mutable_at() = ToProto(Noon() + absl::Seconds(36));
  return records;
}

std::vector<v1::JournalRecord> AskingForNextOnTheWayBack() {
  std::vector<v1::JournalRecord> records = AskingForNext();
  records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->set_rolls_back("ro-1");
  return records;
}

// Within five seconds, which is short; `status` 0: the agent there knows no such page.
void DescribeNext(ClusterView* view, int status) {
  v1::ReadyForNext* const next = view->description.mutable_resources(0)->mutable_ready_for_next();
  next->set_path("/ready");
  next->mutable_within()->set_seconds(5);
  if (status == 0) return;
  v1::HttpFact* const answer = view->nodes["node-01"].report.add_next();
  answer->set_resource("web");
  answer->set_status(status);
  answer->set_healthy(status == 200 ? v1::ANSWER_YES : v1::ANSWER_NO);
  answer->set_version("40 % filled");
}

std::vector<DecideCase> GivingBack() {
  const auto nothing = [](ClusterView*) {};
  const auto out = [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_MAINT, 0); };
  const auto away = [](ClusterView* v) { GoAway(v); };
  const absl::Duration now = absl::Seconds(32);
  return {
      {"a_rule_seen_gone_is_gone", Returning(v1::NODE_STEP_RESTORE), away, now, "enter node-01 CLUSTER_START\n"},
      {"a_rule_still_there_is_removed_again", Returning(v1::NODE_STEP_RESTORE), Leave, now,
       "undo d-1/node-01/restore/7.2 on node-02\n"},
      {"an_unread_cib_proves_nothing", Returning(v1::NODE_STEP_RESTORE),
       [](ClusterView* v) {
         Leave(v);
         v->nodes["node-02"].fresh.cib = Noon() + absl::Seconds(22);
       },
       now, ""},
      {"a_start_counts_only_once_the_unit_is_back", Returning(v1::NODE_STEP_CLUSTER_START), out, now,
       "reach UNIT_ACTIVE\n"},
      {"where_a_spare_might_have_it_both_are_noted_as_they_are_seen", Returning(v1::NODE_STEP_CLUSTER_START),
       [out](ClusterView* v) {
         out(v);
         AddSpare(v);
       },
       now, "reach CLUSTER_START\nreach UNIT_ACTIVE\nreach CLUSTER_IDLE\n"},
      {"facts_from_before_are_not_believed", Returning(v1::NODE_STEP_CLUSTER_START),
       [out](ClusterView* v) {
         out(v);
         v->nodes["node-01"].fresh.units = Noon() + absl::Seconds(21);
         v->nodes["node-02"].fresh.cluster = Noon() + absl::Seconds(21);
       },
       now, ""},
      {"a_unit_can_be_seen_before_the_clusters_word", Returning(v1::NODE_STEP_CLUSTER_START),
       [out](ClusterView* v) {
         out(v);
         Dc(v)->mutable_instances(0)->set_role("Starting");
       },
       now, "reach UNIT_ACTIVE\n"},
      {"the_port", Returning(v1::NODE_STEP_PORT_BOUND),
       [out](ClusterView* v) {
         out(v);
         Dc(v)->set_idle(v1::ANSWER_NO);
       },
       now, "reach PORT_BOUND\n"},
      {"a_port_seen_before_the_unit_was_active_is_another_ones", Returning(v1::NODE_STEP_PORT_BOUND),
       [out](ClusterView* v) {
         out(v);
         Dc(v)->set_idle(v1::ANSWER_NO);
         v->nodes["node-01"].fresh.units = Noon() + absl::Seconds(25);
       },
       now, ""},
      {"a_port_of_somebody_else_is_not_bound", Returning(v1::NODE_STEP_PORT_BOUND),
       [out](ClusterView* v) {
         out(v);
         Dc(v)->set_idle(v1::ANSWER_NO);
         v->nodes["node-01"].report.mutable_ports(0)->set_bound_by_unit(v1::ANSWER_NO);
       },
       now, ""},
      {"http", Returning(v1::NODE_STEP_HTTP_READY),
       [out](ClusterView* v) {
         out(v);
         Dc(v)->set_idle(v1::ANSWER_NO);
       },
       now, "reach HTTP_READY\n"},
      {"an_http_answer_from_before_does_not_count", Returning(v1::NODE_STEP_HTTP_READY),
       [out](ClusterView* v) {
         out(v);
         Dc(v)->set_idle(v1::ANSWER_NO);
         v->nodes["node-01"].fresh.http = Noon() + absl::Seconds(25);
       },
       now, ""},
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
       "stop DEADLINE: node node-01: the instance had not recovered 1m after it was allowed to run again; still "
       "waiting for its load balancers to report it up (lb-01 says DOWN, check L4CON)\n"},
      {"a_check_that_fails_is_not", Returned(),
       [](ClusterView* v) {
         Dc(v)->set_idle(v1::ANSWER_NO);
         Server(v, "node-01")->set_check_status("L4TOUT");
       },
       absl::Seconds(40), ""},
      {"audited_when_as_many_serve_as_before", InRotation(), nothing, absl::Seconds(36), "enter node-01 AUDIT\n"},
      {"done_without_an_audit_where_there_is_no_baseline",
       [] {
         auto records = InRotation();
         records.push_back(Entered("node-01", v1::NODE_STEP_AUDIT));
         return records;
       }(),
       nothing, absl::Seconds(50), "node ended\ntraffic node-01/bake\n"},
      {"but_for_the_page_that_lets_the_next_one_go",
       [] {
         auto records = InRotation();
         records.push_back(Entered("node-01", v1::NODE_STEP_AUDIT));
         return records;
       }(),
       [](ClusterView* v) { DescribeNext(v, 200); }, absl::Seconds(50), "enter node-01 NEXT\n"},
      {"it_says_no", AskingForNext(), [](ClusterView* v) { DescribeNext(v, 503); }, absl::Seconds(40), ""},
      {"it_says_yes", AskingForNext(), [](ClusterView* v) { DescribeNext(v, 200); }, absl::Seconds(40),
       "node ended\ntraffic node-01/bake\n"},
      {"a_yes_from_before_is_none", AskingForNext(),
       [](ClusterView* v) {
         DescribeNext(v, 200);
         v->nodes["node-01"].fresh.next = Noon() + absl::Seconds(35);
       },
       absl::Seconds(40), ""},
      {"it_has_said_no_for_too_long", AskingForNext(), [](ClusterView* v) { DescribeNext(v, 503); }, absl::Seconds(41),
       "stop DEADLINE: node node-01: /ready did not confirm within 5s that the next node may be taken out; it answered "
       "503: 40 % filled\n"},
      {"a_rollback_does_not_stop_for_it", AskingForNextOnTheWayBack(), [](ClusterView* v) { DescribeNext(v, 503); },
       absl::Seconds(41), "node ended\ntraffic node-01/bake\n"},
      {"but_asks_it", AskingForNextOnTheWayBack(), [](ClusterView* v) { DescribeNext(v, 503); }, absl::Seconds(40), ""},
      {"unless_the_release_from_before_has_none", AskingForNextOnTheWayBack(),
       [](ClusterView* v) { DescribeNext(v, 404); }, absl::Seconds(40), "node ended\ntraffic node-01/bake\n"},
      {"its_last_word_is_waited_for", AskingForNext(),
       [](ClusterView* v) {
         DescribeNext(v, 503);
         v->nodes["node-01"].fresh.next = Noon() + absl::Seconds(40);
       },
       absl::Seconds(41), ""},
      {"nobody_could_ask_it_for_a_while", AskingForNext(),
       [](ClusterView* v) {
         DescribeNext(v, 503);
         v->nodes["node-01"].connected_at = Noon() + absl::Seconds(38);
       },
       absl::Seconds(42), ""},
      {"a_connected_agent_that_never_reports_is_not_awaited_for_ever",
       [] {
         auto records = AskingForNext();
         records[0].mutable_operation_began()->mutable_spec()->mutable_gate_deadline()->set_seconds(10);
         return records;
       }(),
       [](ClusterView* v) {
         DescribeNext(v, 503);
         v->nodes["node-01"].fresh.next = Noon();
       },
       absl::Seconds(51),
       "stop DEADLINE: node node-01: /ready did not confirm within 5s that the next node may be taken out; the node's "
       "agent did not answer; see its log: journalctl -u jettyfleet-agent\n"},
      {"an_agent_that_does_not_know_it", AskingForNext(), [](ClusterView* v) { DescribeNext(v, 0); }, absl::Seconds(41),
       "stop DEADLINE: node node-01: /ready did not confirm within 5s that the next node may be taken out; the node's "
       "agent is too old for ready_for_next; update it\n"},
      {"not_while_one_does_not", InRotation(),
       [](ClusterView* v) { v->nodes["node-03"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO); },
       absl::Seconds(36), ""},
      {"not_late_since_nobody_was_looking",
       [] {
         auto records = Returning(v1::NODE_STEP_HTTP_READY);
         records.push_back(Resumed(absl::Seconds(81)));
         return records;
       }(),
       [out](Situation* v) {
         out(v);
         v->results.clear();
         v->nodes["node-01"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
       },
       absl::Seconds(82), "act d-1/lock/renew/7.1 on node-02\n"},
      {"a_node_that_does_not_come_back_in_time", Returning(v1::NODE_STEP_HTTP_READY),
       [out](Situation* v) {
         out(v);
         v->results.clear();
         v->nodes["node-01"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
         v->nodes["node-01"].report.mutable_http(0)->set_status(503);
       },
       absl::Seconds(82),
       "stop DEADLINE: node node-01: the instance had not recovered 1m after it was allowed to run again; still "
       "waiting for the expected HTTP response (it answered 503)\n"},
  };
}

class GiveBackDecides : public testing::TestWithParam<DecideCase> {};

TEST_P(GiveBackDecides, Next) { ExpectDecision(GetParam()); }

INSTANTIATE_TEST_SUITE_P(Each, GiveBackDecides, testing::ValuesIn(GivingBack()),
                         [](const testing::TestParamInfo<DecideCase>& info) { return std::string(info.param.name); });

}  // namespace
}  // namespace jettyfleet
