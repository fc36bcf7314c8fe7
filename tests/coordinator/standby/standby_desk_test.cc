#include "coordinator/server/standby/standby_desk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "common/render/fleet_views.h"
#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/journal/memory_note_store.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class StandbyDeskTest : public testing::Test {
 protected:
  // A coordinator that starts on `host`, on the disk that the others had.
  std::unique_ptr<StandbyDesk> StartOn(const std::string& host) {
    StandbyDesk::Own own = {.host = host, .version = "0.10.0", .has_standby = true, .drilled = "", .known = {}};
    for (const std::string& one : {host, std::string(host == "ops-01" ? "ops-02" : "ops-01")}) {
      v1::CoordinatorHost* const known = own.known.add_hosts();
      known->set_host(one);
      known->set_version(own.version);
      known->mutable_moved_at()->set_seconds(1'800'000'000);
    }
    auto desk = std::make_unique<StandbyDesk>(
        core_, core_, notes_, clock_, std::move(own),
        StandbyDesk::Hands{.note = [this](const std::string& text) { noted_.push_back(text); },
                           .notify = [this](const std::string& text) { notified_.push_back(text); },
                           .busy = [this] { return busy_; },
                           .calendar = [](const std::string&, absl::Time) { return std::vector<OpeningTime>(); }});
    EXPECT_TRUE(desk->Open().ok());
    desk->Start();
    return desk;
  }

  static v1::StandbyReport Report(const std::string& host) {
    v1::StandbyReport report;
    report.set_host(host);
    report.set_version("0.10.0");
    report.set_takes_over(v1::ANSWER_YES);
    return report;
  }

  static bool IsToTakeOver(StandbyDesk& desk, const v1::StandbyReport& report) {
    v1::ReportStandbyResponse response;
    desk.OnReport(report, &response);
    return response.take_over();
  }

  std::string Refusal(StandbyDesk& desk) {
    v1::Takeover takeover;
    return std::string(desk.Begin("operator alice", "a look", &takeover).message());
  }

  FakeClock clock_;
  CoreLoop core_{clock_};
  MemoryNoteStore notes_;
  std::vector<std::string> noted_;
  std::vector<std::string> notified_;
  std::vector<std::string> busy_;
};

TEST_F(StandbyDeskTest, ADrillMovesItToAHostThatCanTakeOver) {
  const auto first = StartOn("ops-01");
  EXPECT_FALSE(IsToTakeOver(*first, Report("ops-02")));
  v1::Takeover takeover;
  ASSERT_TRUE(first->Begin("operator alice", "a look", &takeover).ok());
  EXPECT_EQ(takeover.to(), "ops-02");
  EXPECT_FALSE(IsToTakeOver(*first, Report("ops-03"))) << "another one was chosen";
  EXPECT_TRUE(IsToTakeOver(*first, Report("ops-02")));
  EXPECT_THAT(Refusal(*first), HasSubstr("already moving to ops-02"));
  clock_.Advance(absl::Seconds(12));
  const auto second = StartOn("ops-02");
  EXPECT_THAT(noted_, ElementsAre("coordinator drill: ops-02 will take over from ops-01",
                                  "coordinator drill passed: ops-02 took over 12s after ops-01 was told to hand over"));
  EXPECT_THAT(CoordinatorHostsText(second->Describe()),
              HasSubstr("has also run on ops-01; last drill 2025-11-23 12:13:20Z: ops-02 took over after 12.0s"));
  // A later restart is no second pass.
  noted_.clear();
  StartOn("ops-02");
  EXPECT_THAT(noted_, IsEmpty());
  EXPECT_THAT(notified_, IsEmpty());
}

TEST_F(StandbyDeskTest, AMoveThatDoesNotComeAboutHasFailed) {
  const auto desk = StartOn("ops-01");
  IsToTakeOver(*desk, Report("ops-02"));
  v1::Takeover takeover;
  ASSERT_TRUE(desk->Begin("operator alice", "", &takeover).ok());
  // Also where the coordinator has started anew meanwhile.
  const auto again = StartOn("ops-01");
  EXPECT_FALSE(again->Describe().takeover().has_ended_at());
  clock_.Advance(absl::Minutes(6));
  again->Start();
  EXPECT_THAT(again->Describe().takeover().failure(), HasSubstr("ops-02 did not take over"));
  EXPECT_THAT(notified_, ElementsAre(HasSubstr("takeover drill failed: ops-02 did not take over")));
  EXPECT_FALSE(IsToTakeOver(*again, Report("ops-02")));
}

TEST_F(StandbyDeskTest, AnotherVersionThatReadsTheJournalCanTakeOverAndIsNamed) {
  const auto desk = StartOn("ops-01");
  for (const std::string version : {"0.4.20270104092547+g3baea0cb", "0.11.0+unknown"}) {
    v1::StandbyReport report = Report("ops-02");
    report.set_version(version);
    IsToTakeOver(*desk, report);
    EXPECT_THAT(CoordinatorHostsText(desk->Describe()), HasSubstr("ops-02 (version " + version + ") can take over"));
  }
}

TEST_F(StandbyDeskTest, WhoCouldNotTakeOverIsNotAskedTo) {
  const auto desk = StartOn("ops-01");
  EXPECT_THAT(Refusal(*desk), HasSubstr("no other host has reported that it can take over"));
  v1::StandbyReport report = Report("ops-02");
  for (const std::string version : {"0.1.0", "0.2.0", "0.3.20261228164827+g896db05b"}) {
    report.set_version(version);
    IsToTakeOver(*desk, report);
    EXPECT_THAT(Refusal(*desk),
                HasSubstr("it has version " + version + ", but the state was written by version 0.10.0"));
  }
  report = Report("ops-02");
  report.set_in_sync(v1::ANSWER_NO);
  report.set_why("its disk is old");
  IsToTakeOver(*desk, report);
  EXPECT_THAT(Refusal(*desk), HasSubstr("ops-02: its disk is old"));
  EXPECT_THAT(CoordinatorHostsText(desk->Describe()), HasSubstr("ops-02 is not ready to take over: its disk is old"));
  IsToTakeOver(*desk, Report("ops-02"));
  clock_.Advance(absl::Minutes(2));
  EXPECT_THAT(Refusal(*desk), HasSubstr("ops-02: it no longer reports"));
  IsToTakeOver(*desk, Report("ops-02"));
  busy_ = {"shop"};
  EXPECT_THAT(Refusal(*desk), HasSubstr("an operation is running on shop"));
}

TEST_F(StandbyDeskTest, BeingAloneIsTroubleOnceTheOtherHostHadTimeToBoot) {
  const auto desk = StartOn("ops-01");
  clock_.Advance(absl::Minutes(4));
  EXPECT_EQ(desk->Trouble(), "");
  clock_.Advance(absl::Minutes(2));
  EXPECT_THAT(desk->Trouble(), HasSubstr("no other host reports that it can take over"));
  IsToTakeOver(*desk, Report("ops-02"));
  desk->Start();
  EXPECT_EQ(desk->Trouble(), "");
}

}  // namespace
}  // namespace jettyfleet
