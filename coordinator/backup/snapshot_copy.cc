#include "coordinator/backup/snapshot_copy.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/file.h"
#include "common/text.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

absl::Status CheckRoom(const SqliteDatabase& source, const std::string& path) {
  const absl::StatusOr<int64_t> pages = source.QueryInt("PRAGMA page_count");
  if (!pages.ok()) return pages.status();
  const absl::StatusOr<int64_t> page_bytes = source.QueryInt("PRAGMA page_size");
  if (!page_bytes.ok()) return page_bytes.status();
  struct statvfs about;
  if (statvfs(source.path().c_str(), &about) != 0) {
    return absl::UnavailableError(
        absl::StrCat("backup ", path, ": cannot find out how much space is free: ", std::strerror(errno)));
  }
  const int64_t needed = *pages * *page_bytes + SnapshotCopy::kRoomLeftBytes;
  const int64_t free = static_cast<int64_t>(about.f_bavail) * static_cast<int64_t>(about.f_frsize);
  if (free >= needed) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("backup ", path, ": a copy of the journal needs ", needed >> 20,
                                                   " MiB, and ", free >> 20, " MiB are available; free up disk space"));
}

absl::Status SystemError(const std::string& path, const char* what) {
  const std::string line = absl::StrCat(path, ": ", what, ": ", std::strerror(errno));
  switch (errno) {
    case ENOENT:
      return absl::NotFoundError(line);
    case EACCES:
    case EPERM:
    case EROFS:
      return absl::PermissionDeniedError(line);
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
      return absl::ResourceExhaustedError(absl::StrCat(line, ": free space"));
    default:
      return absl::UnavailableError(line);
  }
}

// SQLite's words for files that are no journal, or no whole one.
absl::Status FileError(sqlite3* connection, const std::string& name) {
  const int code = sqlite3_errcode(connection) & 0xff;
  const std::string what = sqlite3_errmsg(connection);
  if (code == SQLITE_NOTADB) {
    return absl::FailedPreconditionError(absl::StrCat("backup ", name,
                                                      ": is not a database; give a file made by 'jettyfleet backup'"));
  }
  if (code == SQLITE_CORRUPT || code == SQLITE_IOERR) {
    return absl::DataLossError(
        absl::StrCat("backup ", name, ": is damaged or truncated (", what, "): use another backup"));
  }
  return absl::UnavailableError(absl::StrCat("backup ", name, ": cannot be read: ", what));
}

class Reader {
 public:
  Reader(const std::string& path, const std::string& name) : name_(name) {
    // Immutable: no locks and no files beside it, since nobody writes to it.
    const std::string uri =
        absl::StrCat("file:", absl::StrReplaceAll(path, {{"%", "%25"}, {"?", "%3f"}, {"#", "%23"}}), "?immutable=1");
    sqlite3* connection = nullptr;
    opened_ = sqlite3_open_v2(uri.c_str(), &connection, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX,
                              nullptr) == SQLITE_OK;
    connection_.reset(connection);
  }

  // The first column of the first row as text; empty where there is no row.
  absl::StatusOr<std::string> Text(const char* sql) const {
    if (!opened_) return FileError(connection_.get(), name_);
    sqlite3_stmt* made = nullptr;
    const int prepared = sqlite3_prepare_v2(connection_.get(), sql, -1, &made, nullptr);
    const SqlitePtr<sqlite3_stmt> statement(made);
    if (prepared != SQLITE_OK) return FileError(connection_.get(), name_);
    const int code = sqlite3_step(made);
    if (code == SQLITE_DONE) return std::string();
    if (code != SQLITE_ROW) return FileError(connection_.get(), name_);
    const auto* const text = reinterpret_cast<const char*>(sqlite3_column_text(made, 0));
    return std::string(text == nullptr ? "" : text);
  }

  absl::StatusOr<int64_t> Int(const char* sql) const {
    const absl::StatusOr<std::string> text = Text(sql);
    if (!text.ok()) return text.status();
    return std::atoll(text->c_str());
  }

  // The query's columns are a name, a checksum and the bytes. Returns the first name whose checksum is wrong, if any.
  absl::StatusOr<std::optional<std::string>> FindWrongChecksum(const char* sql) const {
    sqlite3_stmt* made = nullptr;
    const int prepared = opened_ ? sqlite3_prepare_v2(connection_.get(), sql, -1, &made, nullptr) : SQLITE_CANTOPEN;
    const SqlitePtr<sqlite3_stmt> statement(made);
    if (prepared != SQLITE_OK) return FileError(connection_.get(), name_);
    int code = SQLITE_OK;
    while ((code = sqlite3_step(made)) == SQLITE_ROW) {
      const SqlRow row{made};
      if (PayloadChecksum(row.Bytes(2)) != row.Int(1)) return std::string(row.Bytes(0));
    }
    if (code != SQLITE_DONE) return FileError(connection_.get(), name_);
    return std::nullopt;
  }

 private:
  const std::string& name_;
  SqlitePtr<sqlite3> connection_;
  bool opened_ = false;
};

}  // namespace

void RemoveSnapshot(const std::string& path) {
  unlink(path.c_str());
  unlink(absl::StrCat(path, "-journal").c_str());
}

absl::StatusOr<std::unique_ptr<SnapshotCopy>> SnapshotCopy::Begin(SqliteDatabase& source, const std::string& path) {
  RemoveSnapshot(path);
  if (absl::Status room = CheckRoom(source, path); !room.ok()) return room;
  const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (fd < 0) {
    return absl::UnavailableError(absl::StrCat("backup ", path, ": cannot be created: ", std::strerror(errno)));
  }
  close(fd);
  std::unique_ptr<SnapshotCopy> copy(new SnapshotCopy(path));
  sqlite3* target = nullptr;
  const int opened = sqlite3_open_v2(path.c_str(), &target, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
  copy->target_.reset(target);
  if (opened != SQLITE_OK) return SqliteError(target, path, opened);
  // It is checked when it is complete, and made again when it is not.
  sqlite3_exec(target, "PRAGMA synchronous = OFF", nullptr, nullptr, nullptr);
  copy->backup_.reset(sqlite3_backup_init(target, "main", source.connection(), "main"));
  if (copy->backup_ == nullptr) return SqliteError(target, path, sqlite3_errcode(target));
  return copy;
}

SnapshotCopy::~SnapshotCopy() {
  backup_.reset();
  target_.reset();
  if (!complete_) RemoveSnapshot(path_);
}

absl::StatusOr<bool> SnapshotCopy::Step() {
  errno = 0;
  const int code = sqlite3_backup_step(backup_.get(), kPagesAtOnce);
  if (code == SQLITE_OK) return false;
  if (code != SQLITE_DONE) return SqliteError(target_.get(), path_, code);
  if (absl::Status completed = Complete(); !completed.ok()) return completed;
  return true;
}

absl::Status SnapshotCopy::Complete() {
  backup_.reset();
  // The copy says of itself that it has a write-ahead log, as the journal does; a file that travels alone has none.
  errno = 0;
  const int code = sqlite3_exec(target_.get(), "PRAGMA journal_mode = DELETE", nullptr, nullptr, nullptr);
  if (code != SQLITE_OK) return SqliteError(target_.get(), path_, code);
  target_.reset();
  complete_ = true;
  return absl::OkStatus();
}

absl::Status CopyFile(const std::string& from, const std::string& to) {
  // Not blocking: a pipe would keep the open waiting.
  const UniqueFd source(open(from.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (source.get() < 0) return SystemError(from, "cannot be opened");
  struct stat about;
  if (fstat(source.get(), &about) != 0) return SystemError(from, "cannot be accessed");
  if (!S_ISREG(about.st_mode)) return absl::FailedPreconditionError(absl::StrCat(from, ": is not a regular file"));
  const UniqueFd target(open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (target.get() < 0) return SystemError(to, "cannot be created");
  std::vector<char> piece(kPieceBytes);
  for (;;) {
    const ssize_t got = read(source.get(), piece.data(), piece.size());
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return SystemError(from, "cannot be read");
    if (got == 0) break;
    if (WriteAll(target.get(), absl::string_view(piece.data(), static_cast<std::size_t>(got))) != 0)
      return SystemError(to, "cannot be written");
  }
  return fsync(target.get()) == 0 ? absl::OkStatus() : SystemError(to, "cannot be synced");
}

absl::StatusOr<JournalFileFacts> InspectJournalFile(const std::string& path, const std::string& name) {
  const Reader reader(path, name);
  const absl::StatusOr<int64_t> application = reader.Int("PRAGMA application_id");
  if (!application.ok()) return application.status();
  const absl::StatusOr<int64_t> format = reader.Int("PRAGMA user_version");
  if (!format.ok()) return format.status();
  if (*application != kDatabaseApplicationId) {
    return absl::FailedPreconditionError(absl::StrCat(
        "backup ", name, ": is empty or another program's database; give a file made by 'jettyfleet backup'"));
  }
  if (*format < 1 || *format > kDatabaseVersion) {
    return absl::FailedPreconditionError(absl::StrCat("backup ", name, ": has format ", *format,
                                                      "; this version supports 1 to ", kDatabaseVersion,
                                                      "; use the version that made the backup, or a newer one"));
  }
  // One line, the first of at most one finding; "ok" when there is none.
  const absl::StatusOr<std::string> integrity = reader.Text("PRAGMA integrity_check(1)");
  if (!integrity.ok()) return integrity.status();
  if (*integrity != "ok") {
    return absl::DataLossError(absl::StrCat("backup ", name, ": is damaged or truncated (",
                                            absl::StrReplaceAll(*integrity, {{"\n", " "}}), "): use another backup"));
  }
  // A last page that was cut short is filled up with zeroes by SQLite, which may be what was in it.
  const absl::StatusOr<int64_t> pages = reader.Int("PRAGMA page_count");
  if (!pages.ok()) return pages.status();
  const absl::StatusOr<int64_t> page_size = reader.Int("PRAGMA page_size");
  if (!page_size.ok()) return page_size.status();
  struct stat about;
  if (stat(path.c_str(), &about) != 0 || about.st_size != *pages * *page_size) {
    return absl::DataLossError(absl::StrCat("backup ", name, ": is damaged or truncated (its size does not match its ",
                                            *pages, " pages): use another backup"));
  }
  const absl::StatusOr<int64_t> last = reader.Int("SELECT max(sequence) FROM records");
  if (!last.ok()) return last.status();
  JournalFileFacts facts;
  facts.format = *format;
  facts.last_sequence = *last;
  return facts;
}

absl::Status CheckJournalRows(const std::string& path) {
  const Reader reader(path, path);
  const absl::StatusOr<std::optional<std::string>> damaged = reader.FindWrongChecksum(
      "SELECT 'record ' || sequence, crc32, payload FROM records UNION ALL "
      "SELECT 'note ' || key, crc32, value FROM notes");
  if (!damaged.ok() || !damaged->has_value()) return damaged.status();
  return absl::DataLossError(absl::StrCat("the journal's ", OneLine(**damaged),
                                          " is damaged, so no backup of it could ",
                                          "be restored; see 'When it is damaged or lost' in reference/formats.md"));
}

}  // namespace jettyfleet
