// Tests the decisions of the step `inject_fault`.
#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/fault.h"
#include "tests/coordinator/rolling/records/node_loss.h"

namespace jettyfleet {
namespace {

// Asked what the node has for a fault, it has answered `means`.
std::vector<v1::JournalRecord> MeansReported(const v1::FaultMeans& means) {
  constexpr char kLook[] = "d-1/node-01/means/7.1";
  v1::Action look;
  look.mutable_look_at_fault_means()->set_unit("jetty9");
  v1::JournalRecord answer = EndedWith(kLook, v1::ActionResult::OUTCOME_DONE);
  *answer.mutable_action_ended()->mutable_result()->mutable_fault_means() = means;
  return {Issued(kLook, "node-01", "node-01", look, false, Noon() + absl::Seconds(7)), answer};
}

v1::FaultMeans NothingToBreak() {
  v1::FaultMeans means;
  means.mutable_store()->set_available(v1::ANSWER_NO);
  means.mutable_store()->set_why("sessions are in memory");
  means.mutable_disk()->set_available(v1::ANSWER_NO);
  means.mutable_disk()->set_why("Jetty writes to /, which holds more than Jetty's files");
  return means;
}

v1::FaultMeans AllToBreak() {
  v1::FaultMeans means;
  means.mutable_store()->set_available(v1::ANSWER_YES);
  means.add_stores()->set_address("192.0.2.7");
  means.mutable_disk()->set_available(v1::ANSWER_YES);
  means.set_disk_mount_point("/srv/jetty");
  means.mutable_packet_filter()->set_available(v1::ANSWER_YES);
  return means;
}

std::vector<DecideCase> CasesWithAFault() {
  constexpr auto kKill = v1::SCENARIO_UNIT_KILL;
  constexpr auto kFreeze = v1::SCENARIO_UNIT_FREEZE;
  constexpr auto kStore = v1::SCENARIO_STORE_OUTAGE;
  constexpr auto kDisk = v1::SCENARIO_DISK_FULL;
  const auto nothing = [](ClusterView*) {};
  return {
      {"the_node_itself_is_told", Hit(kKill, v1::NODE_STEP_ACT), nothing, kNow, "act d-1/node-01/act/7.1 on node-01\n"},
      {"the_gate_is_asked_once_more", Hit(kFreeze, v1::NODE_STEP_ACT),
       [](ClusterView* v) { Dc(v)->mutable_nodes(2)->set_standby(true); }, kNow,
       "stop CLUSTER: node node-03 was put into standby\n"},
      {"a_fault_of_another_is_still_in_force", Hit(kFreeze, v1::NODE_STEP_ACT),
       [](ClusterView* v) {
         HoldFault(v);
         v->nodes["node-01"].report.mutable_leases(0)->set_operation_id("d-9");
         *v->nodes["node-01"].report.mutable_leases(0)->mutable_ends_at() = ToProto(Noon() + absl::Hours(1));
         v->nodes["node-01"].report.mutable_leases(0)->set_id("jettyfleet-x");
       },
       kNow,
       "stop GATE: gate closed for node-01: node node-01 still holds lease jettyfleet-x (unit-freeze of ); run "
       "'jettyfleet restore c'\n"},
      {"in_force_once_answered",
       With(Hit(kKill, v1::NODE_STEP_ACT),
            {Issued(kAct, "node-01", "node-01", FaultAction(kKill), false, Noon() + absl::Seconds(7)),
             EndedWith(kAct, v1::ActionResult::OUTCOME_DONE)}),
       nothing, kNow, "enter node-01 LEAVE\n"},
      {"a_refused_fault_stops_it",
       With(Hit(kKill, v1::NODE_STEP_ACT),
            {Issued(kAct, "node-01", "node-01", FaultAction(kKill), false, Noon() + absl::Seconds(7)),
             EndedWith(kAct, v1::ActionResult::OUTCOME_REFUSED)}),
       nothing, kNow, "stop ACTION_FAILED: action d-1/node-01/act/7.1 on node-01: refused\n"},
      {"a_store_is_looked_for_before_it_is_cut_off", Hit(kStore, v1::NODE_STEP_ACT), nothing, kNow,
       "act d-1/node-01/means/7.1 on node-01\n"},
      {"without_a_store_there_is_no_outage", With(Hit(kStore, v1::NODE_STEP_ACT), MeansReported(NothingToBreak())),
       nothing, kNow,
       "stop GATE: this scenario is not possible on node node-01: a session store: sessions are in memory\n"},
      {"what_was_found_is_cut_off", With(Hit(kStore, v1::NODE_STEP_ACT), MeansReported(AllToBreak())), nothing, kNow,
       "act d-1/node-01/act/7.1 on node-01\n"},
      {"a_disk_that_others_need_is_not_filled", With(Hit(kDisk, v1::NODE_STEP_ACT), MeansReported(NothingToBreak())),
       nothing, kNow,
       "stop GATE: this scenario is not possible on node node-01: a disk to fill: Jetty writes to /, which holds more "
       "than Jetty's files\n"},
      {"jettys_own_disk_is", With(Hit(kDisk, v1::NODE_STEP_ACT), MeansReported(AllToBreak())), nothing, kNow,
       "act d-1/node-01/act/7.1 on node-01\n"},
      {"a_lease_alone_shows_no_fault_that_may_go_unfelt",
       [] {
         std::vector<v1::JournalRecord> records = With(Hit(kStore, v1::NODE_STEP_ACT), MeansReported(AllToBreak()));
         records.push_back(Issued(kAct, "node-01", "node-01", FaultAction(kStore), false, Noon() + absl::Seconds(7)));
         records.push_back(EndedWith(kAct, v1::ActionResult::OUTCOME_TIMED_OUT));
         records.back().mutable_action_ended()->set_unanswered(true);
         return records;
       }(),
       HoldFault, kNow, "act d-1/node-01/act/7.2 on node-01\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(InjectFaultWithAFault, Decides, testing::ValuesIn(CasesWithAFault()), CaseName);

std::vector<v1::JournalRecord> RefusedInTransition(v1::Scenario scenario) {
  std::vector<v1::JournalRecord> records = Acted(scenario, v1::ActionResult::OUTCOME_REFUSED);
  records.back().mutable_action_ended()->mutable_result()->set_in_transition(true);
  return records;
}

std::vector<DecideCase> CasesWithANodeLoss() {
  constexpr auto kCrash = v1::SCENARIO_NODE_CRASH;
  constexpr auto kCut = v1::SCENARIO_PEER_PARTITION;
  const auto nothing = [](ClusterView*) {};
  v1::FaultMeans no_boot = AllMeans();
  no_boot.mutable_starts_at_boot()->set_available(v1::ANSWER_NO);
  no_boot.mutable_starts_at_boot()->set_why("pacemaker is disabled");
  v1::FaultMeans unknown = AllMeans();
  unknown.mutable_fencing()->clear_available();
  unknown.mutable_fencing()->set_why("no answer");
  v1::FaultMeans no_peers = AllMeans();
  no_peers.clear_peers();
  no_peers.set_peers_error("no link");
  return {
      {"its_host_is_asked_first", Began(kCrash), nothing, kNow, "act d-1/node-01/means/7.1 on node-01\n"},
      {"daemons_that_stay_down_at_boot", AskedFor(kCrash, no_boot), nothing, kNow,
       "stop GATE: this scenario is not possible on node node-01: the cluster's start at boot: pacemaker is "
       "disabled\n"},
      {"unknown_is_not_yes", AskedFor(kCrash, unknown), nothing, kNow,
       "stop GATE: this scenario is not possible on node node-01: fencing is unknown: no answer\n"},
      {"a_partition_from_nobody", AskedFor(kCut, no_peers), nothing, kNow,
       "stop GATE: this scenario is not possible on node node-01: the other nodes' addresses are unknown: no link\n"},
      {"but_a_crash_needs_no_peers", AskedFor(kCrash, no_peers), nothing, kNow, "act d-1/node-01/act/7.1 on node-03\n"},
      {"fencing_is_asked_of_another_and_not_of_the_dc", AskedFor(kCrash, AllMeans()), nothing, kNow,
       "act d-1/node-01/act/7.1 on node-03\n"},
      {"of_the_dc_where_there_is_no_other", AskedFor(kCrash, AllMeans()),
       [](ClusterView* v) { v->nodes["node-03"].connected = false; }, kNow, ""},
      {"a_partition_is_the_nodes_own", AskedFor(kCut, AllMeans()), nothing, kNow,
       "act d-1/node-01/act/7.1 on node-01\n"},
      {"not_where_the_coordinator_runs", AskedFor(kCut, AllMeans()),
       [](ClusterView* v) { v->coordinator_node = "node-01"; }, kNow,
       "stop GATE: gate closed for node-01: the coordinator runs on node node-01, which this drill may fence; "
       "select the other nodes with --node\n"},
      {"fencing_is_never_asked_twice", Acted(kCrash, v1::ActionResult::OUTCOME_TIMED_OUT), nothing, kNow,
       "enter node-01 LEAVE\n"},
      {"a_refused_fencing_stops_it", Acted(kCrash, v1::ActionResult::OUTCOME_REFUSED), nothing, kNow,
       "stop ACTION_FAILED: action d-1/node-01/act/7.1 on node-03: refused\n"},
      {"a_fencing_that_met_a_transition_waits_for_its_end", RefusedInTransition(kCrash),
       [](ClusterView* v) { Dc(v)->set_idle(v1::ANSWER_NO); }, kNow, ""},
      {"a_fencing_that_met_a_transition_is_sent_again", RefusedInTransition(kCrash), nothing, kNow,
       "act d-1/node-01/act/7.2 on node-03\n"},
      {"a_partition_that_met_a_transition_is_sent_again", RefusedInTransition(kCut), nothing, kNow,
       "act d-1/node-01/act/7.2 on node-01\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(InjectFaultWithANodeLoss, Decides, testing::ValuesIn(CasesWithANodeLoss()), CaseName);

}  // namespace
}  // namespace jettyfleet
