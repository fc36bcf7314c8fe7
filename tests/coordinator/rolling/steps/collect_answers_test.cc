// Tests the decisions of the step `collect_answers`.
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInADrill() {
  const auto nothing = [](ClusterView*) {};
  return {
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
  };
}

INSTANTIATE_TEST_SUITE_P(CollectAnswersInADrill, Decides, testing::ValuesIn(CasesInADrill()), CaseName);

}  // namespace
}  // namespace jettyfleet
