// Tests the decisions of the step `await_node_loss`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/node_loss.h"

namespace jettyfleet {
namespace {

// The agent that was to have it fenced was never heard again.
Records Unheard(v1::Scenario scenario, const Records& more = {}) {
  v1::JournalRecord lost = EndedWith(kAct, v1::ActionResult::OUTCOME_UNSPECIFIED);
  lost.mutable_action_ended()->set_unanswered(true);
  Records records = Acted(scenario, v1::ActionResult::OUTCOME_DONE);
  records.back() = lost;
  return With(With(records, {Entered("node-01", v1::NODE_STEP_LEAVE)}), more);
}

void BeUnclean(ClusterView* view) {
  Node01(view)->set_online(false);
  Node01(view)->set_unclean(true);
}

void BeGone(ClusterView* view) {
  Node01(view)->set_online(false);
  view->nodes["node-01"].connected = false;
}

std::vector<DecideCase> CasesWithANodeLoss() {
  constexpr auto kCrash = v1::SCENARIO_NODE_CRASH;
  constexpr auto kCut = v1::SCENARIO_PEER_PARTITION;
  constexpr auto kDaemon = v1::SCENARIO_DAEMON_KILL;
  const auto nothing = [](ClusterView*) {};
  return {
      {"an_unclean_node_is_noticed_and_stops_nothing", Left(kCut), BeUnclean, kNow, "reach NOTICED\n"},
      {"but_it_is_not_gone_yet", Left(kCut, {Reached("node-01", v1::NODE_STEP_NOTICED)}), BeUnclean, kNow, ""},
      {"gone_once_fenced", Left(kCut, {Reached("node-01", v1::NODE_STEP_NOTICED)}), BeGone, kNow, "reach LEAVE\n"},
      {"another_dc_is_noted",
       With(Left(kCrash, {Reached("node-01", v1::NODE_STEP_NOTICED)}), {Reached("node-01", v1::NODE_STEP_IS_DC)}),
       BeGone, kNow, "reach NEW_DC\n"},
      {"it_is_given_back",
       Left(kCrash, {Reached("node-01", v1::NODE_STEP_NOTICED), Reached("node-01", v1::NODE_STEP_LEAVE)}), BeGone, kNow,
       "enter node-01 RESTORE\n"},
      {"a_fencing_that_nobody_answers_for_may_yet_come", Unheard(kCrash), nothing, kNow, ""},
      {"but_not_for_ever", Unheard(kCrash), nothing, absl::Seconds(29),
       "stop ACTION_FAILED: it is unknown whether the fault took effect: an agent did not answer, and node-01 is "
       "unchanged\n"},
      {"unless_it_was_noticed", Unheard(kCrash, {Reached("node-01", v1::NODE_STEP_NOTICED)}), nothing,
       absl::Seconds(29), ""},
      {"a_fencing_that_was_done_is_waited_for", Left(kCrash), nothing, absl::Seconds(29), ""},
      {"another_nodes_loss_stops_it", Left(kCrash),
       [](ClusterView* v) {
         BeGone(v);
         for (v1::ClusterNodeFact& node : *Dc(v)->mutable_nodes()) {
           if (node.name() == "node-03") node.set_unclean(true);
         }
       },
       kNow, "stop CLUSTER: node node-03 is unclean\n"},
      {"a_daemons_death_takes_time_to_show", Left(kDaemon), nothing, absl::Seconds(21), ""},
      {"a_node_that_stays_whole_has_recovered_in_place", Left(kDaemon), nothing, absl::Seconds(40), "reach LEAVE\n"},
      {"one_that_does_not_has_not", Left(kDaemon, {Reached("node-01", v1::NODE_STEP_NOTICED)}), BeUnclean,
       absl::Seconds(40), ""},
      {"any_failure_there_is_ours", Left(kDaemon),
       [](ClusterView* v) {
         v1::FailureFact* const failure = Dc(v)->add_failures();
         failure->set_resource("switch");
         failure->set_node("node-01");
         failure->set_operation("monitor");
       },
       absl::Seconds(40), "reach LEAVE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(AwaitNodeLossWithANodeLoss, Decides, testing::ValuesIn(CasesWithANodeLoss()), CaseName);

}  // namespace
}  // namespace jettyfleet
