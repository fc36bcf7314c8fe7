// Tests the decisions of the step `ready_for_next`.
#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/returning_node.h"

namespace jettyfleet {
namespace {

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

std::vector<DecideCase> CasesAfterAnEviction() {
  return {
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
       absl::Seconds(41), "node ended\ntraffic node-01/bake\ntraffic new users\n"},
      {"but_asks_it", AskingForNextOnTheWayBack(), [](ClusterView* v) { DescribeNext(v, 503); }, absl::Seconds(40), ""},
      {"unless_the_release_from_before_has_none", AskingForNextOnTheWayBack(),
       [](ClusterView* v) { DescribeNext(v, 404); }, absl::Seconds(40),
       "node ended\ntraffic node-01/bake\ntraffic new users\n"},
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
  };
}

INSTANTIATE_TEST_SUITE_P(ReadyForNextAfterAnEviction, Decides, testing::ValuesIn(CasesAfterAnEviction()), CaseName);

}  // namespace
}  // namespace jettyfleet
