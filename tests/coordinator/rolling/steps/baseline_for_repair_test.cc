// Tests the decisions of the step `baseline_for_repair`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInARollout() {
  return {
      {"nor_is_there_anything_to_compare_with_or_to_drain", Back(At(v1::NODE_STEP_BASELINE)), Die, kLater,
       "enter node-01 MAINT\ntraffic node-01/visit\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(BaselineForRepairInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

}  // namespace
}  // namespace jettyfleet
