// Puts a backup in the place of the coordinator's journal, which is held meanwhile and then kept.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_RESTORE_BACKUP_H_
#define JETTYFLEET_COORDINATOR_BACKUP_RESTORE_BACKUP_H_

#include <sqlite3.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "common/clock.h"
#include "common/tls/deny_list.h"
#include "coordinator/backup/restored_restrictions.h"
#include "coordinator/journal/sqlite_database.h"

namespace jettyfleet {

// Owned by a restoration. While it lives no coordinator can open that journal, unless it is damaged: then none could
// anyway. This process must not open the file otherwise: closing it would drop the lock.
class OldJournal {
 public:
  // FailedPrecondition: a coordinator (or whoever) uses it. There may be none at all. One line.
  static absl::StatusOr<std::unique_ptr<OldJournal>> Hold(const std::string& state_directory);

  // 0: there is none, or it cannot be read.
  uint64_t epoch() const { return epoch_; }

  // Puts `replacement` (on the same file system) in its place. The old one is kept beside under a name with the time,
  // whatever was in it; the name is returned, empty where there was none. At no moment is there no journal.
  absl::StatusOr<std::string> ReplaceWith(const std::string& replacement, absl::Time now);

 private:
  explicit OldJournal(const std::string& state_directory);
  absl::Status Lock();

  const std::string path_;
  bool exists_ = false;
  SqlitePtr<sqlite3> connection_;  // nullptr: there is none, or it is damaged
  uint64_t epoch_ = 0;
};

// Whether systemd runs a unit.

// OK: it does not run, or this host has no systemd, so that it cannot. FailedPrecondition: it runs, starts, stops, or
// waits to be started again. Unavailable: systemd cannot be asked. One line with what to do.
absl::Status CheckUnitStopped(const std::string& unit);

// The same of what systemd calls ActiveState. Pure.
absl::Status JudgeUnitState(const std::string& unit, const std::string& active_state);

struct RestoredBackup {
  uint64_t last_sequence = 0;  // of the backup
  std::string kept_as;             // the journal of before; empty: there was none
  std::vector<std::string> ended;  // operations that ran when the backup was made
  absl::Time last_record_at;
  // This says why the coordinator will refuse to start with its present settings.
  absl::Status restrictions;
};

// For a coordinator that does not run. Everything is checked on a copy beside the journal (integrity, format, every
// record's checksum) before that takes its place; on an error the journal is as it was. Drills that ran when the backup
// was made are told to stop, so that the coordinator only gives back what is in force, and applies have ended: nobody
// asked for them now. The epoch is the newer one of both journals; the next start makes it newer still (fleet_store.h).
//
// `state_directory` is made where it is missing. Errors are one line: FailedPrecondition and DataLoss as in
// InspectJournalFile, FailedPrecondition also when a coordinator uses the journal; NotFound, PermissionDenied,
// ResourceExhausted and Unavailable are the system's.
absl::StatusOr<RestoredBackup> RestoreBackup(const std::string& backup, const std::string& state_directory,
                                             const Clock& clock, const Serials& revoked = {},
                                             const RestrictionSettings& settings = {});

struct RestoreCommand {
  std::string backup;
  std::string state_directory;
  // OK: the coordinator's unit does not run.
  std::function<absl::Status()> unit_stopped;
  // This is the CA's directory, whose revocations may be newer than the backup. It need not exist.
  std::string authority = {};
  // `backup` is the directory of a full backup, and not only a journal.
  bool is_full = false;
  RestrictionSettings restrictions = {};
};

// The program's exit status: 0 done, 1 not. What was done goes to `out`, an error as one line
// to `err`.
int RunRestoreCommand(const RestoreCommand& command, const Clock& clock, std::ostream& out, std::ostream& err);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_RESTORE_BACKUP_H_
