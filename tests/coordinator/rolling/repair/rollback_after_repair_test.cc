// Tests when a stopped repair is not rolled back.
#include "coordinator/rolling/rollout/rollback.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

TEST(RolloutRepair, IsNotRolledBackBecauseAGateIsClosed) {
  Operation rollout = OperationFrom(Switched(), Noon());
  rollout.spec.mutable_rollout()->set_on_failure(v1::ON_FAILURE_ROLLBACK);
  rollout.stop.emplace().set_cause(v1::StopRequested::CAUSE_GATE);
  rollout.end.emplace().set_state(v1::OPERATION_STATE_FAILED);
  EXPECT_TRUE(WantsRollback(rollout));
  rollout.visits[0].health = v1::NODE_HEALTH_SICK;
  rollout.visits[0].reached[v1::NODE_STEP_HTTP_READY] = Noon();
  EXPECT_FALSE(WantsRollback(rollout));
}

}  // namespace
}  // namespace jettyfleet
