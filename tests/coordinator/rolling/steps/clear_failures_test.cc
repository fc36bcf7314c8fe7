// Tests the decisions of the step `clear_failures`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInARollout() {
  return {
      {"with_what_it_had_its_failures_are_cleaned_up", GivenBack(),
       [](ClusterView* v) {
         LeaveGivenBack(v);
         Fail(v, "node-01");
       },
       kLater, "act d-1/node-01/cleanup-web/7.1 on node-02\n"},
      {"but_nobody_elses", GivenBack(),
       [](ClusterView* v) {
         LeaveGivenBack(v);
         Fail(v, "node-01")->set_resource("mail");
         Fail(v, "node-03");
       },
       kLater, "enter node-01 RESTORE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(ClearFailuresInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

}  // namespace
}  // namespace jettyfleet
