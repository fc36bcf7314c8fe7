// Tests the decisions of the step `allow_release`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInARollout() {
  const auto nothing = Admitted;
  const auto unseen = [](ClusterView*) {};
  return {
      {"who_may_serve_is_told_the_cluster_first", OnlyStaged(), unseen, kLater,
       "act d-1/releases/admit/7.1 on node-02\n"},
      {"its_answer_counts", With(OnlyStaged(), {Admitting()}), nothing, absl::Seconds(20), ""},
      {"and_what_is_seen", AllStaged(), unseen, absl::Seconds(15), ""},
      {"not_another_release", AllStaged(),
       [](ClusterView* v) {
         Allow(v, kDigest, {kDigest, kOld});
       },
       absl::Seconds(15), ""},
      {"nor_a_rule_that_allows_more", AllStaged(),
       [](ClusterView* v) {
         Allow(v, kOld, {kDigest, kOld, "x"});
       },
       absl::Seconds(15), ""},
      {"what_is_not_seen_for_long_stops_it", AllStaged(), unseen, kLater,
       "stop ACTION_FAILED: the location rule that restricts which release may run cannot be written to the CIB: "
       "jettyfleet-release-web-app.war, the location rule that restricts which release may run, is gone from the CIB: "
       "it was removed, or a pcs command wrote back an older copy of the configuration\n"},
      {"a_refusal_to_tell_stops_it",
       With(OnlyStaged(), {Admitting(), EndedWith(kAdmit, v1::ActionResult::OUTCOME_REFUSED)}), unseen, kLater,
       "stop ACTION_FAILED: the location rule that restricts which release may run cannot be written to the CIB: "
       "node-02: refused\n"},
      {"what_was_lost_is_told_again", With(OnlyStaged(), {Admitting(), Unanswered(kAdmit)}), unseen, kLater,
       "act d-1/releases/admit/7.2 on node-02\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(AllowReleaseInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

}  // namespace
}  // namespace jettyfleet
