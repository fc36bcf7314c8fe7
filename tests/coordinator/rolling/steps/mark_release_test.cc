// Tests the decisions of the step `mark_release`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/catch_up.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInACatchUp() {
  const auto marked = [](ClusterView* v) { HoldBack(v, kServed); };
  return {
      {"then_the_cluster_is_told", SwitchedWhileHeldBack(), HeldBack, kCatchingUp,
       "act d-1/node-03/release/7.1 on node-02\n"},
      {"and_told_again_when_it_no_longer_says_so", CatchUpMarked(), HeldBack, kCatchingUp,
       "act d-1/node-03/release/7.2 on node-02\n"},
      {"then_it_is_over", CatchUpMarked(), marked, kCatchingUp, "enter node-03 RESTORE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(MarkReleaseInACatchUp, Decides, testing::ValuesIn(CasesInACatchUp()), CaseName);

std::vector<DecideCase> CasesInARollout() {
  return {
      {"its_release_is_told_the_cluster", With(Gone(), {Switching(), SwitchedTo(kDigest)}), Leave, kLater,
       "act d-1/node-01/release/7.1 on node-02\n"},
      {"and_seen_there", Switched(), Leave, absl::Seconds(38), ""},
      {"soon", Switched(), Leave, kLater,
       "stop ACTION_FAILED: the release of node-01 cannot be written to the CIB: "
       "jettyfleet-release-web-app.war, the location rule that restricts which release may run, is gone from the CIB: "
       "it was removed, or a pcs command wrote back an older copy of the configuration\n"},
      {"a_mark_that_was_lost_again_is_put_back", Switched(),
       [](ClusterView* v) {
         LeaveMarked(v);
         v->nodes["node-02"].report.mutable_cib()->mutable_release_rules(0)->clear_nodes();
       },
       kLater, "act d-1/node-01/release/7.2 on node-02\n"},
      {"then_it_is_given_back", Switched(), LeaveMarked, kLater, "enter node-01 RESTORE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(MarkReleaseInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

}  // namespace
}  // namespace jettyfleet
