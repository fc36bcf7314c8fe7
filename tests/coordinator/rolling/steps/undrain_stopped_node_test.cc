// Tests the decisions of the step `undrain_stopped_node`.
#include <gmock/gmock.h>

#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/task.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

// Its lease would end some day, and HAProxy would send clients to a node without power.
TEST(UndrainStoppedNodeTest, HaproxySeesAPersonsNodeDownBeforeItsLeaseEnds) {
  v1::JournalRecord restores = Entered("node-01", v1::NODE_STEP_RESTORE);
  *restores.mutable_at() = ToProto(Noon() + absl::Minutes(2));
  const Records restoring = With(ByHand(TaskUnderWay()), {restores});
  const std::string decided = Decided(restoring, absl::Minutes(2), RunTask);
  EXPECT_THAT(decided, AllOf(HasSubstr("act d-1/node-01/check-lb/7.1 on lb-01"), Not(HasSubstr("undo"))));
}

}  // namespace
}  // namespace jettyfleet
