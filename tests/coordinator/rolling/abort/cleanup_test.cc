// Tests how a stopped operation returns its nodes to service.
#include <algorithm>

#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/fault.h"
#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/records/stopped_drill.h"

namespace jettyfleet {
namespace {

// Stopped, a minute after it was killed: Pacemaker has found its failure and does not start the instance again.
std::vector<v1::JournalRecord> KeptOff() {
  std::vector<v1::JournalRecord> records =
      With(Hit(v1::SCENARIO_UNIT_KILL, v1::NODE_STEP_RESTORE),
           {Entered("node-01", v1::NODE_STEP_CLUSTER_START), Reached("node-01", v1::NODE_STEP_NOTICED)});
  v1::JournalRecord stop;
  *stop.mutable_at() = ToProto(Noon() + absl::Seconds(12));
  stop.mutable_stop_requested()->set_cause(v1::StopRequested::CAUSE_DEADLINE);
  records.push_back(stop);
  return records;
}

void StayAway(ClusterView* view, const char* failed) {
  BeDead(view);
  Dc(view)->mutable_instances(0)->set_role("Stopped");
  Dc(view)->mutable_instances(0)->set_active(false);
  Dc(view)->mutable_instances(0)->clear_nodes();
  FailMonitor(view, "node-01");
  Dc(view)->mutable_failures(0)->set_operation(failed);
}

// It did not serve what it was given in time, and a rollback follows.
Records TooLate() {
  Records records = With(Bound(), {Stopped(v1::StopRequested::CAUSE_DEADLINE)});
  RolloutOf(&records)->set_on_failure(v1::ON_FAILURE_ROLLBACK);
  return records;
}

// It ended when it had been given it, which Pacemaker found.
Records Dying() {
  Records records = With(Bound(), {Stopped(v1::StopRequested::CAUSE_CLUSTER)});
  RolloutOf(&records)->set_on_failure(v1::ON_FAILURE_ROLLBACK);
  return records;
}

// Stopped before or during the switch, and back as far as its port.
Records BackUnchanged(Records until_stop) {
  return With(std::move(until_stop),
              {Stopped(v1::StopRequested::CAUSE_OPERATOR), Entered("node-01", v1::NODE_STEP_RESTORE),
               Entered("node-01", v1::NODE_STEP_CLUSTER_START), Reached("node-01", v1::NODE_STEP_CLUSTER_START),
               Reached("node-01", v1::NODE_STEP_CLUSTER_IDLE), Reached("node-01", v1::NODE_STEP_UNIT_ACTIVE),
               Reached("node-01", v1::NODE_STEP_PORT_BOUND)});
}

std::vector<DecideCase> CasesWithAFault() {
  return {
      {"what_keeps_it_off_is_cleaned_up_after_a_stop", KeptOff(), [](ClusterView* v) { StayAway(v, "monitor"); }, kNow,
       "act d-1/node-01/cleanup-web/7.1 on node-02\n"},
      {"once_the_cluster_is_at_rest", KeptOff(),
       [](ClusterView* v) {
         StayAway(v, "monitor");
         Dc(v)->set_idle(v1::ANSWER_NO);
       },
       kNow, ""},
      {"a_start_that_failed_has_its_own_cause", KeptOff(), [](ClusterView* v) { StayAway(v, "start"); }, kNow, ""},
  };
}

INSTANTIATE_TEST_SUITE_P(CleanupWithAFault, Decides, testing::ValuesIn(CasesWithAFault()), CaseName);

std::vector<DecideCase> CasesInAStoppedDrill() {
  const auto leaving = Visiting(v1::NODE_STEP_LEAVE);
  const auto stopped = [leaving](v1::StopRequested::Cause cause) {
    auto records = leaving;
    records.push_back(Stopped(cause));
    return records;
  };
  const auto restoring = EvictionRemoved(stopped(v1::StopRequested::CAUSE_OPERATOR));
  return {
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
      {"an_untouched_node_just_ends",
       [] {
         auto records = Visiting(v1::NODE_STEP_BASELINE);
         records.push_back(Stopped(v1::StopRequested::CAUSE_GATE));
         return records;
       }(),
       [](ClusterView*) {}, kNow, "node ended\ntraffic node-01/bake\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(CleanupInAStoppedDrill, Decides, testing::ValuesIn(CasesInAStoppedDrill()), CaseName);

std::vector<DecideCase> CasesInARollout() {
  return {
      {"nothing_is_given_back_under_a_switch",
       With(Gone(),
            {Switching(), Stopped(v1::StopRequested::CAUSE_OPERATOR), Entered("node-01", v1::NODE_STEP_RESTORE)}),
       Leave, kLater, ""},
      {"but_after_it",
       With(Switched(), {Stopped(v1::StopRequested::CAUSE_OPERATOR), Entered("node-01", v1::NODE_STEP_RESTORE)}),
       GoAway, kLater, "enter node-01 CLUSTER_START\n"},
      {"a_stopped_one_waits_for_no_version_that_it_did_not_put_there", BackUnchanged(Gone()),
       [](ClusterView* v) { Tell(v, "1"); }, kLater + absl::Seconds(8), "reach HTTP_READY\n"},
      {"nor_where_it_is_not_known_whether_it_did", BackUnchanged(With(Gone(), {Switching(), Unanswered(kSwitch)})),
       [](ClusterView* v) { Tell(v, "1"); }, kLater + absl::Seconds(8), "reach HTTP_READY\n"},
      {"but_for_the_one_that_it_did", BackUnchanged(Switched()), ShowsWhileOut("1"), kLater + absl::Seconds(8), ""},
      {"what_is_not_back_in_time_is_kept_from_clients", TooLate(), ShowsWhileOut("1"), kLater,
       "act d-1/node-01/keep-lb/7.1 on lb-01\n"},
      {"and_left_for_the_rollback",
       With(TooLate(), {Issued("d-1/node-01/keep-lb/7.1", "lb-01", "node-01",
                               ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_MAINT), false, Noon() + kLater),
                        EndedWith("d-1/node-01/keep-lb/7.1", v1::ActionResult::OUTCOME_DONE)}),
       ShowsWhileOut("1"), absl::Seconds(60), "node ended\ntraffic node-01/bake\ntraffic new users\n"},
      {"a_stopped_rollback_keeps_clients_from_the_failed_release",
       Back(With(At(v1::NODE_STEP_BASELINE),
                 {Entered("node-01", v1::NODE_STEP_MAINT),
                  Issued(kMaint, "lb-01", "node-01", ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_MAINT),
                         false, Noon() + absl::Seconds(20)),
                  EndedWith(kMaint, v1::ActionResult::OUTCOME_DONE), Stopped(v1::StopRequested::CAUSE_OPERATOR),
                  Entered("node-01", v1::NODE_STEP_RESTORE), Entered("node-01", v1::NODE_STEP_CLUSTER_START),
                  Reached("node-01", v1::NODE_STEP_CLUSTER_START), Reached("node-01", v1::NODE_STEP_UNIT_ACTIVE),
                  Reached("node-01", v1::NODE_STEP_PORT_BOUND), Reached("node-01", v1::NODE_STEP_CLUSTER_IDLE),
                  Reached("node-01", v1::NODE_STEP_HTTP_READY)})),
       [](ClusterView* v) {
         Put(v, v1::LbServerFact::ADMIN_STATE_MAINT, 0);
         v1::LeaseFact* const lease = v->load_balancers["lb-01"].report.add_leases();
         lease->set_operation_id("d-1");
         lease->set_target("app/node-01");
       },
       kLater, "act d-1/node-01/keep-lb/7.1 on lb-01\n"},
      {"what_dies_is_kept_from_clients_at_once", Dying(),
       [](ClusterView* v) {
         Die(v);
         Put(v, v1::LbServerFact::ADMIN_STATE_MAINT, 0);
       },
       kLater, "act d-1/node-01/keep-lb/7.1 on lb-01\n"},
      {"which_does_not_send_clients_there_to_drain_it",
       Back(With(At(v1::NODE_STEP_BASELINE), {BaselineTaken(), PredictionTaken()})),
       [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_MAINT, 0); }, kLater,
       "enter node-01 MAINT\ntraffic node-01/visit\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(CleanupInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

TEST(CleanupTest, AnUnverifiedReleaseStaysOutWhileItsEvictionCannotBeUndone) {
  Records records =
      With(Switched(), {Stopped(v1::StopRequested::CAUSE_CLUSTER), Entered("node-01", v1::NODE_STEP_RESTORE),
                        Issued("d-1/node-01/keep-lb/7.1", "lb-01", "node-01",
                               ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_MAINT), false, Noon() + kLater),
                        EndedWith("d-1/node-01/keep-lb/7.1", v1::ActionResult::OUTCOME_DONE)});
  RolloutOf(&records)->set_on_failure(v1::ON_FAILURE_ROLLBACK);
  *records[0].mutable_operation_began()->mutable_spec()->mutable_step_deadline() = ToProto(absl::Seconds(20));
  const absl::Time now = Noon() + absl::Seconds(58);
  ClusterView view = HealthyView(now);
  LeaveMarked(&view);
  view.nodes["node-02"].connected = false;
  EXPECT_EQ(Show(Decide(OperationFrom(records, Noon()), view, {}, now)), "");
}

// With old results, nodes that have recovered would still seem down, and the changed node would be a last resort.
TEST(CleanupTest, AStoppedRolloutKeepsCheckingTheHealthOfTheOtherNodes) {
  const Records records =
      With(Switched(), {Stopped(v1::StopRequested::CAUSE_OPERATOR), Entered("node-01", v1::NODE_STEP_RESTORE),
                        Entered("node-01", v1::NODE_STEP_CLUSTER_START)});
  const absl::Time now = Noon() + kLater;
  ClusterView view = HealthyView(now);
  GoAway(&view);
  view.nodes["node-03"].fresh.http = now - absl::Seconds(5);
  const Decision decision = Decide(OperationFrom(records, Noon()), view, {}, now);
  EXPECT_TRUE(std::ranges::any_of(decision.observe, [](const ObserveHost& request) {
    return request.host == "node-03" && request.facts.http();
  })) << Show(decision);
}

}  // namespace
}  // namespace jettyfleet
