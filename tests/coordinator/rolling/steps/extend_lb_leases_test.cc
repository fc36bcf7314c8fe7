// Tests the decisions of the step `extend_lb_leases`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInARollout() {
  Records ending_in_silence = Gone();
  for (v1::JournalRecord& record : ending_in_silence) {
    if (!record.action_issued().action().has_set_lb_server()) continue;
    record.mutable_action_issued()->mutable_action()->mutable_set_lb_server()->set_ends_in_silence(true);
  }
  return {
      {"not_while_the_loss_of_the_coordinator_would_let_clients_in", ending_in_silence, Leave, kLater,
       "act d-1/node-01/hold-lb/7.1 on lb-01\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(ExtendLbLeasesInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

}  // namespace
}  // namespace jettyfleet
