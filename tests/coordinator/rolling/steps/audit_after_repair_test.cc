// Tests the decisions of the step `audit_after_repair`.
#include "coordinator/rolling/steps/audit_after_repair.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/records/repair.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

TEST(AuditAfterRepairTest, AuditsOnlyOnceNoOtherNodeIsBroken) {
  Situation site = HealthySite(kAfterRepair);
  const Records records = RepairedUntil(v1::NODE_STEP_AUDIT);
  EXPECT_THAT(RunStep(kAuditAfterRepairStep, records, site, kAfterRepair).decided,
              testing::HasSubstr("act d-1/node-01/after-node-03"));

  FailHealthCheck(&site, "node-03");
  const StepRun skipped = RunStep(kAuditAfterRepairStep, records, site, kAfterRepair);
  EXPECT_TRUE(skipped.result.done());
  EXPECT_EQ(skipped.decided, "");
}

}  // namespace
}  // namespace jettyfleet
