// Tests the decisions of the step `plan_nodes`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/catch_up.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInADrill() {
  const auto nothing = [](ClusterView*) {};
  return {
      {"plans", {Began(), LockIssued(), EndedWith(kLock, v1::ActionResult::OUTCOME_DONE)}, nothing, kNow, "plan\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(PlanNodesInADrill, Decides, testing::ValuesIn(CasesInADrill()), CaseName);

std::vector<DecideCase> CasesInACatchUp() {
  return {
      {"planned_without_an_instance", CatchUpBegun(), HeldBack, kCatchingUp, "plan\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(PlanNodesInACatchUp, Decides, testing::ValuesIn(CasesInACatchUp()), CaseName);

std::vector<DecideCase> CasesInARollout() {
  const auto nothing = Admitted;
  Records unplanned = PlannedOnly();
  unplanned.pop_back();
  return {
      {"a_spare_is_done_without", unplanned, [](ClusterView* v) { TakeInstance(v, 2); }, kLater, "plan\n"},
      {"a_canary_that_is_none", WithCanary(unplanned, "node-09"), nothing, kLater,
       "stop GATE: canary node-09 is not one of the nodes that would be processed\n"},
      {"more_canaries_than_nodes", RestingAfter(unplanned, 4), nothing, kLater,
       "stop GATE: 4 canaries are requested, but only 3 nodes would be processed\n"},
      {"a_rollback_goes_to_nodes_without_an_instance", Back(unplanned), Die, kLater, "plan\n"},
      {"and_to_them_first", Back(AllStaged()), Die, kLater, "enter node-01 GATE\n"},
      {"a_rollout_over_what_dies_goes_there_too", unplanned, Die, kLater, "plan\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(PlanNodesInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

std::vector<DecideCase> CasesDuringATransition() {
  const Records drill = {Began(), LockIssued(), EndedWith(kLock, v1::ActionResult::OUTCOME_DONE)};
  Records rollout = PlannedOnly();
  rollout.pop_back();
  const auto starting = [](ClusterView* view) { Dc(view)->mutable_instances(2)->set_role("Starting"); };
  const auto busy = [](ClusterView* view) { Dc(view)->set_idle(v1::ANSWER_NO); };
  const auto stopped = [](ClusterView* view) { TakeInstance(view, 2); };
  const auto both = [](auto first, auto second) {
    return [=](ClusterView* view) {
      first(view);
      second(view);
    };
  };
  return {
      {"waits_for_a_starting_instance", drill, starting, kNow, ""},
      {"waits_for_an_instance_that_may_start", drill, both(stopped, busy), kNow, ""},
      {"plans_after_the_deadline", drill, starting, kLater, "plan\n"},
      {"plans_if_all_instances_run", drill, busy, kNow, "plan\n"},
      {"plans_if_an_instance_stays_stopped", drill, stopped, kNow, "plan\n"},
      {"a_rollout_waits", rollout, both(Admitted, starting), kNow, ""},
      {"a_repair_does_not_wait", rollout, both(Die, starting), kNow, "plan\n"},
      {"a_rollback_does_not_wait", Back(rollout), both(Admitted, starting), kNow, "plan\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(PlanNodesDuringATransition, Decides, testing::ValuesIn(CasesDuringATransition()), CaseName);

}  // namespace
}  // namespace jettyfleet
