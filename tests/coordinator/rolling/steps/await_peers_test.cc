// Tests the decisions of the step `await_peers`.
#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInADrill() {
  return {
      {"gives_back_when_the_others_serve",
       [] {
         auto records = Visiting(v1::NODE_STEP_LEAVE);
         records.push_back(Reached("node-01", v1::NODE_STEP_LEAVE));
         return records;
       }(),
       Leave, absl::Seconds(21), "enter node-01 RESTORE\n"},
      {"waits_for_the_others_answer",
       [] {
         auto records = Visiting(v1::NODE_STEP_LEAVE);
         records.push_back(Reached("node-01", v1::NODE_STEP_LEAVE));
         return records;
       }(),
       [](ClusterView* v) {
         Leave(v);
         for (const char* node : {"node-02", "node-03"}) v->nodes[node].fresh.http = Noon() + absl::Seconds(15);
       },
       absl::Seconds(21), ""},
  };
}

INSTANTIATE_TEST_SUITE_P(AwaitPeersInADrill, Decides, testing::ValuesIn(CasesInADrill()), CaseName);

TEST(AwaitPeersTest, ARollbackDoesNotClaimThatTheOthersServe) {
  ClusterView view = HealthyView(Noon() + kLater);
  LeaveGivenBack(&view);
  const Decision decision = Decide(OperationFrom(GivenBack(), Noon()), view, {}, Noon() + kLater);
  ASSERT_EQ(Show(decision), "enter node-01 RESTORE\n");
  EXPECT_EQ(decision.records[0].step_entered().remark(), "the instance has stopped");
}

}  // namespace
}  // namespace jettyfleet
