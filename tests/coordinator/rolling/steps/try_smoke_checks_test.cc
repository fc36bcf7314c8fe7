// Tests the decisions of the step `try_smoke_checks`.
#include "coordinator/rolling/steps/try_smoke_checks.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/records/smoke_test.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

StepRun RunAfterTrials(bool has_first_passed, bool have_others_passed) {
  Records records = With(WithSmokeTest(PlannedOnly()), Tested("node-01", "trial", has_first_passed));
  for (const char* const node : {"node-02", "node-03"})
    records = With(records, Tested(node, "trial", have_others_passed));
  return RunStep(kTrySmokeChecksStep, records, SiteWithSmokeTest(kNow), kNow);
}

TEST(TrySmokeChecksTest, TriesTheTestOnAllNodesAtOnce) {
  EXPECT_EQ(RunStep(kTrySmokeChecksStep, WithSmokeTest(PlannedOnly()), SiteWithSmokeTest(kNow), kNow).decided,
            "act d-1/node-01/trial-web/7.1 on node-01\nact d-1/node-02/trial-web/7.1 on node-02\n"
            "act d-1/node-03/trial-web/7.1 on node-03\n");
}

TEST(TrySmokeChecksTest, SendsFrontPagesAloneOnlyToAgentsThatKnowThem) {
  Situation site = SiteWithSmokeTest(kNow);
  site.description.mutable_resources(0)->clear_smoke_test();
  site.description.clear_traffic();
  site.nodes["node-02"].counts_responses = true;
  EXPECT_EQ(RunStep(kTrySmokeChecksStep, WithSmokeTest(PlannedOnly()), site, kNow).decided,
            "act d-1/node-02/trial-web/7.1 on node-02\n");
}

TEST(TrySmokeChecksTest, RefusesOnlyATestThatPassesNowhere) {
  EXPECT_EQ(RunAfterTrials(false, false).result.code(), v1::RESULT_CODE_SMOKE_TEST_FAILED_BEFORE_CHANGE);
  EXPECT_TRUE(RunAfterTrials(false, true).result.done());
}

}  // namespace
}  // namespace jettyfleet
