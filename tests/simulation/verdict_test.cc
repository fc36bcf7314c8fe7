// Shows in simulated rollouts that neither a failure of the entire site nor a long first start is blamed on the
// release.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "tests/simulation/checker.h"
#include "tests/simulation/sim_world.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

struct RolloutRun {
  // This has the end of each operation, so a rollback adds a second entry.
  std::vector<v1::OperationEnded> ends;
  std::vector<std::string> evicted;
  absl::Duration length;
};

RolloutRun RunRolloutOn(SimSetup setup) {
  setup.scenario = v1::SCENARIO_ROLLOUT;
  SimWorld world(setup);
  world.Run();
  // The invariants are those of a single operation, to which readmission adds its own.
  if (!setup.has_readmission) {
    EXPECT_THAT(CheckHistory(world.history(), /*must_end=*/true), IsEmpty());
  }
  RolloutRun run;
  for (const HistoryEvent& event : world.history().events()) {
    if (event.kind != HistoryEvent::kDurable) continue;
    run.length = event.at - SimWorld::Start();
    if (event.record.has_operation_ended()) run.ends.push_back(event.record.operation_ended());
    const v1::ActionIssued& issued = event.record.action_issued();
    if (issued.action().has_evict_node()) run.evicted.push_back(issued.node());
  }
  return run;
}

TEST(Verdict, AShortOutageAtAnyTimeOnlyDelaysTheRollout) {
  for (const int clients : {0, 4}) {
    for (absl::Duration after = absl::Seconds(4); after < absl::Seconds(70); after += absl::Milliseconds(700)) {
      const RolloutRun run = RunRolloutOn(
          {.outage_after = after, .outage_lasts = absl::Seconds(12), .clients = {.requests_per_second = clients}});
      ASSERT_THAT(run.ends, SizeIs(1)) << after << ": " << run.ends[0].reason();
      EXPECT_EQ(run.ends[0].state(), v1::OPERATION_STATE_PASSED) << after << ": " << run.ends[0].reason();
    }
  }
}

TEST(Verdict, ALongOutagePausesTheRolloutWithoutARollback) {
  const RolloutRun run = RunRolloutOn(
      {.outage_after = absl::Seconds(20), .outage_lasts = absl::Minutes(4), .clients = {.requests_per_second = 4}});
  ASSERT_THAT(run.ends, SizeIs(1));
  EXPECT_EQ(run.ends[0].code(), v1::RESULT_CODE_SITE_PROBLEM);
  EXPECT_THAT(run.ends[0].remark_codes(), Contains(v1::REMARK_CODE_PAUSED_AFTER_FAILURE));
  EXPECT_THAT(run.ends[0].kept_out(), IsEmpty());
}

TEST(Verdict, AMigrationOutlastsTheStepDeadlineAndTheLease) {
  const RolloutRun run = RunRolloutOn({.migration_time = absl::Minutes(6)});
  ASSERT_THAT(run.ends, SizeIs(1));
  EXPECT_EQ(run.ends[0].state(), v1::OPERATION_STATE_PASSED) << run.ends[0].reason();
  EXPECT_GT(run.length, absl::Minutes(6));
}

TEST(Verdict, AStartThatOutlastsItsDeadlineIsLeftRunning) {
  const RolloutRun run = RunRolloutOn({.migration_time = absl::Minutes(11), .has_readmission = true});
  ASSERT_THAT(run.ends, SizeIs(1));
  EXPECT_EQ(run.ends[0].code(), v1::RESULT_CODE_STILL_STARTING);
  EXPECT_THAT(run.ends[0].reason(), HasSubstr("still starting after 10m (--start-deadline)"));
  EXPECT_THAT(run.evicted, SizeIs(1));
  EXPECT_THAT(run.ends[0].kept_out(), ElementsAre(run.evicted[0]));
}

TEST(Verdict, AReleaseThatAnswersWithAnErrorGetsNoMoreTime) {
  const RolloutRun run = RunRolloutOn({.archive_is_bad = true, .migration_time = absl::Seconds(1)});
  ASSERT_THAT(run.ends, SizeIs(2));
  EXPECT_THAT(run.ends[0].reason(), HasSubstr("had not recovered 1m after"));
  EXPECT_EQ(run.ends[1].state(), v1::OPERATION_STATE_PASSED);
}

}  // namespace
}  // namespace jettyfleet
