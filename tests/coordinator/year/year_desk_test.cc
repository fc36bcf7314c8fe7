// What the yearly report tells of a year that a coordinator has recorded.
#include "coordinator/server/year/year_desk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/clock.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/fleet/registry.h"
#include "tests/coordinator/year/recorded_year.h"
#include "tests/testing/journal/memory_history_store.h"
#include "tests/testing/journal/memory_note_store.h"

namespace jettyfleet {
namespace {

using testing::_;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::Pair;

absl::Time Day(int year, int month, int day) {
  return absl::FromCivil(absl::CivilDay(year, month, day), absl::UTCTimeZone());
}

class YearDeskTest : public testing::Test {
 protected:
  static void SetUpTestSuite() { year_ = new RecordedYear(20); }
  static void TearDownTestSuite() { delete year_; }

  static RecordedYear* year_;
};

RecordedYear* YearDeskTest::year_ = nullptr;

TEST_F(YearDeskTest, CountsWhatEachClusterHasDone) {
  const v1::YearReport report = year_->Read(Day(2026, 1, 1), Day(2027, 1, 1));
  ASSERT_EQ(report.clusters_size(), 20);
  EXPECT_EQ(report.unknown_size(), 0) << report.DebugString();
  const v1::ClusterYear& first = report.clusters(0);
  EXPECT_EQ(first.cluster(), "cluster-001");
  ASSERT_EQ(first.drills_size(), 1);
  EXPECT_EQ(first.drills(0).passed(), 53u) << "each Thursday of 2026";
  EXPECT_EQ(FromProto(first.drills(0).last_passed_at()), Day(2026, 12, 31) + absl::Hours(2) + absl::Minutes(4));
  EXPECT_EQ(FromProto(first.drills(0).worst_return()), absl::Seconds(44)) << "the third node, on a 31st";
  EXPECT_EQ(first.patch_nights_size(), 12);
  EXPECT_EQ(first.failures_size(), 2) << "March, and what took it back";
  EXPECT_EQ(report.clusters(19).drills_size(), 0) << "it is there though nothing was drilled";
}

TEST_F(YearDeskTest, OnlyThePeriodAskedForCounts) {
  const v1::YearReport report = year_->Read(Day(2026, 2, 1), Day(2026, 3, 1));
  ASSERT_EQ(report.clusters_size(), 20);
  EXPECT_EQ(report.clusters(0).drills(0).passed(), 4u);
  EXPECT_EQ(report.clusters(0).patch_nights_size(), 1);
  EXPECT_EQ(report.clusters(0).failures_size(), 0);
}

TEST_F(YearDeskTest, WhatWasBeforeTheCoordinatorIsUnknown) {
  const v1::YearReport report = year_->Read(Day(2025, 7, 1), Day(2026, 2, 1));
  ASSERT_EQ(report.unknown_size(), 1);
  EXPECT_EQ(FromProto(report.unknown(0).until()), Day(2026, 1, 1));
}

TEST_F(YearDeskTest, TheTextAndTheFileForABrowserHaveTheSameFigures) {
  const v1::YearReport report = year_->Read(Day(2026, 1, 1), Day(2027, 1, 1));
  const std::string text = RenderYear(report, false);
  const std::string html = RenderYearHtml(report);
  for (const char* const figure : {"cluster-020", "2026-12-31", "44.0s (cluster-001-node-03)", "0 of 12000",
                                   "node-02 does not answer HTTP 200 after the task"}) {
    EXPECT_THAT(text, HasSubstr(figure));
    EXPECT_THAT(html, HasSubstr(figure));
  }
  EXPECT_THAT(html, Not(HasSubstr("<script")));
}

TEST(YearDeskLaterTest, WhoConsentedToFencingStaysWhateverIsDescribedLater) {
  const Clock& clock = SystemClock();
  CoreLoop core(clock);
  Registry registry("uuid", 1, "ops-01");
  MemoryHistoryStore history;
  MemoryNoteStore notes;
  v1::OperationReport drill;
  drill.set_id("d-1");
  drill.mutable_spec()->set_cluster("blue");
  drill.mutable_spec()->set_schedule("weekly");
  drill.mutable_spec()->set_allow_fencing(true);
  *drill.mutable_ended_at() = ToProto(clock.WallNow());
  YearDesk desk({core, registry, clock}, history, notes, "lab",
                [&drill](const std::string&, v1::OperationReport* report) {
                  *report = drill;
                  return absl::OkStatus();
                });
  v1::ClusterDescription description;
  description.set_cluster("blue");
  v1::ScheduleDescription* const weekly = description.add_schedules();
  weekly->set_name("weekly");
  weekly->mutable_fencing()->set_by("Bob");
  registry.SetDescription(description);
  desk.OnEnded("d-1");
  const std::map<std::string, std::string> before = *notes.All("summary/");
  ASSERT_THAT(before, ElementsAre(Pair(_, HasSubstr("Bob"))));
  description.clear_schedules();
  registry.SetDescription(description);
  history.operations = {{.id = "d-1",
                         .cluster = "blue",
                         .kind = KeptOperation::Kind::kDrill,
                         .ended = true,
                         .last_at = clock.WallNow(),
                         .last_sequence = 7}};
  desk.Start();
  EXPECT_EQ(*notes.All("summary/"), before);
}

}  // namespace
}  // namespace jettyfleet
