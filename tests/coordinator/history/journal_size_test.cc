// The journal's file must stop growing once the default retention removes as much as is added.
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/proto_time.h"
#include "coordinator/history/history_sweep.h"
#include "coordinator/journal/sqlite_journal.h"
#include "proto/journal.pb.h"
#include "proto/operation.pb.h"
#include "tests/coordinator/journal/records.h"
#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

constexpr int kWeeksInAYear = 53;
constexpr int kRecordsOfEachSort = 40;
constexpr int kSecondsOfARollout = 300;

class JournalSizeTest : public testing::Test {
 protected:
  // Returns the size of the file after a year with one rollout a week. Closing the journal empties its log.
  std::uintmax_t SizeAfterAnotherYear() {
    RecordAYear();
    return std::filesystem::file_size(state_ + "/journal.db");
  }

 private:
  void RecordAYear() {
    const auto journal = SqliteJournal::Open(state_);
    ASSERT_TRUE(journal.ok()) << journal.status();
    HistorySweep sweep((*journal)->history_store(), RetentionSettings(), clock_);
    sweep.Sweep();
    for (int week = 0; week < kWeeksInAYear; ++week) {
      RecordAWeek(**journal);
      clock_.Advance(absl::Hours(24 * 7));
      sweep.Sweep();
    }
  }

  // A week has a rollout with its traffic, and events that belong to no operation.
  void RecordAWeek(SqliteJournal& journal) {
    const std::string id = absl::StrCat("ro-", ++rollouts_);
    const std::string text(100, 'x');
    std::vector<v1::JournalRecord> records(kRecordsOfEachSort, Event(text));
    records.emplace_back(Event(text, id)).mutable_operation_began();
    records.insert(records.end(), kRecordsOfEachSort, Event(text, id));
    records.emplace_back(Event(text, id)).mutable_operation_ended();
    for (v1::JournalRecord& record : records) *record.mutable_at() = ToProto(clock_.WallNow());
    ASSERT_TRUE(journal.Append(&records, RecordUse::kOrdinary).ok());

    v1::TrafficSecond second;
    *second.mutable_at() = ToProto(clock_.WallNow());
    second.set_requests(50);
    ASSERT_TRUE(journal.history_store().StoreSeconds(id, std::vector(kSecondsOfARollout, second)).ok());
  }

  TemporaryDirectory directory_;
  const std::string state_ = directory_ / "state";
  FakeClock clock_;
  int rollouts_ = 0;
};

TEST_F(JournalSizeTest, LevelsOffAfterAYear) {
  const std::uintmax_t first = SizeAfterAnotherYear();
  const std::uintmax_t second = SizeAfterAnotherYear();
  const std::uintmax_t third = SizeAfterAnotherYear();
  const std::uintmax_t fourth = SizeAfterAnotherYear();
  RecordProperty("bytes", absl::StrCat(first, " ", second, " ", third, " ", fourth));
  EXPECT_LT(fourth, first + (first / 10));
}

}  // namespace
}  // namespace jettyfleet
