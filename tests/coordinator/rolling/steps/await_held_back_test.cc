// Tests the decisions of the step `await_held_back`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/catch_up.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInACatchUp() {
  const auto starts = [](ClusterView* v) {
    HeldBack(v);
    v->nodes["node-03"].report.mutable_units(0)->set_active_state("activating");
  };
  const auto wide = [](ClusterView* v) {
    HeldBack(v);
    Rule(v)->add_allowed(kSitesOwn);
  };
  return {
      {"nothing_is_drained", With(CatchUpStaged(), {Entered("node-03", v1::NODE_STEP_GATE)}), HeldBack, kCatchingUp,
       "enter node-03 LEAVE\n"},
      {"not_while_it_starts", With(CatchUpStaged(), {Entered("node-03", v1::NODE_STEP_GATE)}), starts, kCatchingUp, ""},
      {"but_while_another_release_may_serve", With(CatchUpStaged(), {Entered("node-03", v1::NODE_STEP_GATE)}), wide,
       kCatchingUp, "enter node-03 LEAVE\n"},
      {"nor_by_an_old_cib", With(CatchUpStaged(), {Entered("node-03", v1::NODE_STEP_GATE)}),
       [](ClusterView* v) {
         HeldBack(v);
         v->nodes["node-02"].fresh.cib = Noon();
       },
       kCatchingUp, ""},
      {"and_not_for_ever", With(CatchUpStaged(), {Entered("node-03", v1::NODE_STEP_GATE)}), starts, absl::Seconds(38),
       "stop GATE: node node-03 must be a cluster member, with its instance stopped and blocked by location rule "
       "jettyfleet-release-web-app.war\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(AwaitHeldBackInACatchUp, Decides, testing::ValuesIn(CasesInACatchUp()), CaseName);

}  // namespace
}  // namespace jettyfleet
