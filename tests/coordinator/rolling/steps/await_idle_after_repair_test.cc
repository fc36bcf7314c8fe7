// Tests the decisions of the step `await_idle_after_repair`.
#include "coordinator/rolling/steps/await_idle_after_repair.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/records/repair.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

TEST(AwaitIdleAfterRepairTest, RecordsTheEndOfRepairsOnce) {
  const Situation site = HealthySite(kAfterRepair);
  Records records = RepairedUntil(v1::NODE_STEP_CLUSTER_IDLE);
  EXPECT_EQ(RunStep(kAwaitIdleAfterRepairStep, records, site, kAfterRepair).decided, "reach REPAIRS_DONE\n");
  records.push_back(Reached("node-01", v1::NODE_STEP_REPAIRS_DONE));
  EXPECT_TRUE(RunStep(kAwaitIdleAfterRepairStep, records, site, kAfterRepair).result.done());
}

TEST(AwaitIdleAfterRepairTest, WaitsForPacemakerUnlessAnotherNodeIsStillBroken) {
  Situation site = HealthySite(kAfterRepair);
  Dc(&site)->set_idle(v1::ANSWER_NO);
  Records records = RepairedUntil(v1::NODE_STEP_CLUSTER_IDLE);
  std::erase_if(records, [](const v1::JournalRecord& record) {
    return record.milestone_reached().step() == v1::NODE_STEP_CLUSTER_IDLE;
  });
  EXPECT_TRUE(RunStep(kAwaitIdleAfterRepairStep, records, site, kAfterRepair).waits());

  FailHealthCheck(&site, "node-03");
  const StepRun run = RunStep(kAwaitIdleAfterRepairStep, records, site, kAfterRepair);
  EXPECT_TRUE(run.result.done());
  EXPECT_EQ(run.decided, "") << "the repairs are not over";
}

}  // namespace
}  // namespace jettyfleet
