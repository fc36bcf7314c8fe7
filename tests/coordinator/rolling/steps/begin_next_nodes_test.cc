// Tests the decisions of the step `begin_next_nodes`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInADrill() {
  const auto nothing = [](ClusterView*) {};
  return {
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
  };
}

INSTANTIATE_TEST_SUITE_P(BeginNextNodesInADrill, Decides, testing::ValuesIn(CasesInADrill()), CaseName);

std::vector<DecideCase> CasesInARollout() {
  const auto nothing = Admitted;
  return {
      {"then_the_first_node", AllStaged(), nothing, kLater, "enter node-01 GATE\n"},
      {"canaries_come_first", WithCanary(AllStaged(), "node-03"), nothing, kLater, "enter node-03 GATE\n"},
      {"even_the_dc", WithCanary(AllStaged(), "node-02"), nothing, kLater, "enter node-02 GATE\n"},
      {"a_rollbacks_nodes_come_as_given", Back(AllStaged()), nothing, kLater, "enter node-03 GATE\n"},
      {"a_pause_is_noted", AllStaged(),
       [](Situation* v) {
         v->pause_request = {true, "alice: lunch", Noon()};
       },
       kLater, "pause by alice: lunch\n"},
      {"once", With(AllStaged(), {Paused("alice")}),
       [](Situation* v) {
         Admitted(v);
         v->pause_request = {true, "alice: lunch", Noon()};
       },
       kLater, ""},
      {"no_node_is_visited_meanwhile", With(AllStaged(), {Paused("alice")}), nothing, kLater, ""},
      {"but_the_one_that_is_visited_is_finished", With(Switched(), {Paused("alice")}), LeaveMarked, kLater,
       "enter node-01 RESTORE\n"},
      {"and_stopped_where_it_must_be", With(AllStaged(), {Paused("alice")}),
       [](Situation* v) { v->aborted_by = "alice: enough"; }, kLater, "stop OPERATOR: aborted by alice: enough\n"},
      {"until_somebody_wants_it", With(AllStaged(), {Paused("alice")}),
       [](Situation* v) {
         v->pause_request = {false, "bob", Noon() + kLater};
       },
       kLater, "continue by bob\n"},
      {"then_it_goes_on", With(AllStaged(), {Paused("alice"), Continued("bob")}), nothing, kLater,
       "enter node-01 GATE\n"},
      {"what_was_wanted_before_it_rested_is_over", With(AllStaged(), {Paused("the rollout: its canaries serve")}),
       [](Situation* v) {
         Admitted(v);
         v->pause_request = {false, "bob", Noon() - absl::Seconds(1)};
       },
       kLater, ""},
      {"then_the_next", Visited(), nothing, absl::Seconds(30), "enter node-03 GATE\n"},
      {"or_it_rests_after_its_canaries", RestingAfter(Visited(), 1), nothing, absl::Seconds(30),
       "pause by the rollout: its canaries serve\n"},
      {"but_once", With(RestingAfter(Visited(), 1), {Paused("the rollout"), Continued("bob")}), nothing,
       absl::Seconds(30), "enter node-03 GATE\n"},
      {"and_after_the_last_of_them", RestingAfter(Visited(), 2), nothing, absl::Seconds(30), "enter node-03 GATE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(BeginNextNodesInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

}  // namespace
}  // namespace jettyfleet
