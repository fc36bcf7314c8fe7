// The fleet store, the note store and the history store in the journal's SQLite file.
#ifndef JETTYFLEET_COORDINATOR_JOURNAL_SQLITE_STORES_H_
#define JETTYFLEET_COORDINATOR_JOURNAL_SQLITE_STORES_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "coordinator/journal/sqlite_database.h"
#include "coordinator/journal/stores.h"

namespace jettyfleet {

// Owned by SqliteJournal, as is `database`. `clock` dates answers; one that was set back keeps them longer, and the
// bound on their number holds all the same.
class SqliteFleetStore final : public FleetStore {
 public:
  SqliteFleetStore(SqliteDatabase& database, const Clock& clock) : database_(database), clock_(clock) {}

  absl::StatusOr<std::string> CoordinatorUuid() override;
  absl::StatusOr<uint64_t> NextEpoch() override;
  absl::StatusOr<uint64_t> RaiseEpoch(uint64_t obeyed) override;
  absl::Status StoreDescription(const v1::ClusterDescription& description) override;
  absl::StatusOr<std::vector<v1::ClusterDescription>> Descriptions() override;
  absl::Status RememberAnswer(const std::string& key, const std::string& answer) override;
  absl::StatusOr<std::optional<std::string>> FindAnswer(const std::string& key) override;

 private:
  absl::Status EnsureIdentity();
  // One more than before, and at least `least`.
  absl::StatusOr<uint64_t> EpochFrom(int64_t least);

  SqliteDatabase& database_;
  const Clock& clock_;
};

// Owned by SqliteJournal, as is `database`.
class SqliteNoteStore final : public NoteStore {
 public:
  explicit SqliteNoteStore(SqliteDatabase& database) : database_(database) {}

  absl::Status Change(const Changes& changes) override;
  absl::Status RemoveAll(const std::string& prefix) override;
  absl::StatusOr<std::map<std::string, std::string>> All(const std::string& prefix) override;

 private:
  SqliteDatabase& database_;
};

// Owned by SqliteJournal, as is `database`.
class SqliteHistoryStore final : public HistoryStore {
 public:
  explicit SqliteHistoryStore(SqliteDatabase& database) : database_(database) {}

  absl::Status StoreSeconds(const std::string& operation_id, const std::vector<v1::TrafficSecond>& seconds) override;
  absl::StatusOr<std::vector<v1::TrafficSecond>> FindSeconds(const std::string& operation_id) override;
  absl::StatusOr<std::vector<KeptOperation>> Operations() override;
  absl::Status Remove(const std::vector<std::string>& operation_ids) override;
  absl::StatusOr<int> RemoveEvents(absl::Time before, int most) override;
  absl::StatusOr<absl::Time> CountedUntil() override;
  absl::Status SetCountedUntil(absl::Time time) override;

 private:
  SqliteDatabase& database_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_JOURNAL_SQLITE_STORES_H_
