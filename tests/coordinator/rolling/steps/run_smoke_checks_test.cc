// Tests the decisions of the step `run_smoke_checks`.
#include "coordinator/rolling/steps/run_smoke_checks.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/records/smoke_test.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

StepRun RunAfter(const Records& test) {
  const Records ready =
      With(Bound(), {Reached("node-01", v1::NODE_STEP_HTTP_READY), Entered("node-01", v1::NODE_STEP_LB_READY)});
  Situation site = SiteWithSmokeTest(kLater);
  Put(&site, v1::LbServerFact::ADMIN_STATE_MAINT, 0);
  return RunStep(kRunSmokeChecksStep, WithSmokeTest(With(ready, test)), site, kLater);
}

TEST(RunSmokeChecksTest, AsksTheNodeForItsTest) {
  EXPECT_EQ(RunAfter({}).decided, "act d-1/node-01/smoke-web/7.1 on node-01\n");
}

TEST(RunSmokeChecksTest, APassedTestReturnsNoServerByItself) {
  const StepRun run = RunAfter(Tested("node-01", "smoke", /*has_passed=*/true));
  EXPECT_TRUE(run.result.done());
  EXPECT_EQ(run.decided, "");
}

TEST(RunSmokeChecksTest, AFailedTestStopsTheOperation) {
  EXPECT_EQ(RunAfter(Tested("node-01", "smoke", /*has_passed=*/false)).result.code(),
            v1::RESULT_CODE_SMOKE_TEST_FAILED);
}

}  // namespace
}  // namespace jettyfleet
