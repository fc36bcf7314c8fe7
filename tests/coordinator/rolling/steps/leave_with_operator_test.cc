// Tests the decisions of the step `leave_with_operator`.
#include "coordinator/rolling/steps/leave_with_operator.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/records/task.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

TEST(LeaveWithOperatorTest, EndsTheLeasedStandbyAndReturnsNoServer) {
  const Records records = With(ByHand(TaskUnderWay()), {Entered("node-01", v1::NODE_STEP_RESTORE)});
  Situation site = HealthySite(absl::Minutes(2));
  RunTask(&site);
  Hold(&site);
  EXPECT_EQ(RunStep(kLeaveWithOperatorStep, records, site, absl::Minutes(2)).decided,
            "undo d-1/node-01/restore/7.1 on node-02\n");
}

}  // namespace
}  // namespace jettyfleet
