// Tests the decisions of the step `await_idle`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/returning_node.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesAfterAnEviction() {
  const auto nothing = [](ClusterView*) {};
  return {
      {"audited_when_as_many_serve_as_before", InRotation(), nothing, absl::Seconds(36), "enter node-01 AUDIT\n"},
      {"not_while_one_does_not", InRotation(),
       [](ClusterView* v) { v->nodes["node-03"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO); },
       absl::Seconds(36), ""},
  };
}

INSTANTIATE_TEST_SUITE_P(AwaitIdleAfterAnEviction, Decides, testing::ValuesIn(CasesAfterAnEviction()), CaseName);

}  // namespace
}  // namespace jettyfleet
