// Tests how waits are worded, and when a log of progress announces them.
#include "common/render/wait_view.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "absl/time/time.h"

namespace jettyfleet {
namespace {

v1::OperationReport WaitingFor(const std::string& reason, v1::OperationState state = v1::OPERATION_STATE_RUNNING) {
  v1::OperationReport report;
  report.set_state(state);
  report.add_waits()->set_reason(reason);
  return report;
}

// Feeds the report once a second for half a minute, and returns the seconds in which a line was due.
std::vector<int> SecondsWithLines(const v1::OperationReport& report) {
  WaitAnnouncer announcer;
  std::vector<int> seconds;
  for (int second = 0; second < 30; ++second) {
    const bool has_other_output = second == 0;
    if (!announcer.LinesToPrint(report, has_other_output, absl::FromUnixSeconds(second)).empty())
      seconds.push_back(second);
  }
  return seconds;
}

TEST(WaitViewTest, ALineHasTheNodeTheProgressAndTheLimit) {
  v1::OperationReport report = WaitingFor("watching real traffic");
  EXPECT_THAT(WaitLines(report.waits()), testing::ElementsAre("watching real traffic"));
  v1::Wait* const wait = report.mutable_waits(0);
  wait->set_node("node-02");
  wait->set_done(120);
  wait->set_needed(200);
  wait->set_unit("requests");
  wait->mutable_time_left()->set_seconds(80);
  EXPECT_THAT(WaitLines(report.waits()),
              testing::ElementsAre("node-02: watching real traffic, 120 of 200 requests, at most 1m20s more"));
}

TEST(WaitViewTest, ALongWaitIsRepeatedWithinTenSeconds) {
  EXPECT_THAT(SecondsWithLines(WaitingFor("watching real traffic")), testing::ElementsAre(2, 10, 18, 26));
}

TEST(WaitViewTest, APauseIsAnnouncedOnce) {
  EXPECT_THAT(SecondsWithLines(WaitingFor("waiting for an operator", v1::OPERATION_STATE_PAUSED)),
              testing::ElementsAre(2));
}

}  // namespace
}  // namespace jettyfleet
