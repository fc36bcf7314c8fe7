// Tests the decisions of the step `stop_probe`.
#include "coordinator/rolling/steps/stop_probe.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

TEST(StopProbeTest, WaitsALimitedTimeForTheLastRequests) {
  Situation site = HealthySite(kNow);
  site.traffic.running = true;
  const StepRun stopping = RunStep(kStopProbeStep, AllVisited(), site, kNow);
  EXPECT_TRUE(stopping.waits());
  EXPECT_EQ(stopping.decided, "traffic stop\n");
  site.traffic_stopped_at = Noon() + kNow;
  EXPECT_TRUE(RunStep(kStopProbeStep, AllVisited(), site, stopping.result.wait().until - Noon()).result.done());
}

// Prometheus or an extended bake time can keep the operation from this step for minutes.
TEST(StopProbeTest, TheTimeBeginsWhenTheProbeIsStopped) {
  const absl::Duration late = kNow + absl::Minutes(5);
  Situation site = HealthySite(late);
  site.traffic.running = true;
  EXPECT_TRUE(RunStep(kStopProbeStep, AllVisited(), site, late).waits());
}

TEST(StopProbeTest, TheLastRequestsCountAgainstTheBudget) {
  Situation site = HealthySite(kLater);
  site.traffic.windows[""].set_failures(1);
  EXPECT_EQ(RunStep(kStopProbeStep, AllVisited(), site, kLater).result.code(), v1::RESULT_CODE_BUDGET_EXCEEDED);
}

}  // namespace
}  // namespace jettyfleet
