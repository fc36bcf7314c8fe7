// Tests the decisions of the step `precheck`.
#include <string>
#include <utility>

#include "absl/types/optional.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/records/two_applications.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInADrill() {
  const auto nothing = [](ClusterView*) {};
  return {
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
      {"haproxys_next_check_is_waited_for", Visiting(v1::NODE_STEP_GATE),
       [](ClusterView* v) { Server(v, "node-03")->set_status("DOWN 1/2"); }, absl::Seconds(50), ""},
      {"one_that_failed_is_not", Visiting(v1::NODE_STEP_GATE),
       [](ClusterView* v) {
         Server(v, "node-03")->set_status("DOWN");
         Server(v, "node-03")->set_check_status("L4CON");
       },
       absl::Seconds(50), "stop GATE: gate closed for node-01: server app/node-03 on lb-01 is DOWN, check L4CON\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(PrecheckInADrill, Decides, testing::ValuesIn(CasesInADrill()), CaseName);

std::vector<DecideCase> CasesWithTwoApplications() {
  const auto healthy = [](ClusterView* view) { AddShop(view); };
  return {
      {"the_gate_asks_for_each", Standby(v1::NODE_STEP_GATE), healthy, kNow,
       "enter node-01 BASELINE\ntraffic baseline\n"},
      {"the_gate_waits_for_others_of_each", Standby(v1::NODE_STEP_GATE),
       [](ClusterView* view) {
         AddShop(view);
         view->nodes.at("node-02").report.mutable_http(1)->set_healthy(v1::ANSWER_NO);
       },
       kNow, ""},
  };
}

INSTANTIATE_TEST_SUITE_P(PrecheckWithTwoApplications, Decides, testing::ValuesIn(CasesWithTwoApplications()), CaseName);

std::vector<DecideCase> CasesInARollout() {
  return {
      {"what_has_failed_there_holds_up_nothing", Back(At(v1::NODE_STEP_GATE)), Die, kLater,
       "enter node-01 BASELINE\ntraffic baseline\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(PrecheckInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

}  // namespace
}  // namespace jettyfleet
