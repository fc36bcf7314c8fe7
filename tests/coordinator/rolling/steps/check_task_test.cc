// Tests the decisions of the step `check_task`.
#include <gmock/gmock.h>

#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/task.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

TEST(CheckTaskTest, TheGatesTimeBeginsWithThePlansEnd) {
  const absl::Time answered = Noon() + absl::Minutes(4);
  const Records records = With(AllPlanned(PlanWithReboot(), answered), {Entered("node-01", v1::NODE_STEP_GATE)});
  const auto unseen = [](Situation* situation) {
    for (auto& [name, host] : situation->nodes) host.fresh = {Noon(), Noon(), Noon(), Noon(), Noon()};
  };
  EXPECT_EQ(Decided(records, absl::Minutes(4) + absl::Seconds(20), unseen), "");
  EXPECT_THAT(Decided(records, absl::Minutes(4) + absl::Seconds(31), unseen), HasSubstr("stop GATE"));
}

TEST(CheckTaskTest, APlanFromBeforeALongAbsenceIsMadeAnew) {
  const Records records =
      With(AllPlanned(PlanWithReboot()), {Entered("node-01", v1::NODE_STEP_GATE), Resumed(absl::Minutes(20))});
  EXPECT_EQ(Decided(records, absl::Minutes(20) + absl::Seconds(1), [](Situation*) {}),
            "act d-1/node-01/plan/7.2 on node-01\n");
}

}  // namespace
}  // namespace jettyfleet
