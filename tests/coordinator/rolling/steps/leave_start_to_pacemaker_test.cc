// Tests the decisions of the step `leave_start_to_pacemaker`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/catch_up.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInACatchUp() {
  const auto marked = [](ClusterView* v) { HoldBack(v, kServed); };
  return {
      {"whenever_pacemaker_starts_it", With(CatchUpMarked(), {Entered("node-03", v1::NODE_STEP_RESTORE)}), marked,
       kCatchingUp, "node ended\ntraffic node-03/bake\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(LeaveStartToPacemakerInACatchUp, Decides, testing::ValuesIn(CasesInACatchUp()), CaseName);

}  // namespace
}  // namespace jettyfleet
