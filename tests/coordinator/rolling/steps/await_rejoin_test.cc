// Tests the decisions of the step `await_rejoin`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/node_loss.h"

namespace jettyfleet {
namespace {

// The fenced node serves again, as far as its instance tells.
Records Home() {
  Records more = {Reached("node-01", v1::NODE_STEP_NOTICED), Reached("node-01", v1::NODE_STEP_LEAVE),
                  Entered("node-01", v1::NODE_STEP_RESTORE), Entered("node-01", v1::NODE_STEP_CLUSTER_START)};
  for (const v1::NodeStep step : {v1::NODE_STEP_CLUSTER_START, v1::NODE_STEP_UNIT_ACTIVE, v1::NODE_STEP_PORT_BOUND,
                                  v1::NODE_STEP_HTTP_READY, v1::NODE_STEP_CLUSTER_IDLE, v1::NODE_STEP_LB_READY}) {
    more.push_back(Reached("node-01", step));
  }
  more.push_back(Entered("node-01", v1::NODE_STEP_CLUSTER_IDLE));
  return Left(v1::SCENARIO_NODE_CRASH, more);
}

std::vector<DecideCase> CasesWithANodeLoss() {
  const auto nothing = [](ClusterView*) {};
  return {
      {"and_audited_once_it_is_whole", Home(), nothing, absl::Seconds(29), "enter node-01 AUDIT\n"},
      {"not_while_it_is_joining", Home(), [](ClusterView* v) { Node01(v)->set_pending(true); }, absl::Seconds(29), ""},
      {"not_while_it_is_off_and_its_instance_stays_elsewhere", Home(),
       [](ClusterView* v) { Node01(v)->set_online(false); }, absl::Seconds(29), ""},
      {"not_by_what_was_seen_before", Home(), [](ClusterView* v) { v->nodes["node-02"].fresh.cluster = Noon(); },
       absl::Seconds(29), ""},
  };
}

INSTANTIATE_TEST_SUITE_P(AwaitRejoinWithANodeLoss, Decides, testing::ValuesIn(CasesWithANodeLoss()), CaseName);

}  // namespace
}  // namespace jettyfleet
