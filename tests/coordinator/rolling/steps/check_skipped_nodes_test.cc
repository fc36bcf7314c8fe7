// Tests the decisions of the step `check_skipped_nodes`.
#include "coordinator/rolling/steps/check_skipped_nodes.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

TEST(CheckSkippedNodesTest, ASkippedNodeFailsARollbackUnlessTheReleaseRuleKeepsItOut) {
  Records records = Back(Visited());
  Situation site = HealthySite(kLater);
  EXPECT_TRUE(RunStep(kCheckSkippedNodesStep, records, site, kLater).result.done());

  records.back().mutable_node_ended()->mutable_report()->set_problem("its agent is not connected");
  const StepResult failed = RunStep(kCheckSkippedNodesStep, records, site, kLater).result;
  EXPECT_EQ(failed.code(), v1::RESULT_CODE_NODES_SKIPPED);
  EXPECT_THAT(std::string(failed.text()), testing::HasSubstr("node-01"));

  Dc(&site)->mutable_nodes(0)->set_online(false);
  EXPECT_TRUE(RunStep(kCheckSkippedNodesStep, records, site, kLater).result.done());
}

}  // namespace
}  // namespace jettyfleet
