// Decisions from the lock to the node's leaving. Whole drills stand in golden_test, all their disturbances in
// tests/simulation.
#include "absl/types/optional.h"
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

// A baseline of 5 s; `resumed`: a coordinator took the operation up again that long after noon.
std::vector<v1::JournalRecord> Measuring(absl::optional<absl::Duration> resumed) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_BASELINE);
  records.push_back(BaselineTaken());
  records.push_back(PredictionTaken());
  if (resumed.has_value()) records.push_back(Resumed(*resumed));
  return records;
}

// The same where so many answers are enough.
std::vector<v1::JournalRecord> MeasuringUntil(uint32_t enough) {
  std::vector<v1::JournalRecord> records = Measuring(absl::nullopt);
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  spec->set_enough_answers(enough);
  spec->mutable_budget()->set_failed_requests(9);
  return records;
}

std::function<void(Situation*)> Answered(uint64_t requests, uint64_t failures) {
  return [requests, failures](Situation* s) {
    s->description.mutable_traffic()->set_url("http://lb-01/app/");
    s->traffic.running = true;
    s->traffic.windows["baseline"].set_requests(requests);
    s->traffic.windows["baseline"].set_failures(failures);
  };
}

// The node's server was told to drain 7 s after noon, for 50 s at most.
std::vector<v1::JournalRecord> Draining(absl::Duration least, absl::Duration idle) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_DRAIN);
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  *spec->mutable_drain_deadline() = ToProto(absl::Seconds(50));
  *spec->mutable_drain_min() = ToProto(least);
  *spec->mutable_drain_idle() = ToProto(idle);
  records.push_back(Issued(kDrain, "lb-01", "node-01", ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN),
                           false, Noon() + absl::Seconds(7)));
  records.push_back(EndedWith(kDrain, v1::ActionResult::OUTCOME_DONE));
  if (idle > absl::ZeroDuration()) records.push_back(Reached("node-01", v1::NODE_STEP_DRAIN));
  return records;
}

// The node's server was told to go 10 s after noon.
std::vector<v1::JournalRecord> InMaint() {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_MAINT);
  records.push_back(Issued(kMaint, "lb-01", "node-01", ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_MAINT),
                           false, Noon() + absl::Seconds(10)));
  records.push_back(EndedWith(kMaint, v1::ActionResult::OUTCOME_DONE));
  return records;
}

std::vector<v1::JournalRecord> WithConnectionsLeft() {
  std::vector<v1::JournalRecord> records = InMaint();
  records.push_back(Reached("node-01", v1::NODE_STEP_CONNECTIONS_LEFT));
  return records;
}

// The load balancer was told to close the connections after the time for them had passed.
std::vector<v1::JournalRecord> Closing(bool is_answered) {
  constexpr char kClose[] = "d-1/node-01/close-lb/7.1";
  v1::Action action = ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_MAINT);
  action.mutable_set_lb_server()->set_closes_connections(true);
  std::vector<v1::JournalRecord> records = WithConnectionsLeft();
  records.push_back(Issued(kClose, "lb-01", "node-01", action, false, Noon() + absl::Seconds(35)));
  if (is_answered) records.push_back(EndedWith(kClose, v1::ActionResult::OUTCOME_DONE));
  return records;
}

std::vector<DecideCase> TakingOut() {
  const auto nothing = [](ClusterView*) {};
  const auto drained = [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_DRAIN, 0); };
  const auto busy = [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_DRAIN, 3); };
  const auto out = [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_MAINT, 0); };
  const auto still_shown = [](ClusterView* v) {
    Leave(v);
    Dc(v)->mutable_instances(0)->set_role("Stopping");
    Dc(v)->mutable_instances(0)->add_nodes("node-01");
  };
  const auto still_busy = [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_MAINT, 3); };
  const auto keeps_clients = [still_busy](ClusterView* v) {
    still_busy(v);
    Server(v, "node-01")->set_passes_connections_on(true);
  };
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
      {"notes_the_locks_answer",
       {Began(), LockIssued()},
       [](Situation* v) { v->results[kLock].set_outcome(v1::ActionResult::OUTCOME_DONE); },
       kNow,
       "ended d-1/lock/acquire/7.1\n"},
      {"a_cut_off_agents_answer_is_none",
       {Began(), LockIssued()},
       [](Situation* v) { v->results[kLock].set_outcome(v1::ActionResult::OUTCOME_TIMED_OUT); },
       kNow,
       ""},
      {"gives_up_on_an_answer",
       {Began(), LockIssued()},
       nothing,
       absl::Seconds(28),
       "ended d-1/lock/acquire/7.1 unanswered\n"},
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
      {"plans", {Began(), LockIssued(), EndedWith(kLock, v1::ActionResult::OUTCOME_DONE)}, nothing, kNow, "plan\n"},
      {"begins_with_the_first_that_is_not_the_dc",
       {Began(), LockIssued(), EndedWith(kLock, v1::ActionResult::OUTCOME_DONE), Planned({"node-01", "node-02"})},
       nothing,
       kNow,
       "enter node-01 GATE\n"},
      {"takes_another_first_when_the_dc_moved_there",
       {Began(), LockIssued(), EndedWith(kLock, v1::ActionResult::OUTCOME_DONE), Planned({"node-01", "node-02"})},
       [](ClusterView* v) { InEveryView(v, [](v1::ClusterFact* fact) { fact->set_dc("node-01"); }); },
       kNow,
       "enter node-02 GATE\n"},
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
      {"an_open_gate_leads_to_the_baseline", Visiting(v1::NODE_STEP_GATE), nothing, kNow,
       "enter node-01 BASELINE\ntraffic baseline\n"},
      {"a_gate_waits_for_facts", Visiting(v1::NODE_STEP_GATE),
       [](ClusterView* v) {
         v->nodes["node-03"].fresh.http = Noon();
         Dc(v)->set_maintenance_mode(true);
       },
       kNow, ""},
      {"a_gate_refuses_at_once_what_does_not_pass", Visiting(v1::NODE_STEP_GATE),
       [](ClusterView* v) { Dc(v)->set_maintenance_mode(true); }, kNow,
       "stop GATE: gate closed for node-01: the cluster is in maintenance mode\n"},
      {"it_waits_for_the_look_at_directories", Visiting(v1::NODE_STEP_GATE),
       [](Situation* s) { s->shared_directory = std::nullopt; }, kNow, ""},
      {"and_refuses_at_once_where_nodes_share_one", Visiting(v1::NODE_STEP_GATE),
       [](Situation* s) { s->shared_directory = "/srv/work is one directory"; }, kNow,
       "stop GATE: gate closed for node-01: /srv/work is one directory\n"},
      {"a_gate_waits_for_what_may_pass", Visiting(v1::NODE_STEP_GATE),
       [](ClusterView* v) { Dc(v)->set_idle(v1::ANSWER_NO); }, kNow, ""},
      {"but_not_longer_than_its_deadline", Visiting(v1::NODE_STEP_GATE),
       [](ClusterView* v) { Dc(v)->set_idle(v1::ANSWER_NO); }, absl::Seconds(34),
       "stop GATE: gate closed for node-01: the cluster is not idle (S_IDLE)\n"},
      {"a_baseline_is_measured_in_full", Measuring(absl::nullopt), nothing, absl::Milliseconds(9900), ""},
      {"before_the_drain", Measuring(absl::nullopt), nothing, absl::Seconds(10),
       "enter node-01 DRAIN\ntraffic node-01/visit\n"},
      {"a_prediction_is_not_accepted_unread_while_the_dc_is_away", Measuring(absl::nullopt),
       [](ClusterView* v) { v->nodes["node-02"].connected = false; }, absl::Seconds(10), ""},
      {"a_dc_that_stays_away_closes_the_gate", Measuring(absl::nullopt),
       [](ClusterView* v) { v->nodes["node-02"].connected = false; }, absl::Seconds(40),
       "stop GATE: gate closed for node-01: there is currently no DC with quorum\n"},
      {"fewer_answers_than_are_enough", MeasuringUntil(100), Answered(99, 0), absl::Seconds(8), ""},
      {"failures_are_no_answers", MeasuringUntil(100), Answered(104, 5), absl::Seconds(8), ""},
      {"enough_of_them_end_the_baseline", MeasuringUntil(100), Answered(105, 5), absl::Seconds(8),
       "enter node-01 DRAIN\ntraffic node-01/visit\n"},
      {"too_few_of_another_application_do_not", MeasuringUntil(100),
       [](Situation* s) {
         Answered(105, 5)(s);
         s->traffic.others["blog"]["baseline"].set_requests(99);
       },
       absl::Seconds(8), ""},
      {"nobody_waits_for_answers_without_traffic", MeasuringUntil(100), nothing, absl::Seconds(8),
       "enter node-01 DRAIN\ntraffic node-01/visit\n"},
      {"after_a_restart_a_shorter_one", Measuring(absl::Seconds(6)), nothing, absl::Milliseconds(8900), ""},
      {"is_enough", Measuring(absl::Seconds(6)), nothing, absl::Seconds(9),
       "enter node-01 DRAIN\ntraffic node-01/visit\n"},
      {"haproxys_next_check_is_waited_for", Visiting(v1::NODE_STEP_GATE),
       [](ClusterView* v) { Server(v, "node-03")->set_status("DOWN 1/2"); }, absl::Seconds(50), ""},
      {"one_that_failed_is_not", Visiting(v1::NODE_STEP_GATE),
       [](ClusterView* v) {
         Server(v, "node-03")->set_status("DOWN");
         Server(v, "node-03")->set_check_status("L4CON");
       },
       absl::Seconds(50), "stop GATE: gate closed for node-01: server app/node-03 on lb-01 is DOWN, check L4CON\n"},
      {"drains", Visiting(v1::NODE_STEP_DRAIN), nothing, kNow, "act d-1/node-01/drain-lb/7.1 on lb-01\n"},
      {"waits_while_sessions_are_there",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(EndedWith(kDrain, v1::ActionResult::OUTCOME_DONE));
         return records;
       }(),
       busy, absl::Seconds(15), ""},
      {"goes_on_when_none_is_left",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(EndedWith(kDrain, v1::ActionResult::OUTCOME_DONE));
         return records;
       }(),
       drained, absl::Seconds(15), "enter node-01 MAINT\n"},
      {"goes_on_at_the_drains_deadline",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(EndedWith(kDrain, v1::ActionResult::OUTCOME_DONE));
         return records;
       }(),
       busy, absl::Seconds(17), "enter node-01 MAINT\n"},
      {"people_get_the_time_that_they_were_promised", Draining(absl::Seconds(30), absl::ZeroDuration()), drained,
       absl::Seconds(36), ""},
      {"and_no_more", Draining(absl::Seconds(30), absl::ZeroDuration()), drained, absl::Seconds(37),
       "enter node-01 MAINT\n"},
      {"the_probes_users_are_none_to_wait_for",
       [] {
         auto records = Draining(absl::ZeroDuration(), absl::Seconds(20));
         records.pop_back();
         return records;
       }(),
       drained, absl::Seconds(10), "reach DRAIN\ntraffic new users\ntraffic new users\n"},
      {"who_has_a_session_may_go_on", Draining(absl::ZeroDuration(), absl::Seconds(20)),
       [drained](ClusterView* v) {
         drained(v);
         Server(v, "node-01")->set_last_request_s(19);
       },
       absl::Seconds(40), ""},
      {"until_nobody_does", Draining(absl::ZeroDuration(), absl::Seconds(20)),
       [drained](ClusterView* v) {
         drained(v);
         Server(v, "node-01")->set_last_request_s(20);
       },
       absl::Seconds(40), "enter node-01 MAINT\n"},
      {"or_the_deadline_is_there", Draining(absl::ZeroDuration(), absl::Seconds(20)), drained, absl::Seconds(57),
       "enter node-01 MAINT\n"},
      {"a_server_not_seen_drained_is_not_drained",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(EndedWith(kDrain, v1::ActionResult::OUTCOME_DONE));
         return records;
       }(),
       nothing, kNow, ""},
      {"an_unanswered_drain_is_looked_for_first",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(Unanswered(kDrain));
         return records;
       }(),
       [](ClusterView* v) { v->load_balancers["lb-01"].fresh.lb_servers = Noon() + absl::Seconds(7); }, kNow, ""},
      {"and_repeated_where_it_is_not_seen",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(Unanswered(kDrain));
         return records;
       }(),
       nothing, kNow, "act d-1/node-01/drain-lb/7.2 on lb-01\n"},
      {"puts_it_into_maint", Visiting(v1::NODE_STEP_MAINT), drained, kNow, "act d-1/node-01/maint-lb/7.1 on lb-01\n"},
      {"waits_for_requests_under_way", InMaint(), still_busy, absl::Seconds(11), ""},
      {"but_not_for_streams_that_stay_open", InMaint(), still_busy, absl::Seconds(36), "reach CONNECTIONS_LEFT\n"},
      {"which_are_recorded_once", WithConnectionsLeft(), still_busy, absl::Seconds(36), "reach MAINT\n"},
      {"connections_in_mode_tcp_get_their_time_too", InMaint(), keeps_clients, absl::Seconds(11), ""},
      {"then_they_are_closed", WithConnectionsLeft(), keeps_clients, absl::Seconds(36),
       "act d-1/node-01/close-lb/7.1 on lb-01\n"},
      {"jetty_stays_until_they_are", Closing(false), keeps_clients, absl::Seconds(36), ""},
      {"new_ones_get_no_more_time", Closing(true), keeps_clients, absl::Seconds(36), "reach MAINT\n"},
      {"acts_through_the_dc", Visiting(v1::NODE_STEP_ACT), out, kNow, "act d-1/node-01/act/7.1 on node-02\n"},
      {"acts_through_the_dc_that_is_now", Visiting(v1::NODE_STEP_ACT),
       [out](ClusterView* v) {
         out(v);
         InEveryView(v, [](v1::ClusterFact* fact) { fact->set_dc("node-03"); });
         *v->nodes["node-03"].report.mutable_cib() = v->nodes["node-02"].report.cib();
       },
       kNow, "act d-1/node-01/act/7.1 on node-03\n"},
      {"does_not_act_on_old_facts", Visiting(v1::NODE_STEP_ACT),
       [out](ClusterView* v) {
         out(v);
         v->nodes["node-03"].fresh.cluster = Noon() + absl::Seconds(11);
       },
       kNow, ""},
      {"does_not_act_on_a_busy_cluster", Visiting(v1::NODE_STEP_ACT),
       [out](ClusterView* v) {
         out(v);
         Dc(v)->set_idle(v1::ANSWER_NO);
       },
       kNow, ""},
      {"sees_it_leave", Visiting(v1::NODE_STEP_LEAVE), Leave, kNow, "reach LEAVE\n"},
      {"a_unit_still_active_has_not_left", Visiting(v1::NODE_STEP_LEAVE),
       [](ClusterView* v) {
         Leave(v);
         v->nodes["node-01"].report.mutable_units(0)->set_active_state("deactivating");
       },
       kNow, ""},
      {"an_instance_still_shown_may_yet_go_to_a_spare", Visiting(v1::NODE_STEP_LEAVE),
       [still_shown](ClusterView* v) {
         still_shown(v);
         AddSpare(v);
       },
       kNow, ""},
      {"without_a_spare_its_units_word_is_enough", Visiting(v1::NODE_STEP_LEAVE), still_shown, kNow, "reach LEAVE\n"},
      {"gives_back_when_the_others_serve",
       [] {
         auto records = Visiting(v1::NODE_STEP_LEAVE);
         records.push_back(Reached("node-01", v1::NODE_STEP_LEAVE));
         return records;
       }(),
       Leave, absl::Seconds(21), "enter node-01 RESTORE\n"},
      {"waits_for_the_others_answer",
       [] {
         auto records = Visiting(v1::NODE_STEP_LEAVE);
         records.push_back(Reached("node-01", v1::NODE_STEP_LEAVE));
         return records;
       }(),
       [](ClusterView* v) {
         Leave(v);
         for (const char* node : {"node-02", "node-03"}) v->nodes[node].fresh.http = Noon() + absl::Seconds(15);
       },
       absl::Seconds(21), ""},
  };
}

class TakeOutDecides : public testing::TestWithParam<DecideCase> {};

TEST_P(TakeOutDecides, Next) { ExpectDecision(GetParam()); }

INSTANTIATE_TEST_SUITE_P(Each, TakeOutDecides, testing::ValuesIn(TakingOut()),
                         [](const testing::TestParamInfo<DecideCase>& info) { return std::string(info.param.name); });

}  // namespace
}  // namespace jettyfleet
