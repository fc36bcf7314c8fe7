// Tests the decisions of the step `skip_unreachable`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInARollout() {
  return {
      {"who_is_off_is_left_out", Back(At(v1::NODE_STEP_GATE)),
       [](ClusterView* v) {
         Die(v);
         Dc(v)->mutable_nodes(0)->set_online(false);
       },
       kLater, "node ended\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(SkipUnreachableInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

}  // namespace
}  // namespace jettyfleet
