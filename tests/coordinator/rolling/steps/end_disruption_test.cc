// Tests the decisions of the step `end_disruption`.
#include <gmock/gmock.h>

#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/fault.h"
#include "tests/coordinator/rolling/records/returning_node.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

constexpr char kUndo[] = "d-1/node-01/undo/7.1";

std::vector<DecideCase> CasesAfterAnEviction() {
  const auto away = [](ClusterView* v) { GoAway(v); };
  const absl::Duration now = absl::Seconds(32);
  return {
      {"a_rule_seen_gone_is_gone", Returning(v1::NODE_STEP_RESTORE), away, now, "enter node-01 CLUSTER_START\n"},
      {"a_rule_still_there_is_removed_again", Returning(v1::NODE_STEP_RESTORE), Leave, now,
       "undo d-1/node-01/restore/7.2 on node-02\n"},
      {"an_unread_cib_proves_nothing", Returning(v1::NODE_STEP_RESTORE),
       [](ClusterView* v) {
         Leave(v);
         v->nodes["node-02"].fresh.cib = Noon() + absl::Seconds(22);
       },
       now, ""},
  };
}

INSTANTIATE_TEST_SUITE_P(EndDisruptionAfterAnEviction, Decides, testing::ValuesIn(CasesAfterAnEviction()), CaseName);

std::vector<DecideCase> CasesWithAFault() {
  constexpr auto kFreeze = v1::SCENARIO_UNIT_FREEZE;
  const auto nothing = [](ClusterView*) {};
  return {
      {"a_lease_is_undone_on_its_node", Hit(kFreeze, v1::NODE_STEP_RESTORE),
       [](ClusterView* v) {
         HoldFault(v);
         BeDeaf(v);
       },
       kNow, "undo d-1/node-01/undo/7.1 on node-01\n"},
      {"and_has_to_be_seen_gone",
       With(Hit(kFreeze, v1::NODE_STEP_RESTORE), {Issued(
                                                      kUndo, "node-01", "node-01",
                                                      [] {
                                                        v1::Action undo;
                                                        undo.mutable_undo_fault()->set_lease_id(kFault);
                                                        return undo;
                                                      }(),
                                                      true, Noon() + absl::Seconds(12)),
                                                  EndedWith(kUndo, v1::ActionResult::OUTCOME_DONE)}),
       nothing, kNow, "enter node-01 CLUSTER_START\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(EndDisruptionWithAFault, Decides, testing::ValuesIn(CasesWithAFault()), CaseName);

// Version 0.1 moved each node by itself: its operation may have one on its way out while another comes back.
TEST(EndDisruptionTest, WhoIsStillOnItsWayOutKeepsItsRule) {
  Records records = Visiting(v1::NODE_STEP_LEAVE);
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  spec->set_scenario(v1::SCENARIO_ROLLOUT);
  spec->set_min_serving(1);
  spec->mutable_rollout()->set_restart_only(true);
  spec->mutable_rollout()->set_max_unavailable(2);
  const std::string act = "d-1/node-03/act/7.1";
  records.push_back(Entered("node-03", v1::NODE_STEP_ACT));
  records.push_back(
      Issued(act, "node-02", "node-03", EvictAction("node-03", absl::Seconds(80)), false, Noon() + absl::Seconds(14)));
  records.push_back(EndedWith(act, v1::ActionResult::OUTCOME_DONE));
  records.push_back(Entered("node-03", v1::NODE_STEP_RESTORE));
  const auto let_back = [&records] {
    ClusterView view = HealthyView(Noon() + kLater);
    Hold(&view);
    v1::CibFact* const cib = view.nodes["node-02"].report.mutable_cib();
    v1::CibEntryFact rule = cib->ours(0);
    rule.set_id("jettyfleet-d-1-node-03");
    rule.set_node("node-03");
    *cib->add_ours() = rule;
    std::set<std::string> nodes;
    for (const SendAction& sent : Decide(OperationFrom(records, Noon()), view, {}, Noon() + kLater).actions) {
      if (sent.action.has_remove_cib_lease()) nodes.insert(sent.action.remove_cib_lease().node());
    }
    return nodes;
  };
  EXPECT_THAT(let_back(), testing::ElementsAre("node-03"));
  records.push_back(Entered("node-01", v1::NODE_STEP_RESTORE));
  EXPECT_THAT(let_back(), testing::ElementsAre("node-01", "node-03"));
}

}  // namespace
}  // namespace jettyfleet
