// Shows that an audit waits for a busy node for as long as the operator allows.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "absl/time/time.h"
#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/sim_world.h"

namespace jettyfleet {
namespace {

// Returns a deployment in which no new report of the node's CIB arrives for `busy_for` after the first audit begins.
SimSetup DeploymentWithABusyNode(const std::string& node, absl::Duration busy_for) {
  const auto decide = [node, busy_for](const Operation& operation, ClusterView view, const OperationInput& input,
                                       absl::Time now) {
    if (operation.id == kSimOperation && !operation.visits.empty()) {
      const absl::Time audited_at = operation.visits.front().Entered(v1::NODE_STEP_AUDIT);
      absl::Time& reported_at = view.nodes.at(node).fresh.cib;
      if (now < audited_at + busy_for) reported_at = std::min(reported_at, audited_at - absl::Milliseconds(1));
    }
    return Decide(operation, view, input, now);
  };
  return {.scenario = v1::SCENARIO_ROLLOUT, .decide = decide};
}

// Returns how long the operation went on after it was asked to stop.
absl::Duration TimeToStop(const SimWorld& world) {
  absl::Time stopped_at = absl::InfinitePast();
  for (const HistoryEvent& event : world.history().events()) {
    if (event.record.has_stop_requested()) stopped_at = event.at;
    if (event.record.has_operation_ended()) return event.at - stopped_at;
  }
  return absl::InfiniteDuration();
}

TEST(BusyNode, DoesNotFailAGoodReleaseWithinTheGateDeadline) {
  SimWorld world(DeploymentWithABusyNode("node-01", absl::Minutes(2)));
  *world.spec().mutable_gate_deadline() = ToProto(absl::Minutes(3));
  world.Run();
  EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), testing::IsEmpty());
  EXPECT_EQ(world.outcome(), v1::OPERATION_STATE_PASSED);
}

TEST(BusyNode, IsNotGivenTheGateDeadlineAgainAfterTheFailure) {
  SimWorld world(DeploymentWithABusyNode("node-01", absl::Hours(1)));
  *world.spec().mutable_gate_deadline() = ToProto(absl::Minutes(3));
  world.Run();
  EXPECT_EQ(world.outcome(), v1::OPERATION_STATE_FAILED);
  EXPECT_LT(TimeToStop(world), absl::Minutes(1));
}

TEST(BusyNode, DelaysNoAbortByTheGateDeadline) {
  const auto time_to_abort = [](const std::string& node, absl::Duration gate_deadline) {
    SimWorld world(DeploymentWithABusyNode(node, absl::Hours(1)));
    *world.spec().mutable_gate_deadline() = ToProto(gate_deadline);
    world.events().After(absl::Seconds(90), [&world] { world.Abort(); });
    world.Run();
    EXPECT_EQ(world.outcome(), v1::OPERATION_STATE_ABORTED);
    return TimeToStop(world);
  };
  for (const char* const node : {"node-01", "node-02"}) {
    EXPECT_EQ(time_to_abort(node, absl::Minutes(3)), time_to_abort(node, absl::Minutes(6))) << node;
  }
}

}  // namespace
}  // namespace jettyfleet
