// Tests the decisions of the step `withdraw_held_nodes`.
#include "coordinator/rolling/steps/withdraw_held_nodes.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

std::string WithdrawnAfter(v1::StopRequested::Cause cause, const Situation& site) {
  v1::JournalRecord ended;
  ended.mutable_node_ended()->mutable_report()->set_node("node-01");
  const char* const undrain = "d-1/node-01/ready-lb/7.1";
  const v1::Action ready = ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_READY);
  const Records records =
      With(Bound(), {Entered("node-01", v1::NODE_STEP_LB_READY),
                     Issued(undrain, "lb-01", "node-01", ready, /*undo=*/true, Noon() + absl::Seconds(35)),
                     EndedWith(undrain, v1::ActionResult::OUTCOME_DONE), ended, Stopped(cause)});
  return RunStep(kWithdrawHeldNodesStep, records, site, kLater).decided;
}

TEST(WithdrawHeldNodesTest, TakesTheUpdatedNodeOutOnlyIfTheReleaseIsSuspect) {
  EXPECT_THAT(WithdrawnAfter(v1::StopRequested::CAUSE_BUDGET, HealthySite(kLater)),
              testing::AllOf(testing::HasSubstr("act d-1/node-01/keep"), testing::HasSubstr("on lb-01")));
  EXPECT_EQ(WithdrawnAfter(v1::StopRequested::CAUSE_OPERATOR, HealthySite(kLater)), "");
}

TEST(WithdrawHeldNodesTest, LeavesTheOnlyNodeThatServes) {
  Situation site = HealthySite(kLater);
  for (const char* const node : {"node-02", "node-03"})
    site.nodes[node].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
  EXPECT_EQ(WithdrawnAfter(v1::StopRequested::CAUSE_BUDGET, site), "");
}

}  // namespace
}  // namespace jettyfleet
