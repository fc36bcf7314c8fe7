// Tests the decisions of the step `standby`.
#include "coordinator/rolling/steps/standby.h"

#include <gmock/gmock.h>

#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

TEST(StandbyTest, AsksTheDcForAStandbyThatExpires) {
  Records records = Visiting(v1::NODE_STEP_ACT);
  records[0].mutable_operation_began()->mutable_spec()->set_scenario(v1::SCENARIO_STANDBY);
  const Operation operation = OperationFrom(records, Noon());
  Situation site = HealthySite(kNow);
  Put(&site, v1::LbServerFact::ADMIN_STATE_MAINT, 0);
  StepContext context(operation, site, site, Noon() + kNow);
  EXPECT_TRUE(kStandbyStep.run(operation.visits.back(), &context).ends_decision());

  const Decision decision = context.Take();
  ASSERT_EQ(Show(decision), "act d-1/node-01/act/7.1 on node-02\n");
  const v1::StandbyNode& standby = decision.actions[0].action.standby_node();
  EXPECT_EQ(standby.node(), "node-01");
  EXPECT_GT(standby.duration().seconds(), 0);
  EXPECT_TRUE(standby.ends_in_silence());
  EXPECT_FALSE(standby.renews());
}

}  // namespace
}  // namespace jettyfleet
