// Tests the decisions of the step `switch_held_back`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/catch_up.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInACatchUp() {
  const auto marked = [](ClusterView* v) { HoldBack(v, kServed); };
  const auto peer_has_failed = [](ClusterView* v) {
    HeldBack(v);
    Fail(v, "node-01");
  };
  return {
      {"switched_while_it_is_down", Down(), HeldBack, kCatchingUp, "act d-1/node-03/switch/7.1 on node-03\n"},
      {"despite_a_failed_action_of_a_peer", Down(), peer_has_failed, kCatchingUp,
       "act d-1/node-03/switch/7.1 on node-03\n"},
      {"not_when_it_is_no_longer_held_back", Down(), marked, kCatchingUp, ""},
  };
}

INSTANTIATE_TEST_SUITE_P(SwitchHeldBackInACatchUp, Decides, testing::ValuesIn(CasesInACatchUp()), CaseName);

}  // namespace
}  // namespace jettyfleet
