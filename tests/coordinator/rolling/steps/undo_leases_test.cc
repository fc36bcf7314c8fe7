// Tests the decisions of the step `undo_leases`.
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInAStoppedDrill() {
  const auto leaving = Visiting(v1::NODE_STEP_LEAVE);
  const auto stopped = [leaving](v1::StopRequested::Cause cause) {
    auto records = leaving;
    records.push_back(Stopped(cause));
    return records;
  };
  return {
      {"a_rule_that_came_back_is_removed_before_the_lock_is_released",
       [stopped] {
         auto records = stopped(v1::StopRequested::CAUSE_CLUSTER);
         v1::JournalRecord ended;
         ended.mutable_node_ended()->mutable_report()->set_node("node-01");
         records.push_back(ended);
         return records;
       }(),
       [](ClusterView* v) {
         v1::CibEntryFact* rule = v->nodes["node-02"].report.mutable_cib()->add_ours();
         rule->set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
         rule->set_id("jettyfleet-d-1-node-01");
       },
       absl::Seconds(21), "undo d-1/node-01/restore/7.1 on node-02\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(UndoLeasesInAStoppedDrill, Decides, testing::ValuesIn(CasesInAStoppedDrill()), CaseName);

}  // namespace
}  // namespace jettyfleet
