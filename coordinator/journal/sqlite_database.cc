#include "coordinator/journal/sqlite_database.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "coordinator/journal/journal.h"
#include "coordinator/journal/state_directory.h"

namespace jettyfleet {
namespace {

// SQLite calls only ENOSPC "full"; a quota and a file size limit (setrlimit) come as errors of input and output.
bool IsFull(int code, int system_error) {
  if (code == SQLITE_FULL) return true;
  return code == SQLITE_IOERR && (system_error == ENOSPC || system_error == EDQUOT || system_error == EFBIG);
}

// Texts and blobs are copied.
int Bind(sqlite3_stmt* statement, int parameter, const SqlValue& value) {
  if (const auto* const number = std::get_if<int64_t>(&value)) return sqlite3_bind_int64(statement, parameter, *number);
  if (const auto* const text = std::get_if<absl::string_view>(&value)) {
    return sqlite3_bind_text64(statement, parameter, text->data(), text->size(), SQLITE_TRANSIENT, SQLITE_UTF8);
  }
  const absl::string_view blob = std::get<SqlBlob>(value).bytes;
  // A null pointer would bind NULL; an empty blob is not that.
  return sqlite3_bind_blob64(statement, parameter, blob.empty() ? "" : blob.data(), blob.size(), SQLITE_TRANSIENT);
}

constexpr char kReserveName[] = "journal.reserve";

// How long a coordinator that is just ending may still hold the file.
constexpr int kBusyTimeoutMs = 2000;

constexpr char kTables[] = R"sql(
CREATE TABLE records (
  sequence     INTEGER PRIMARY KEY,
  at_us        INTEGER NOT NULL,
  cluster      TEXT NOT NULL,
  operation_id TEXT NOT NULL,
  kind         TEXT NOT NULL,
  crc32        INTEGER NOT NULL,
  payload      BLOB NOT NULL
);
CREATE INDEX records_by_operation ON records (operation_id, sequence) WHERE operation_id <> '';
CREATE TABLE identity (
  only_row INTEGER PRIMARY KEY CHECK (only_row = 1),
  uuid     TEXT NOT NULL,
  epoch    INTEGER NOT NULL
);
CREATE TABLE descriptions (
  cluster TEXT PRIMARY KEY,
  payload BLOB NOT NULL
) WITHOUT ROWID;
CREATE TABLE answers (
  number   INTEGER PRIMARY KEY,
  key      TEXT NOT NULL UNIQUE,
  at_us    INTEGER NOT NULL,
  answer BLOB NOT NULL
);
)sql";

// What format 2 added.
constexpr char kTablesOfFormat2[] = R"sql(
CREATE TABLE seconds (
  operation_id TEXT PRIMARY KEY,
  crc32        INTEGER NOT NULL,
  payload      BLOB NOT NULL
);
)sql";

// Added to format 2 as it is: coordinators that do not know this table leave it alone.
constexpr char kNotes[] = R"sql(
CREATE TABLE IF NOT EXISTS notes (
  key   TEXT PRIMARY KEY,
  crc32 INTEGER NOT NULL,
  value BLOB NOT NULL
) WITHOUT ROWID;
)sql";

// SQLite keeps them, whichever version writes. Without them everything works, and lists take longer.
constexpr char kIndexes[] = R"sql(
CREATE INDEX IF NOT EXISTS records_by_cluster ON records (cluster, sequence);
CREATE INDEX IF NOT EXISTS records_of_beginnings ON records (sequence, cluster) WHERE kind = 'operation_began';
)sql";

}  // namespace

absl::Status SqliteError(sqlite3* connection, const std::string& path, int code) {
  const int primary = code & 0xff;
  // SQLite reports a read that the disk has failed as corruption, and leaves the cause only in errno.
  if (const int cause = errno; primary == SQLITE_CORRUPT && (cause == EIO || cause == ENXIO)) {
    return absl::UnavailableError(absl::StrCat("journal ", path, ": cannot be read (", std::strerror(cause),
                                               "); it may be intact, so check its disk with 'journalctl -k' first"));
  }
  // A failing COMMIT leaves no system error with the connection, but in errno.
  const int system_error = sqlite3_system_errno(connection) != 0 ? sqlite3_system_errno(connection) : errno;
  const std::string journal = absl::StrCat("journal ", path, ": ");
  if (IsFull(primary, system_error)) {
    return absl::ResourceExhaustedError(absl::StrCat(journal, "disk full: free up space or move the journal"));
  }
  switch (primary) {
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return absl::FailedPreconditionError(
          absl::StrCat(journal, "in use by another process: stop the other coordinator, or choose another --state"));
    case SQLITE_NOTADB:
      return absl::FailedPreconditionError(
          absl::StrCat(journal, "is not a database: move it away, or choose another --state"));
    case SQLITE_CORRUPT:
      return absl::DataLossError(absl::StrCat(journal, "is damaged (", sqlite3_errmsg(connection),
                                              "); keep a copy of it, then restore a backup or move it away"));
    case SQLITE_READONLY:
    case SQLITE_PERM:
    case SQLITE_CANTOPEN:
      return absl::PermissionDeniedError(
          absl::StrCat(journal, "cannot be opened for writing (", sqlite3_errmsg(connection),
                       "); check the permissions of the file, its directory and its mount"));
    default:
      return absl::UnavailableError(
          absl::StrCat(journal, sqlite3_errmsg(connection),
                       system_error == 0 ? "" : absl::StrCat(" (", std::strerror(system_error), ")")));
  }
}

absl::string_view SqlRow::Bytes(int column) const {
  const auto* const data = static_cast<const char*>(sqlite3_column_blob(statement, column));
  if (data == nullptr) return {};
  return absl::string_view(data, static_cast<std::size_t>(sqlite3_column_bytes(statement, column)));
}

absl::StatusOr<std::unique_ptr<SqliteDatabase>> SqliteDatabase::Open(const std::string& directory) {
  if (absl::Status prepared = PrepareStateDirectory(directory, kDatabaseFileName); !prepared.ok()) return prepared;
  std::unique_ptr<SqliteDatabase> database(new SqliteDatabase(
      absl::StrCat(directory, "/", kDatabaseFileName), ReserveFile(absl::StrCat(directory, "/", kReserveName), kReserveBytes)));
  if (absl::Status connected = database->Connect(); !connected.ok()) return connected;
  if (!database->reserve_.Make()) {
    LogWarning(absl::StrCat("journal ", database->path_, ": no space for the ", kReserveBytes >> 10,
                            " KiB reserve; free up disk space. Until then, only undo actions can be recorded"));
  }
  // Whoever comes from an earlier version onto a full disk has to undo what it finds.
  const absl::Status noted = database->Write(RecordUse::kUndo, [&database] { return database->Execute(kNotes); });
  if (!noted.ok()) return noted;
  if (const absl::Status indexed = database->Transact([&database] { return database->Execute(kIndexes); });
      !indexed.ok()) {
    LogWarning(absl::StrCat("lists of events and operations will be slow: ", indexed.message()));
  }
  return database;
}

absl::Status SqliteDatabase::Connect() {
  sqlite3* connection = nullptr;
  // One thread at a time uses the connection, so SQLite's own mutexes are left out.
  const int code = sqlite3_open_v2(path_.c_str(), &connection, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
  connection_.reset(connection);
  if (code != SQLITE_OK) return SqliteError(connection, path_, code);
  sqlite3_extended_result_codes(connection, 1);
  sqlite3_busy_timeout(connection, kBusyTimeoutMs);
  // Exclusive: held from the first read until the end of the process, and no shared-memory file, which would need disk
  // space and would answer a full disk with SIGBUS.
  if (absl::Status set = Execute("PRAGMA locking_mode = EXCLUSIVE"); !set.ok()) return set;
  // Before anything is written into what may not be ours.
  if (absl::Status checked = CheckKind(); !checked.ok()) return checked;
  for (const char* const pragma : {
           "PRAGMA journal_mode = WAL",
           "PRAGMA synchronous = FULL",
           "PRAGMA foreign_keys = OFF",
           // The log is written back every 256 pages (1 MiB) and then used again from its start, so it stays about
           // that long; what one large transaction made of it is cut back to as much.
           "PRAGMA wal_autocheckpoint = 256",
           "PRAGMA journal_size_limit = 1048576",
       }) {
    if (absl::Status set = Execute(pragma); !set.ok()) return set;
  }
  return BringUpToDate();
}

absl::Status SqliteDatabase::CheckKind() const {
  const absl::StatusOr<int64_t> application = QueryInt("PRAGMA application_id");
  if (!application.ok()) return application.status();
  const absl::StatusOr<int64_t> version = QueryInt("PRAGMA user_version");
  if (!version.ok()) return version.status();
  const absl::StatusOr<int64_t> tables = QueryInt("SELECT count(*) FROM sqlite_schema");
  if (!tables.ok()) return tables.status();
  if (*tables == 0 && *version == 0) return absl::OkStatus();
  if (*application != kDatabaseApplicationId) {
    return absl::FailedPreconditionError(
        absl::StrCat("journal ", path_, ": is another program's database: move it away, or choose another --state"));
  }
  if (*version > kDatabaseVersion) {
    return absl::FailedPreconditionError(absl::StrCat("journal ", path_, ": has format ", *version,
                                                      ", written by a newer jettyfleet; this version supports ",
                                                      kDatabaseVersion, ": run the newer version"));
  }
  return absl::OkStatus();
}

absl::Status SqliteDatabase::BringUpToDate() {
  return Transact([this] {
    const absl::StatusOr<int64_t> version = QueryInt("PRAGMA user_version");
    if (!version.ok()) return version.status();
    if (*version == kDatabaseVersion) return absl::OkStatus();
    if (*version < 1) {
      if (absl::Status made = Execute(kTables); !made.ok()) return made;
      const std::string set_application = absl::StrCat("PRAGMA application_id = ", kDatabaseApplicationId);
      if (absl::Status set = Execute(set_application.c_str()); !set.ok()) return set;
    }
    if (absl::Status made = Execute(kTablesOfFormat2); !made.ok()) return made;
    return Execute(absl::StrCat("PRAGMA user_version = ", kDatabaseVersion).c_str());
  });
}

absl::Status SqliteDatabase::Query(const char* sql, SqlValues values,
                                   absl::FunctionRef<absl::StatusOr<bool>(const SqlRow&)> visit) const {
  sqlite3_stmt* statement = nullptr;
  errno = 0;
  int code = sqlite3_prepare_v2(connection_.get(), sql, -1, &statement, nullptr);
  const SqlitePtr<sqlite3_stmt> owned(statement);
  int parameter = 0;
  for (const SqlValue& value : values) {
    if (code == SQLITE_OK) code = Bind(statement, ++parameter, value);
  }
  if (code != SQLITE_OK) return SqliteError(connection_.get(), path_, code);
  for (;;) {
    errno = 0;
    code = sqlite3_step(statement);
    if (code == SQLITE_DONE) return absl::OkStatus();
    if (code != SQLITE_ROW) return SqliteError(connection_.get(), path_, code);
    const absl::StatusOr<bool> goes_on = visit(SqlRow{statement});
    if (!goes_on.ok() || !*goes_on) return goes_on.status();
  }
}

absl::Status SqliteDatabase::Run(const char* sql, SqlValues values) const {
  return Query(sql, values, [](const SqlRow&) { return true; });
}

absl::Status SqliteDatabase::Execute(const char* sql) const {
  errno = 0;
  const int code = sqlite3_exec(connection_.get(), sql, nullptr, nullptr, nullptr);
  return code == SQLITE_OK ? absl::OkStatus() : SqliteError(connection_.get(), path_, code);
}

absl::StatusOr<int64_t> SqliteDatabase::QueryInt(const char* sql, SqlValues values) const {
  int64_t first = 0;
  const absl::Status read = Query(sql, values, [&first](const SqlRow& row) {
    first = row.Int(0);
    return false;
  });
  if (!read.ok()) return read;
  return first;
}

absl::Status SqliteDatabase::Transact(const std::function<absl::Status()>& body) {
  if (absl::Status begun = Execute("BEGIN IMMEDIATE"); !begun.ok()) return begun;
  absl::Status status = body();
  if (status.ok()) status = Execute("COMMIT");
  // SQLite has already rolled back after some errors, a full disk among them.
  if (!status.ok() && sqlite3_get_autocommit(connection_.get()) == 0) {
    if (const absl::Status undone = Execute("ROLLBACK"); !undone.ok()) LogError(undone.message());
  }
  return status;
}

absl::Status SqliteDatabase::Write(RecordUse use, const std::function<absl::Status()>& body) {
  const std::string full = absl::StrCat("journal ", path_, ": disk full: free up space or move the journal");
  if (use == RecordUse::kOrdinary) {
    absl::Status status = reserve_.Make() ? Transact(body) : absl::ResourceExhaustedError(full);
    if (!absl::IsResourceExhausted(status)) return status;
    return absl::ResourceExhaustedError(absl::StrCat(full, "; changes can still be undone"));
  }
  absl::Status status = Transact(body);
  if (!absl::IsResourceExhausted(status)) return status;
  LogWarning(absl::StrCat(full, "; now using the space reserved for undo"));
  reserve_.Release();
  // Written back, the log can be used again from its start: that makes more of the reserve than appending to it would.
  sqlite3_wal_checkpoint_v2(connection_.get(), nullptr, SQLITE_CHECKPOINT_PASSIVE, nullptr, nullptr);
  status = Transact(body);
  if (!absl::IsResourceExhausted(status)) return status;
  return absl::ResourceExhaustedError(absl::StrCat(full, "; urgent: the space reserved for undo is used up as well"));
}

bool ReserveFile::Present() const {
  struct stat about;
  return lstat(path_.c_str(), &about) == 0 && S_ISREG(about.st_mode) && about.st_size >= size_bytes_;
}

bool ReserveFile::Make() {
  if (Present()) return true;
  unlink(path_.c_str());
  const int fd = open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (fd < 0) return false;
  // fsync: with delayed allocation the blocks would otherwise be promised and not there.
  const bool made = posix_fallocate(fd, 0, size_bytes_) == 0 && fsync(fd) == 0;
  close(fd);
  if (!made) unlink(path_.c_str());
  return made;
}

void ReserveFile::Release() { unlink(path_.c_str()); }

int64_t PayloadChecksum(absl::string_view payload) {
  const auto* const bytes = reinterpret_cast<const Bytef*>(payload.data());
  return static_cast<int64_t>(crc32(0, bytes, static_cast<uInt>(payload.size())));
}

absl::StatusOr<v1::JournalRecord> DecodePayload(int64_t sequence, int64_t checksum, absl::string_view payload) {
  v1::JournalRecord record;
  if (PayloadChecksum(payload) != checksum ||
      !record.ParseFromArray(payload.data(), static_cast<int>(payload.size())) ||
      record.sequence() != static_cast<uint64_t>(sequence)) {
    return absl::DataLossError(
        "is damaged; keep a copy of the journal, then restore a backup or move the journal away");
  }
  if (record.schema() > kJournalSchema) {
    return absl::DataLossError(absl::StrCat("has schema ", record.schema(),
                                            ", written by a newer jettyfleet; this version supports ", kJournalSchema,
                                            ": install the newer one"));
  }
  return record;
}

}  // namespace jettyfleet
