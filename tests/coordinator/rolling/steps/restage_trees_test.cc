// Tests the decisions of the step `restage_trees`.
#include "coordinator/rolling/steps/restage_trees.h"

#include <gmock/gmock.h>

#include "common/proto_time.h"
#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

std::string RestagedAfter(absl::Duration delay, v1::ReleaseKind kind) {
  Records records = At(v1::NODE_STEP_GATE);
  RolloutOf(&records)->set_kind(kind);
  for (v1::JournalRecord& record : records) *record.mutable_at() = ToProto(Noon());
  *records.back().mutable_at() = ToProto(Noon() + delay);
  return RunStep(kRestageTreesStep, records, HealthySite(delay), delay).decided;
}

TEST(RestageTreesTest, OnlyATreeThatWasStagedAWhileAgoIsStagedAgain) {
  EXPECT_EQ(RestagedAfter(absl::Minutes(1), v1::RELEASE_KIND_TREE), "act d-1/node-01/restage-1/7.1 on node-01\n");
  EXPECT_EQ(RestagedAfter(absl::Seconds(2), v1::RELEASE_KIND_TREE), "");
  EXPECT_EQ(RestagedAfter(absl::Minutes(1), v1::RELEASE_KIND_FILE), "");
}

}  // namespace
}  // namespace jettyfleet
