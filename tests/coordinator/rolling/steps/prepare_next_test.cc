// Tests the decisions of the step `prepare_next`.
#include "coordinator/rolling/steps/prepare_next.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

std::string Predicted(const Records& records) {
  return RunStep(kPrepareNextStep, records, HealthySite(kLater), kLater).decided;
}

TEST(PrepareNextTest, PredictsTheNextNodeOncePacemakerIsIdle) {
  const Records returning = Visiting(v1::NODE_STEP_LEAVE);
  EXPECT_EQ(Predicted(returning), "");
  EXPECT_EQ(Predicted(With(returning, {Reached("node-01", v1::NODE_STEP_CLUSTER_IDLE)})),
            "act d-1/node-03/predict/7.1 on node-02\n");
}

TEST(PrepareNextTest, PredictsNothingBeforeABakeTime) { EXPECT_EQ(Predicted(Bound()), ""); }

}  // namespace
}  // namespace jettyfleet
