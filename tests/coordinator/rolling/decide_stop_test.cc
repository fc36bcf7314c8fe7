// What stops an operation, and what a stopped one does first.
#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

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

// Node-01 is on its way back: its rule was removed 20 s after noon.
std::vector<v1::JournalRecord> GivenBack(std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_LEAVE)) {
  records.push_back(Entered("node-01", v1::NODE_STEP_RESTORE));
  v1::Action removal;
  removal.mutable_remove_cib_lease()->set_lease_id("jettyfleet-d-1-node-01");
  records.push_back(Issued("d-1/node-01/restore/7.1", "node-02", "node-01", removal, true, Noon() + absl::Seconds(20)));
  records.push_back(EndedWith("d-1/node-01/restore/7.1", v1::ActionResult::OUTCOME_DONE));
  records.push_back(Entered("node-01", v1::NODE_STEP_CLUSTER_START));
  return records;
}

std::vector<DecideCase> Stopping() {
  const auto leaving = Visiting(v1::NODE_STEP_LEAVE);
  const auto stopped = [leaving](v1::StopRequested::Cause cause) {
    auto records = leaving;
    records.push_back(Stopped(cause));
    return records;
  };
  const auto restoring = GivenBack(stopped(v1::StopRequested::CAUSE_OPERATOR));
  const auto add_failure = [](ClusterView* v) {
    Leave(v);
    v1::FailureFact* failure = Dc(v)->add_failures();
    failure->set_resource("web");
    failure->set_operation("start");
    failure->set_node("node-03");
  };
  return {
      {"the_operator", leaving,
       [](Situation* v) {
         Leave(v);
         v->aborted_by = "alice: enough";
       },
       kNow, "stop OPERATOR: aborted by alice: enough\n"},
      {"the_budget", leaving,
       [](Situation* v) {
         Leave(v);
         v->traffic.windows[""].set_failures(1);
       },
       kNow, "stop BUDGET: 1 request failed; the limit is 0\n"},
      {"who_disabled_the_clone", leaving,
       [](Situation* v) {
         Leave(v);
         Dc(v)->mutable_instances(0)->set_disabled(true);
         v->traffic.windows[""].set_failures(1);
       },
       kNow,
       "stop CLUSTER: web-clone was disabled (target-role=Stopped), so it runs nowhere; 'jettyfleet check c --only "
       "resource.healthy' shows how to enable it\n"},
      {"the_rule_that_holds_the_node_is_gone", leaving,
       [](Situation* v) {
         Leave(v);
         v->nodes["node-02"].report.mutable_cib()->mutable_ours()->RemoveLast();
         v->traffic.windows[""].set_failures(1);
       },
       kNow,
       "stop CLUSTER: jettyfleet-d-1-node-01, which keeps node-01 out of service, is gone from the CIB: it was "
       "removed, or a pcs command wrote back an older copy of the configuration\n"},
      {"not_by_what_was_read_before_it_was_there", leaving,
       [](ClusterView* v) {
         Leave(v);
         v->nodes["node-02"].report.mutable_cib()->mutable_ours()->RemoveLast();
         v->nodes["node-02"].fresh.cib = Noon();
       },
       kNow, "reach LEAVE\n"},
      {"one_that_was_removed_is_back", GivenBack(), Hold, absl::Seconds(40),
       "stop CLUSTER: jettyfleet-d-1-node-01, which kept node-01 out of service, was removed but has reappeared in the "
       "CIB: a pcs command wrote back an older copy of the configuration\n"},
      {"not_by_what_was_read_before_that", GivenBack(),
       [](ClusterView* v) {
         Hold(v);
         v->nodes["node-02"].fresh.cib = Noon() + absl::Seconds(15);
       },
       absl::Seconds(40), "reach CLUSTER_START\nreach UNIT_ACTIVE\n"},
      {"quorum_lost", leaving,
       [](ClusterView* v) {
         Leave(v);
         v->nodes["node-03"].report.mutable_cluster()->mutable_quorum()->set_quorate(v1::ANSWER_NO);
       },
       kNow, "stop CLUSTER: node node-03 has lost quorum\n"},
      {"a_node_went", leaving,
       [](ClusterView* v) {
         Leave(v);
         Dc(v)->mutable_nodes(2)->set_online(false);
       },
       kNow, "stop CLUSTER: node node-03 went offline\n"},
      {"who_joins_is_offline_at_first",
       [] {
         auto records = Visiting(v1::NODE_STEP_BASELINE);
         records.push_back(BaselineTaken());
         const auto all = Visiting(v1::NODE_STEP_LEAVE);
         records.insert(records.end(), all.begin() + records.size() - 1, all.end());
         return records;
       }(),
       [](ClusterView* v) {
         Leave(v);
         Dc(v)->add_nodes()->set_name("node-04");
         v->nodes["node-04"].connected = true;
         v->nodes["node-04"].report.mutable_cluster()->set_connected(v1::ANSWER_NO);
       },
       kNow, "reach LEAVE\n"},
      {"the_visited_node_went", leaving,
       [](ClusterView* v) {
         Leave(v);
         Dc(v)->mutable_nodes(0)->set_online(false);
       },
       kNow, "stop CLUSTER: node node-01 went offline\n"},
      {"our_own_standby_is_none", leaving,
       [](ClusterView* v) {
         Leave(v);
         Dc(v)->mutable_nodes(0)->set_standby(true);
       },
       kNow, "reach LEAVE\n"},
      {"somebody_elses_standby", leaving,
       [](ClusterView* v) {
         Leave(v);
         Dc(v)->mutable_nodes(2)->set_standby(true);
       },
       kNow, "stop CLUSTER: node node-03 was put into standby\n"},
      {"standby_of_a_node_that_is_left_out", leaving,
       [](ClusterView* v) {
         Leave(v);
         for (const char* node : {"node-01", "node-02"}) v->description.add_nodes(node);
         Dc(v)->mutable_nodes(2)->set_standby(true);
       },
       kNow, "reach LEAVE\n"},
      {"a_failed_action_of_the_cluster", leaving, add_failure, kNow,
       "stop CLUSTER: action start of web failed on node-03\n"},
      {"the_others_stopped_serving", leaving,
       [](ClusterView* v) {
         Leave(v);
         for (const char* node : {"node-02", "node-03"}) {
           v->nodes[node].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
         }
       },
       kNow, "stop CLUSTER: only 0 other instances are serving, but min_serving is 1\n"},
      {"a_new_dc_does_not_know_yet_what_runs_where", leaving,
       [](ClusterView* v) {
         Leave(v);
         for (v1::InstanceFact& instance : *Dc(v)->mutable_instances()) instance.set_role("Stopped");
       },
       kNow, "reach LEAVE\n"},
      {"the_others_instances_are_gone", leaving,
       [](ClusterView* v) {
         Leave(v);
         for (v1::InstanceFact& instance : *Dc(v)->mutable_instances()) instance.set_role("Stopped");
         for (const char* node : {"node-02", "node-03"}) {
           v->nodes[node].report.mutable_units(0)->set_active_state("inactive");
         }
       },
       kNow, "stop CLUSTER: only 0 other instances are serving, but min_serving is 1\n"},
      {"not_knowing_is_no_reason_yet", leaving,
       [](ClusterView* v) {
         Leave(v);
         for (auto& [name, host] : v->nodes) host.connected = false;
       },
       kNow, ""},
      {"but_the_steps_deadline_is", leaving,
       [](ClusterView* v) {
         Leave(v);
         for (auto& [name, host] : v->nodes) host.connected = false;
       },
       absl::Seconds(73),
       "stop DEADLINE: node node-01: its instance was not reported as stopped within 1m: the state of its unit is "
       "unknown\n"},
      {"a_refused_act",
       [] {
         auto records = Visiting(v1::NODE_STEP_ACT);
         records.push_back(Issued(kAct, "node-02", "node-01", EvictAction("node-01", absl::Seconds(80)), false,
                                  Noon() + absl::Seconds(14)));
         v1::JournalRecord ended = EndedWith(kAct, v1::ActionResult::OUTCOME_REFUSED);
         ended.mutable_action_ended()->mutable_result()->set_message("no quorum");
         records.push_back(ended);
         return records;
       }(),
       [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_MAINT, 0); }, kNow,
       "stop ACTION_FAILED: action d-1/node-01/act/7.1 on node-02: refused: no quorum\n"},
      {"then_it_restores", stopped(v1::StopRequested::CAUSE_OPERATOR), Leave, kNow, "enter node-01 RESTORE\n"},
      {"the_rule_first",
       [stopped] {
         auto records = stopped(v1::StopRequested::CAUSE_OPERATOR);
         records.push_back(Entered("node-01", v1::NODE_STEP_RESTORE));
         return records;
       }(),
       [](ClusterView* v) {
         Leave(v);
         v->nodes["node-02"].fresh.cib = Noon();
       },
       absl::Seconds(21), "undo d-1/node-01/restore/7.1 on node-02\n"},
      {"without_quorum_the_servers_do_not_wait_for_ever",
       [stopped] {
         auto records = stopped(v1::StopRequested::CAUSE_CLUSTER);
         records.push_back(Entered("node-01", v1::NODE_STEP_RESTORE));
         return records;
       }(),
       [](ClusterView* v) {
         Leave(v);
         InEveryView(v, [](v1::ClusterFact* fact) { fact->set_dc_with_quorum(v1::ANSWER_NO); });
       },
       absl::Seconds(80), "undo d-1/node-01/ready-lb/7.1 on lb-01\n"},
      {"the_lock_is_kept_while_it_restores", restoring,
       [](ClusterView* v) {
         Leave(v);
         for (auto& [name, host] : v->nodes) host.report.mutable_cib()->clear_ours();
         PutLock(v);
       },
       absl::Seconds(62), "act d-1/lock/renew/7.1 on node-02\n"},
      {"not_one_that_is_lost",
       [restoring] {
         auto records = restoring;
         v1::Action renewal;
         renewal.mutable_renew_lock()->set_holder("uuid-1");
         records.push_back(Issued("d-1/lock/renew/7.1", "node-02", "", renewal, false, Noon() + absl::Seconds(61)));
         v1::JournalRecord refused = EndedWith("d-1/lock/renew/7.1", v1::ActionResult::OUTCOME_REFUSED);
         *refused.mutable_at() = ToProto(Noon() + absl::Seconds(62));
         records.push_back(refused);
         return records;
       }(),
       [](ClusterView* v) {
         Leave(v);
         v->nodes["node-02"].report.mutable_cib()->clear_ours();
       },
       absl::Seconds(65), ""},
      {"a_node_is_waited_for_from_the_return_on",
       [restoring] {
         auto records = restoring;
         records[0].mutable_operation_began()->mutable_spec()->mutable_step_deadline()->set_seconds(10);
         records.push_back(Resumed(absl::Seconds(40)));
         return records;
       }(),
       GoAway, absl::Seconds(45), ""},
      {"a_rule_that_came_back_is_removed_before_the_lock_is_released",
       [stopped] {
         auto records = stopped(v1::StopRequested::CAUSE_CLUSTER);
         v1::JournalRecord ended;
         ended.mutable_node_ended()->mutable_report()->set_node("node-01");
         records.push_back(ended);
         return records;
       }(),
       [](ClusterView* v) {
         v1::CibEntryFact* rule = v->nodes["node-02"].report.mutable_cib()->add_ours();
         rule->set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
         rule->set_id("jettyfleet-d-1-node-01");
       },
       absl::Seconds(21), "undo d-1/node-01/restore/7.1 on node-02\n"},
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
      {"an_untouched_node_just_ends",
       [] {
         auto records = Visiting(v1::NODE_STEP_BASELINE);
         records.push_back(Stopped(v1::StopRequested::CAUSE_GATE));
         return records;
       }(),
       [](ClusterView*) {}, kNow, "node ended\ntraffic node-01/bake\n"},
  };
}

class StopDecides : public testing::TestWithParam<DecideCase> {};

TEST_P(StopDecides, Next) { ExpectDecision(GetParam()); }

INSTANTIATE_TEST_SUITE_P(Each, StopDecides, testing::ValuesIn(Stopping()),
                         [](const testing::TestParamInfo<DecideCase>& info) { return std::string(info.param.name); });

}  // namespace
}  // namespace jettyfleet
