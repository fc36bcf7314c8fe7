#include "coordinator/backup/restore_backup.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/file.h"
#include "common/proto_time.h"
#include "coordinator/access/access_notes.h"
#include "coordinator/backup/active_state.h"
#include "coordinator/backup/archive_copy.h"
#include "coordinator/backup/backup_directory.h"
#include "coordinator/backup/full_backup.h"
#include "coordinator/backup/snapshot_copy.h"
#include "coordinator/journal/history_gap.h"
#include "coordinator/journal/records.h"
#include "coordinator/journal/sqlite_database.h"
#include "coordinator/journal/sqlite_journal.h"
#include "coordinator/journal/wave_notes.h"
#include "proto/wave.pb.h"

namespace jettyfleet {
namespace {

absl::Status JournalError(const std::string& path, const char* what) {
  return absl::UnavailableError(absl::StrCat("journal ", path, ": ", what, ": ", std::strerror(errno)));
}

// The first column of the first row; 0 where there is none.
int64_t ReadInt(sqlite3* connection, const char* sql) {
  sqlite3_stmt* statement = nullptr;
  int64_t value = 0;
  if (sqlite3_prepare_v2(connection, sql, -1, &statement, nullptr) == SQLITE_OK &&
      sqlite3_step(statement) == SQLITE_ROW) {
    value = sqlite3_column_int64(statement, 0);
  }
  sqlite3_finalize(statement);
  return value;
}

constexpr char kWho[] = "jettyfleet restore-backup";
constexpr char kWhy[] = "the journal was restored from a backup that was made while this operation was running";

// Where the new journal is prepared: a state directory of its own, on the same file system.
class Staging {
 public:
  explicit Staging(const std::string& state_directory) : directory_(absl::StrCat(state_directory, "/restore.new")) {}
  ~Staging() { Remove(); }
  Staging(const Staging&) = delete;
  Staging& operator=(const Staging&) = delete;

  absl::Status Make() {
    Remove();
    if (mkdir(directory_.c_str(), 0700) == 0) return absl::OkStatus();
    return absl::UnavailableError(absl::StrCat(directory_, ": cannot be created: ", std::strerror(errno)));
  }
  const std::string& directory() const { return directory_; }
  std::string file() const { return absl::StrCat(directory_, "/", kDatabaseFileName); }

 private:
  void Remove() const {
    for (const char* const name : {"", "-wal", "-journal", "-shm"}) unlink(absl::StrCat(file(), name).c_str());
    unlink(absl::StrCat(directory_, "/journal.reserve").c_str());
    rmdir(directory_.c_str());
  }

  const std::string directory_;
};

absl::Status CheckPlaces(const std::string& backup, const std::string& state_directory) {
  if (mkdir(state_directory.c_str(), 0700) != 0 && errno != EEXIST) {
    return absl::UnavailableError(
        absl::StrCat(state_directory, ": cannot be created: ", std::strerror(errno), ": choose another --state"));
  }
  struct stat journal;
  struct stat given;
  const std::string path = absl::StrCat(state_directory, "/", kDatabaseFileName);
  // Asked before anything is opened: closing the journal would drop SQLite's lock on it.
  if (stat(path.c_str(), &journal) == 0 && stat(backup.c_str(), &given) == 0 && journal.st_dev == given.st_dev &&
      journal.st_ino == given.st_ino) {
    return absl::FailedPreconditionError(
        absl::StrCat("backup ", backup, ": is the journal itself: specify a backup file"));
  }
  return absl::OkStatus();
}

// The ends of what had begun and not ended, in the order of their beginnings. Reads every record, and so checks each;
// `last` is when the newest was written.
absl::StatusOr<std::vector<v1::JournalRecord>> EndsOfWhatRan(const Journal& journal, absl::Time now, absl::Time* last) {
  std::map<std::string, v1::JournalRecord> ends;
  const absl::Status read = journal.Read(0, [&](const v1::JournalRecord& record) {
    *last = FromProto(record.at());
    if (record.has_operation_began() || record.has_apply_began()) {
      const RecordHead head{now, record.operation_id(), record.cluster(), kWho, kWhy};
      ends[head.operation_id] = record.has_apply_began() ? ApplyEndedRecord(head, absl::AbortedError(kWhy))
                                                         : StopRecord(head, v1::RESULT_CODE_ABORTED_BY_OPERATOR,
                                                                      absl::StrCat(kWho, ": ", kWhy));
    }
    // One that was told to stop restores anyway.
    if (record.has_operation_ended() || record.has_apply_ended() || record.has_stop_requested()) {
      ends.erase(record.operation_id());
    }
    return true;
  });
  if (!read.ok()) return read;
  std::vector<v1::JournalRecord> records;
  for (auto& [id, end] : ends) records.push_back(std::move(end));
  return records;
}

// An operation through many clusters has no records of its own. Once it is marked as aborted, the coordinator begins it
// on no further cluster, and takes none back. Its id is added to `ended`.
absl::Status AbortWaves(NoteStore& notes, std::vector<std::string>* ended) {
  const auto heads = notes.All(kWaveHeadNotes);
  if (!heads.ok()) return heads.status();
  for (const auto& [id, value] : *heads) {
    v1::FleetOperation head;
    if (!head.ParseFromString(value)) {
      return absl::DataLossError(absl::StrCat("the backup's state of ", id, " cannot be read; use another backup"));
    }
    if (head.has_ended_at() || !head.aborted_by().empty()) continue;
    head.set_aborted_by(absl::StrCat(kWho, ": ", kWhy));
    if (absl::Status put = notes.Put(kWaveHeadNotes + id, head.SerializeAsString()); !put.ok()) return put;
    ended->push_back(id);
  }
  return absl::OkStatus();
}

// Agents have obeyed what the coordinator became after the backup was made.
absl::Status RaiseEpoch(SqliteJournal& journal, uint64_t replaced) {
  const absl::StatusOr<int64_t> own = journal.database().QueryInt("SELECT epoch FROM identity");
  if (!own.ok()) return own.status();
  if (*own <= 0) return absl::DataLossError("the backup lacks the coordinator's identity or epoch; use another backup");
  return journal.fleet_store().RaiseEpoch(replaced).status();
}

absl::Status AddRevocations(const Serials& revoked, NoteStore& notes) {
  if (revoked.empty()) return absl::OkStatus();
  const auto stored = notes.Get(kRevokedSerialsNote);
  if (!stored.ok()) return stored.status();
  absl::StatusOr<Serials> serials = ParseDenyList(stored->value_or(""));
  if (!serials.ok()) return serials.status();
  serials->insert(revoked.begin(), revoked.end());
  return notes.Put(kRevokedSerialsNote, absl::StrJoin(*serials, "\n"));
}

// Brings the copy up to this version's format and to this moment.
absl::Status Prepare(const std::string& directory, uint64_t replaced_epoch, const Clock& clock, const Serials& revoked,
                     const RestrictionSettings& settings, RestoredBackup* restored) {
  absl::StatusOr<std::unique_ptr<SqliteJournal>> journal = SqliteJournal::Open(directory, clock);
  if (!journal.ok()) return journal.status();
  absl::Time last = clock.WallNow();
  absl::StatusOr<std::vector<v1::JournalRecord>> ends = EndsOfWhatRan(**journal, clock.WallNow(), &last);
  if (!ends.ok()) return ends.status();
  if (absl::Status noted = NoteHistoryGap(last, clock.WallNow(), &(*journal)->note_store()); !noted.ok()) return noted;
  for (const v1::JournalRecord& end : *ends) restored->ended.push_back(end.operation_id());
  if (absl::Status appended = (*journal)->Append(&*ends, RecordUse::kOrdinary); !appended.ok()) return appended;
  if (absl::Status raised = RaiseEpoch(**journal, replaced_epoch); !raised.ok()) return raised;
  if (absl::Status added = AddRevocations(revoked, (*journal)->note_store()); !added.ok()) return added;
  NoteStore& notes = (*journal)->note_store();
  if (absl::Status aborted = AbortWaves(notes, &restored->ended); !aborted.ok()) return aborted;
  restored->last_record_at = last;
  restored->restrictions = CheckKeepsRestrictions(notes, settings);
  // A problem that the backup knows of is that of the backup before it.
  const absl::Status marked = notes.Change({{kRestoredNote, "1"}, {kBackupProblemNote, std::nullopt}});
  if (!marked.ok()) return marked;
  return (*journal)->database().Execute("PRAGMA wal_checkpoint(TRUNCATE)");
}

// The coordinator refuses a journal that is not its own user's.
absl::Status GiveToOwner(const std::string& file, const std::string& state_directory) {
  struct stat about;
  if (stat(state_directory.c_str(), &about) != 0 || chown(file.c_str(), about.st_uid, about.st_gid) != 0) {
    return absl::PermissionDeniedError(
        absl::StrCat(state_directory, ": cannot set the owner of a file in this directory: ", std::strerror(errno),
                     ": run this as root"));
  }
  return absl::OkStatus();
}

absl::Status RestoreArchives(const std::string& backup, const std::string& state_directory, std::ostream& out) {
  absl::StatusOr<v1::ArchiveIndex> index = ReadArchiveIndex(backup);
  if (!index.ok()) return index.status();
  const absl::StatusOr<CopiedArchives> archives = CopyArchives({backup, state_directory, *std::move(index)});
  if (!archives.ok()) return archives.status();
  out << "  archives: " << archives->versions << "\n";
  if (!VersionOf(backup + "/archives").there) {
    out << "  not restored: " << backup
        << "/archives is missing; if the coordinator had archives, copy that folder too and repeat the command\n";
  }
  for (const std::string& line : archives->missing) out << "  not restored: " << line << "\n";
  return absl::OkStatus();
}

void ReportIncompleteBackup(const std::string& backup, std::ostream& out) {
  const std::vector<std::string> missing = MissingFrom(backup);
  for (const std::string& line : missing) out << "  this backup was incomplete, and lacked " << line << "\n";
  const std::string complete = NewestCompleteBackupIn(backup + "/..");
  if (!missing.empty() && !complete.empty())
    out << "  the newest complete backup is " << std::filesystem::path(complete).lexically_normal().string() << "\n";
}

}  // namespace

OldJournal::OldJournal(const std::string& state_directory)
    : path_(absl::StrCat(state_directory, "/", kDatabaseFileName)) {}

absl::StatusOr<std::unique_ptr<OldJournal>> OldJournal::Hold(const std::string& state_directory) {
  std::unique_ptr<OldJournal> old(new OldJournal(state_directory));
  struct stat about;
  if (lstat(old->path_.c_str(), &about) != 0) {
    if (errno == ENOENT) return old;
    return JournalError(old->path_, "cannot be read");
  }
  if (!S_ISREG(about.st_mode)) {
    return absl::FailedPreconditionError(
        absl::StrCat("journal ", old->path_, ": is not a regular file: move it away, or choose another --state"));
  }
  old->exists_ = true;
  if (absl::Status locked = old->Lock(); !locked.ok()) return locked;
  return old;
}

absl::Status OldJournal::Lock() {
  sqlite3* connection = nullptr;
  int code = sqlite3_open_v2(path_.c_str(), &connection, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
  connection_.reset(connection);
  // Closing a damaged one would throw its log away.
  if (code == SQLITE_OK) code = sqlite3_db_config(connection, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  // The log is written back and left out, so that the file is whole by itself, and closing it later touches no log that
  // belongs to its successor. The lock stays from here on.
  for (const char* const sql : {"PRAGMA locking_mode = EXCLUSIVE", "PRAGMA journal_mode = DELETE", "BEGIN EXCLUSIVE"}) {
    if (code == SQLITE_OK) code = sqlite3_exec(connection, sql, nullptr, nullptr, nullptr);
  }
  switch (code & 0xff) {
    case SQLITE_OK:
      epoch_ = static_cast<uint64_t>(ReadInt(connection, "SELECT epoch FROM identity"));
      return absl::OkStatus();
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return absl::FailedPreconditionError(absl::StrCat("journal ", path_,
                                                        ": a coordinator is using it; stop it with 'systemctl stop "
                                                        "jettyfleet-coordinator', or choose another --state"));
    case SQLITE_NOTADB:
    case SQLITE_CORRUPT:
      connection_.reset();
      return absl::OkStatus();
    default:
      return absl::UnavailableError(
          absl::StrCat("journal ", path_, ": cannot be locked (", sqlite3_errmsg(connection),
                       "); check the permissions of the file, its directory and its mount, and the free space"));
  }
}

absl::StatusOr<std::string> OldJournal::ReplaceWith(const std::string& replacement, absl::Time now) {
  std::string kept;
  if (exists_) {
    kept = absl::StrCat(path_, ".before-", absl::FormatTime("%Y%m%dT%H%M%SZ", now, absl::UTCTimeZone()));
    if (link(path_.c_str(), kept.c_str()) != 0) return JournalError(kept, "cannot be created, so nothing was replaced");
    // A damaged one may have its log still, which must not meet its successor. That of a whole one is what is left of
    // taking its log back: nothing is in it.
    for (const char* const suffix : {"-wal", "-journal"}) {
      const std::string log = absl::StrCat(path_, suffix);
      const int code =
          connection_ != nullptr ? unlink(log.c_str()) : rename(log.c_str(), absl::StrCat(kept, suffix).c_str());
      if (code != 0 && errno != ENOENT) return JournalError(log, "cannot be moved, so nothing was replaced");
    }
    if (absl::Status synced = SyncDirectoryOf(path_); !synced.ok()) return synced;
  }
  if (rename(replacement.c_str(), path_.c_str()) != 0) return JournalError(path_, "cannot be replaced");
  if (absl::Status synced = SyncDirectoryOf(path_); !synced.ok()) return synced;
  return kept;
}

absl::Status JudgeUnitState(const std::string& unit, const std::string& active_state) {
  if (active_state == "inactive" || active_state == "failed") return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(unit, " is ", active_state, "; stop it first with 'systemctl stop ", unit, "'"));
}

absl::Status CheckUnitStopped(const std::string& unit) {
  const absl::StatusOr<std::string> state = ReadActiveState(unit);
  if (state.ok()) return JudgeUnitState(unit, *state);
  return absl::UnavailableError(absl::StrCat("cannot find out whether ", unit, " is running: ",
                                             state.status().message(), ": run this as root on the coordinator's host"));
}

absl::StatusOr<RestoredBackup> RestoreBackup(const std::string& backup, const std::string& state_directory,
                                             const Clock& clock, const Serials& revoked,
                                             const RestrictionSettings& settings) {
  if (absl::Status good = CheckPlaces(backup, state_directory); !good.ok()) return good;
  const absl::StatusOr<std::unique_ptr<OldJournal>> old = OldJournal::Hold(state_directory);
  if (!old.ok()) return old.status();
  Staging staging(state_directory);
  if (absl::Status made = staging.Make(); !made.ok()) return made;
  if (absl::Status copied = CopyFile(backup, staging.file()); !copied.ok()) return copied;
  const absl::StatusOr<JournalFileFacts> facts = InspectJournalFile(staging.file(), backup);
  if (!facts.ok()) return facts.status();
  RestoredBackup restored;
  restored.last_sequence = static_cast<uint64_t>(facts->last_sequence);
  if (absl::Status prepared = Prepare(staging.directory(), (*old)->epoch(), clock, revoked, settings, &restored);
      !prepared.ok()) {
    return prepared;
  }
  if (absl::Status given = GiveToOwner(staging.file(), state_directory); !given.ok()) return given;
  absl::StatusOr<std::string> kept = (*old)->ReplaceWith(staging.file(), clock.WallNow());
  if (!kept.ok()) return kept.status();
  restored.kept_as = *std::move(kept);
  return restored;
}

int RunRestoreCommand(const RestoreCommand& command, const Clock& clock, std::ostream& out, std::ostream& err) {
  if (const absl::Status stopped = command.unit_stopped(); !stopped.ok()) {
    err << "jettyfleet: " << stopped.message() << std::endl;
    return 1;
  }
  const std::string journal = command.is_full ? absl::StrCat(command.backup, "/", kDatabaseFileName) : command.backup;
  const absl::StatusOr<Serials> revoked = ReadDenyList(command.authority + "/denied");
  const absl::StatusOr<RestoredBackup> restored =
      RestoreBackup(journal, command.state_directory, clock, revoked.value_or(Serials()), command.restrictions);
  if (!restored.ok()) {
    err << "jettyfleet: " << restored.status().message() << std::endl;
    return 1;
  }
  out << "the journal in " << command.state_directory << " was restored from " << command.backup << ", up to record "
      << restored->last_sequence << "\n";
  if (!restored->kept_as.empty()) out << "  the previous journal was kept as " << restored->kept_as << "\n";
  if (!restored->ended.empty()) {
    out << "  operations that were running when the backup was made will not be resumed: "
        << absl::StrJoin(restored->ended, ", ") << "\n";
  }
  if (command.is_full) {
    if (const absl::Status copied = RestoreArchives(command.backup, command.state_directory, out); !copied.ok()) {
      err << "jettyfleet: the archives were not restored: " << copied.message() << "; repeat the command" << std::endl;
      return 1;
    }
    ReportIncompleteBackup(command.backup, out);
  }
  const bool has_no_revocations = absl::IsNotFound(revoked.status()) && VersionOf(command.authority + "/ca.pem").there;
  if (!revoked.ok() && !has_no_revocations) {
    out << "  the CA's revocations cannot be read here; once the coordinator runs, send them with 'jettyfleet pki "
           "deny'\n";
  }
  out << "  revocations since " << absl::FormatTime("%Y-%m-%d %H:%M:%SZ", restored->last_record_at, absl::UTCTimeZone())
      << " are lost, unless the CA's directory was not lost and lists them: run 'jettyfleet pki deny' again for each "
         "user who was removed since then. A certificate that was issued since then still works, but the backup does "
         "not know its name; revoke it by its serial number\n";
  if (!restored->restrictions.ok()) {
    out << std::flush;
    err << "jettyfleet: the coordinator will not start yet: " << restored->restrictions.message() << std::endl;
    // The settings are no part of a journal's backup, so they may well be put in place afterwards.
    if (command.is_full) return 1;
  }
  out << "  next: systemctl start jettyfleet-coordinator\n"
         "  then: jettyfleet restore CLUSTER, to bring back any nodes that were out of service when the backup was "
         "made"
      << std::endl;
  return 0;
}

}  // namespace jettyfleet
