// Tests the decisions of the step `hand_over`.
#include <gmock/gmock.h>

#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/task.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(HandOverTest, APersonHasNoProgramThatCouldBeAsked) {
  Records records = PatchNightBegun();
  EXPECT_EQ(Decided(ByHand(records), absl::Seconds(10), [](Situation*) {}), "enter node-01 GATE\n");
  const auto share = [](Situation* s) { s->shared_directory = "/srv/sessions is one directory"; };
  const Records at_gate = With(records, {Entered("node-01", v1::NODE_STEP_GATE)});
  EXPECT_THAT(Decided(ByHand(at_gate), absl::Seconds(10), share), HasSubstr("enter node-01 BASELINE"));
}

TEST(HandOverTest, ANodeIsAPersonsOnceItHasLeftTheMembership) {
  EXPECT_THAT(Decided(ByHand(TaskUnderWay()), absl::Minutes(2), RunTask), HasSubstr("enter node-01 RESTORE"));
  const auto is_still_seen = [](Situation* situation) {
    RunTask(situation);
    InEveryView(situation, [](v1::ClusterFact* fact) { fact->mutable_nodes(0)->set_online(true); });
  };
  EXPECT_THAT(Decided(ByHand(TaskUnderWay()), absl::Minutes(2), is_still_seen), Not(HasSubstr("enter")));
}

}  // namespace
}  // namespace jettyfleet
