// Tests when a stopped repair is not rolled back.
#include "coordinator/rolling/abort/consequence.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

TEST(RolloutRepair, IsNotRolledBackBecauseAGateIsClosed) {
  Operation rollout = OperationFrom(Switched(), Noon());
  rollout.spec.mutable_rollout()->set_on_failure(v1::ON_FAILURE_ROLLBACK);
  v1::StopRequested stop;
  stop.set_cause(v1::StopRequested::CAUSE_GATE);
  stop.set_code(v1::RESULT_CODE_GATE_CLOSED);
  EXPECT_EQ(DecideConsequence(stop, rollout, {}, {}, Noon()).next(), v1::Consequence::NEXT_ROLLBACK);
  rollout.visits[0].health = v1::NODE_HEALTH_SICK;
  rollout.visits[0].reached[v1::NODE_STEP_HTTP_READY] = Noon();
  EXPECT_EQ(DecideConsequence(stop, rollout, {}, {}, Noon()).next(), v1::Consequence::NEXT_STOP);
}

}  // namespace
}  // namespace jettyfleet
