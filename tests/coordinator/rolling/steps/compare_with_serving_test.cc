// Tests the decisions of the step `compare_with_serving`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/catch_up.h"

namespace jettyfleet {
namespace {

Records Replaced() { return Compared(Compared(PlannedFor(), "node-01", kSitesOwn), "node-02", kSitesOwn); }

Records Keeping(Records records) {
  v1::NodeContent* const kept = records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->add_back_to();
  kept->set_node("node-03");
  kept->set_sha256(kSitesOwn);
  return records;
}

std::vector<DecideCase> CasesInACatchUp() {
  return {
      {"a_serving_node_is_read_first", PlannedFor(), HeldBack, kCatchingUp,
       "act d-1/node-01/compare-1/7.1 on node-01\n"},
      {"or_another_if_its_agent_is_away", PlannedFor(),
       [](ClusterView* v) {
         HeldBack(v);
         v->nodes["node-01"].connected = false;
       },
       kCatchingUp, "act d-1/node-02/compare-1/7.1 on node-02\n"},
      {"the_node_is_read_if_the_release_was_replaced", Replaced(), HeldBack, kCatchingUp,
       "act d-1/node-03/compare-1/7.1 on node-03\n"},
      {"the_same_files_need_no_staging", Compared(Replaced(), "node-03", kSitesOwn), HeldBack, kCatchingUp,
       "enter node-03 GATE\n"},
      {"the_replaced_release_is_held_back", Compared(Replaced(), "node-03", kServed), HeldBack, kCatchingUp,
       "stop GATE: the serving nodes no longer have the release that jettyfleet deployed to /srv/app.war, and node-03 "
       "does not have theirs; copy their files to it, and run 'jettyfleet node back node-03'\n"},
      {"files_to_keep_are_neither_compared_nor_staged", Keeping(PlannedFor()), HeldBack, kCatchingUp,
       "enter node-03 GATE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(CompareWithServingInACatchUp, Decides, testing::ValuesIn(CasesInACatchUp()), CaseName);

}  // namespace
}  // namespace jettyfleet
