// A consistent copy of the journal's database, made while the coordinator goes on; copies of large files; and whether
// one is a whole journal of ours.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_SNAPSHOT_COPY_H_
#define JETTYFLEET_COORDINATOR_BACKUP_SNAPSHOT_COPY_H_

#include <sqlite3.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/journal/sqlite_database.h"

namespace jettyfleet {

// By SQLite's online backup, some pages at a time: what is written to the journal between two steps is in the copy too,
// because both are the work of one connection (sqlite.org/c3ref/backup_finish.html). Core thread only; the database
// outlives it. An unfinished copy is removed with it.
class SnapshotCopy {
 public:
  // 1 MiB, a few milliseconds.
  static constexpr int kPagesAtOnce = 256;
  // Left free for the journal itself.
  static constexpr int64_t kRoomLeftBytes = 64 << 20;

  // `path` lies beside the journal; what an earlier copy left there is removed. ResourceExhausted: not enough room.
  static absl::StatusOr<std::unique_ptr<SnapshotCopy>> Begin(SqliteDatabase& source, const std::string& path);
  ~SnapshotCopy();
  SnapshotCopy(const SnapshotCopy&) = delete;
  SnapshotCopy& operator=(const SnapshotCopy&) = delete;

  // True: the copy is complete, a file by itself, and the caller's to remove. Not to be called again after that or an
  // error.
  absl::StatusOr<bool> Step();

 private:
  explicit SnapshotCopy(std::string path) : path_(std::move(path)) {}
  absl::Status Complete();

  const std::string path_;
  SqlitePtr<sqlite3> target_;
  SqlitePtr<sqlite3_backup> backup_;  // goes before its target
  bool complete_ = false;
};

// Removes what is left of a copy; nothing happens where there is none.
void RemoveSnapshot(const std::string& path);

// A large file is read, written and sent in pieces of this size.
constexpr std::size_t kPieceBytes = 256 << 10;

// Makes `to`, mode 0600, durable; nothing may be there. What is left after an error is the caller's to remove. One
// line, which begins with the file that it is about. NotFound, PermissionDenied, FailedPrecondition (not a regular
// file), ResourceExhausted, Unavailable.
absl::Status CopyFile(const std::string& from, const std::string& to);

// Whether a file is a whole journal of ours.

struct JournalFileFacts {
  int64_t format = 0;
  int64_t last_sequence = 0;
};

// Reads all of `path` and changes nothing; nobody may write to it meanwhile. Any thread; takes as long as reading does.
// `name` stands for it in messages, which are one line and begin with "backup NAME: ". FailedPrecondition: not a
// database, another program's, or of a format that this version does not know. DataLoss: damaged or cut short.
absl::StatusOr<JournalFileFacts> InspectJournalFile(const std::string& path, const std::string& name);

// Verifies the checksums of the records and notes, which SQLite's own check does not cover. A journal in which one is
// wrong could not be restored. Returns DataLoss then.
absl::Status CheckJournalRows(const std::string& path);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_SNAPSHOT_COPY_H_
