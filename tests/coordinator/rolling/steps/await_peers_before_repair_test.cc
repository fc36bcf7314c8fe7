// Tests the decisions of the step `await_peers_before_repair`.
#include "coordinator/rolling/steps/await_peers_before_repair.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/records/repair.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

StepRun WithBrokenPeers(v1::NodeHealth health, absl::Duration now) {
  Situation site = HealthySite(now);
  for (const char* const node : {"node-02", "node-03"}) FailHealthCheck(&site, node);
  return RunStep(kAwaitPeersBeforeRepairStep, RepairAtBaseline(health), site, now);
}

TEST(AwaitPeersBeforeRepairTest, TheLastNodeThatServesStays) {
  EXPECT_TRUE(WithBrokenPeers(v1::NODE_HEALTH_SERVES, kNow).waits());
  EXPECT_EQ(WithBrokenPeers(v1::NODE_HEALTH_SERVES, absl::Minutes(1)).result.code(), v1::RESULT_CODE_TOO_FEW_SERVING);
}

TEST(AwaitPeersBeforeRepairTest, ANodeWithoutClientsNeedsNoPeers) {
  EXPECT_TRUE(WithBrokenPeers(v1::NODE_HEALTH_SICK, kNow).result.done());
}

}  // namespace
}  // namespace jettyfleet
