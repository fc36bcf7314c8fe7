#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

TEST(WaveViewTest, AClusterWithNothingToGoBackToCountsAsPassedAndIsNamed) {
  v1::FleetOperation operation;
  operation.set_id("fr-2");
  operation.set_waves(1);
  v1::FleetPart& part = *operation.add_parts();
  part.set_cluster("green");
  part.set_wave(1);
  part.set_state(v1::OPERATION_STATE_PASSED);
  part.set_nothing_to_do(true);
  part.set_detail("taken back already");
  const std::string text = RenderFleet(operation, false);
  EXPECT_THAT(text, HasSubstr("green"));
  EXPECT_THAT(text, HasSubstr("nothing to do"));
  EXPECT_THAT(text, HasSubstr("taken back already"));
  EXPECT_THAT(text, testing::ContainsRegex("1 of 1 +1 +1 +0 +0 +0"));
}

TEST(WaveViewTest, AClusterHasNotFailedBeforeItsOperationHasEnded) {
  v1::FleetOperation operation;
  operation.set_waves(1);
  for (const v1::OperationState state :
       {v1::OPERATION_STATE_PAUSED, v1::OPERATION_STATE_RESTORING, v1::OPERATION_STATE_REFUSED}) {
    v1::FleetPart& part = *operation.add_parts();
    part.set_wave(1);
    part.set_state(state);
  }
  EXPECT_THAT(RenderFleet(operation, false), testing::ContainsRegex("1 of 1 +3 +0 +1 +2 +0"));
}

}  // namespace
}  // namespace jettyfleet
