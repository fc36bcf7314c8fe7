// Tests the decisions of the step `await_recovery`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/returning_node.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesAfterAnEviction() {
  const auto out = [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_MAINT, 0); };
  const absl::Duration now = absl::Seconds(32);
  return {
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
       "stop DEADLINE: node node-01: the instance had not recovered 1m after it was allowed to run again "
       "(--step-deadline); still "
       "waiting for the expected HTTP response (it answered 503)\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(AwaitRecoveryAfterAnEviction, Decides, testing::ValuesIn(CasesAfterAnEviction()), CaseName);

std::vector<DecideCase> CasesInARollout() {
  const auto nothing = Admitted;
  return {
      {"a_rollback_knows_no_version", Back(Bound()), [](ClusterView* v) { Tell(v, "1"); }, kLater,
       "reach HTTP_READY\n"},
      {"the_old_version_is_not_ready", Bound(), ShowsWhileOut("1"), kLater, ""},
      {"nor_is_one_that_is_not_told", Bound(), ShowsWhileOut(""), kLater, ""},
      {"a_balancer_that_has_lost_the_state_is_told_again", Bound(), [](ClusterView* v) { Tell(v, "1"); }, kLater,
       "act d-1/node-01/renew-lb/7.1 on lb-01\n"},
      {"the_new_one_is", Bound(), [](ClusterView* v) { Tell(v, "2"); }, kLater, "reach HTTP_READY\n"},
      {"where_no_version_is_told_health_has_to_do", Bound(), nothing, kLater, "reach HTTP_READY\n"},
      {"a_restart_asks_for_no_version", Restarting(Bound()), [](ClusterView* v) { Tell(v, "1"); }, kLater,
       "reach HTTP_READY\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(AwaitRecoveryInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

}  // namespace
}  // namespace jettyfleet
