// Tests what stops an operation.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/catch_up.h"
#include "tests/coordinator/rolling/records/fault.h"
#include "tests/coordinator/rolling/records/stopped_drill.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInACatchUp() {
  return {
      {"another_node_that_leaves_stops_it", Down(),
       [](ClusterView* v) {
         HeldBack(v);
         InEveryView(v, [](v1::ClusterFact* fact) { fact->mutable_nodes(0)->set_online(false); });
       },
       kCatchingUp, "stop CLUSTER: node node-01 went offline\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(StopConditionsInACatchUp, Decides, testing::ValuesIn(CasesInACatchUp()), CaseName);

std::vector<DecideCase> CasesWithAFault() {
  constexpr auto kKill = v1::SCENARIO_UNIT_KILL;
  constexpr auto kFreeze = v1::SCENARIO_UNIT_FREEZE;
  return {
      {"our_own_failure_does_not_stop_it", Hit(kKill, v1::NODE_STEP_RESTORE),
       [](ClusterView* v) {
         BeDead(v);
         FailMonitor(v, "node-01");
       },
       kNow, "enter node-01 CLUSTER_START\n"},
      {"another_nodes_failure_does", Hit(kKill, v1::NODE_STEP_RESTORE),
       [](ClusterView* v) { FailMonitor(v, "node-03"); }, kNow,
       "stop CLUSTER: action monitor of web failed on node-03\n"},
      {"of_a_frozen_node_no_failure_is_ours", Hit(kFreeze, v1::NODE_STEP_LEAVE),
       [](ClusterView* v) { FailMonitor(v, "node-01"); }, kNow,
       "stop CLUSTER: action monitor of web failed on node-01\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(StopConditionsWithAFault, Decides, testing::ValuesIn(CasesWithAFault()), CaseName);

std::vector<DecideCase> CasesInAStoppedDrill() {
  const auto leaving = Visiting(v1::NODE_STEP_LEAVE);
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
       kNow, "stop BUDGET: 1 test request failed; the limit is 0; see --budget-failed\n"},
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
      {"one_that_was_removed_is_back", EvictionRemoved(), Hold, absl::Seconds(40),
       "stop CLUSTER: jettyfleet-d-1-node-01, which kept node-01 out of service, was removed but has reappeared in the "
       "CIB: a pcs command wrote back an older copy of the configuration\n"},
      {"not_by_what_was_read_before_that", EvictionRemoved(),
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
       kNow,
       "stop CLUSTER: only 0 other instances are serving, but min_serving is 1; the health check fails on node-02, "
       "node-03\n"},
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
  };
}

INSTANTIATE_TEST_SUITE_P(StopConditionsInAStoppedDrill, Decides, testing::ValuesIn(CasesInAStoppedDrill()), CaseName);

}  // namespace
}  // namespace jettyfleet
