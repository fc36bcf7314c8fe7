#include "coordinator/backup/backup_directory.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <map>
#include <system_error>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/file.h"
#include "common/text.h"
#include "coordinator/archive/content_store.h"
#include "coordinator/journal/sqlite_database.h"

namespace jettyfleet {
namespace {

constexpr char kBackupNameFormat[] = "%Y-%m-%dT%H%M%SZ";
constexpr char kMissingFile[] = "/missing.txt";
constexpr std::size_t kMaxMissingFileBytes = 4 << 20;
constexpr uint64_t kBytesOfStatBlock = 512;

bool IsFullBackup(const std::string& directory) {
  return VersionOf(JournalPathIn(directory)).there && VersionOf(SettingsPathIn(directory)).there;
}

// Returns the oldest first.
std::vector<std::string> PathsNamedLikeBackups(const std::string& directory) {
  std::vector<std::string> paths;
  for (const std::filesystem::path& path : PathsIn(directory)) {
    absl::Time time;
    if (absl::ParseTime(kBackupNameFormat, path.filename().string(), &time, nullptr)) paths.push_back(path);
  }
  absl::c_sort(paths);
  return paths;
}

// Whatever else somebody has put into the backup's directory stays.
void RemoveBackup(const std::string& backup) {
  std::error_code ignored;
  for (const std::string& file : {JournalPathIn(backup), JournalPathIn(backup) + ".partial", SettingsPathIn(backup)}) {
    std::filesystem::remove(file, ignored);
  }
  std::filesystem::remove(backup + kMissingFile, ignored);
  std::filesystem::remove_all(backup + "/archives", ignored);
  std::filesystem::remove(backup, ignored);
}

// Returns the oldest first.
std::vector<std::string> RemovableBackupsIn(const std::string& directory) {
  std::vector<std::string> backups = FullBackupsIn(directory);
  if (!backups.empty()) backups.pop_back();
  std::erase(backups, NewestCompleteBackupIn(directory));
  return backups;
}

// Backups share their archives, so a file frees its space only with its last name. `names_seen` counts those by inode.
uint64_t BytesFreedBy(const std::string& backup, std::map<ino_t, nlink_t>* names_seen) {
  std::vector<std::filesystem::path> files = PathsIn(backup + "/archives/content");
  files.insert(files.end(), {JournalPathIn(backup), SettingsPathIn(backup)});
  uint64_t bytes = 0;
  for (const std::filesystem::path& file : files) {
    struct stat about = {};
    if (lstat(file.c_str(), &about) != 0 || ++(*names_seen)[about.st_ino] < about.st_nlink) continue;
    bytes += static_cast<uint64_t>(about.st_blocks) * kBytesOfStatBlock;
  }
  return bytes;
}

}  // namespace

std::string JournalPathIn(const std::string& directory) { return absl::StrCat(directory, "/", kDatabaseFileName); }

std::string SettingsPathIn(const std::string& backup) { return backup + "/settings.tar"; }

std::vector<std::string> FullBackupsIn(const std::string& directory) {
  std::vector<std::string> backups = PathsNamedLikeBackups(directory);
  std::erase_if(backups, [](const std::string& backup) { return !IsFullBackup(backup); });
  return backups;
}

absl::StatusOr<std::string> FindFullBackup(const std::string& directory) {
  if (IsFullBackup(directory)) return directory;
  const std::vector<std::string> backups = FullBackupsIn(directory);
  if (backups.empty()) {
    return absl::NotFoundError(
        absl::StrCat(directory, ": has no backup; specify a directory that 'jettyfleet backup --all' has written"));
  }
  // An older backup lacks later revocations, so only the operator may choose it.
  const std::string newest = PathsNamedLikeBackups(directory).back();
  if (newest == backups.back()) return newest;
  return absl::FailedPreconditionError(absl::StrCat(
      newest, ": the newest backup lacks ", VersionOf(JournalPathIn(newest)).there ? "settings.tar" : kDatabaseFileName,
      "; copy it again, or specify an older one, such as ", backups.back()));
}

std::string NewestCompleteBackupIn(const std::string& directory) {
  std::vector<std::string> backups = FullBackupsIn(directory);
  std::erase_if(backups, [](const std::string& backup) { return VersionOf(backup + kMissingFile).there; });
  return backups.empty() ? "" : backups.back();
}

std::vector<std::string> MissingFrom(const std::string& backup) {
  const absl::StatusOr<std::string> text = ReadSmallFile(backup + kMissingFile, kMaxMissingFileBytes);
  if (absl::IsNotFound(text.status())) return {};
  if (!text.ok()) return {std::string(text.status().message())};
  return absl::StrSplit(*text, '\n', absl::SkipEmpty());
}

absl::StatusOr<std::string> PublishBackup(const std::string& unfinished, const std::vector<std::string>& missing,
                                          absl::Time now) {
  if (!missing.empty()) {
    const absl::Status noted = ReplaceFile(unfinished + kMissingFile, absl::StrJoin(missing, "\n") + "\n");
    if (!noted.ok()) return noted;
  }
  const std::string directory = std::filesystem::absolute(unfinished).parent_path();
  std::string backup;
  // Two backups may end within one second.
  for (absl::Time time = now; backup.empty() || VersionOf(backup).there; time += absl::Seconds(1)) {
    backup = absl::StrCat(directory, "/", absl::FormatTime(kBackupNameFormat, time, absl::UTCTimeZone()));
  }
  if (absl::Status synced = SyncDirectoryOf(SettingsPathIn(unfinished)); !synced.ok()) return synced;
  if (std::rename(unfinished.c_str(), backup.c_str()) != 0) return absl::ErrnoToStatus(errno, backup);
  if (absl::Status synced = SyncDirectoryOf(backup); !synced.ok()) return synced;
  std::size_t count = FullBackupsIn(directory).size();
  for (const std::string& old : RemovableBackupsIn(directory)) {
    // If the clock was set back, the new backup is not the last by its name.
    if (count <= kKeptBackups || std::filesystem::path(old).filename() == std::filesystem::path(backup).filename()) {
      continue;
    }
    RemoveBackup(old);
    --count;
  }
  return backup;
}

void RemoveUnfinishedBackups(const std::string& directory, absl::Time cutoff) {
  for (const std::filesystem::path& path : PathsIn(directory)) {
    struct stat about = {};
    if (!absl::StartsWith(path.filename().string(), "unfinished-") || lstat(path.c_str(), &about) != 0) continue;
    if (S_ISDIR(about.st_mode) && absl::TimeFromTimespec(about.st_mtim) < cutoff) RemoveBackup(path);
  }
}

absl::Status MakeRoomForBackup(const std::string& directory, uint64_t bytes, std::vector<std::string>* removed) {
  const absl::StatusOr<uint64_t> free = FreeBytesOf(directory);
  if (!free.ok()) return free.status();
  std::vector<std::string> chosen;
  std::map<ino_t, nlink_t> names_seen;
  uint64_t available = *free;
  for (const std::string& backup : RemovableBackupsIn(directory)) {
    if (available >= bytes) break;
    available += BytesFreedBy(backup, &names_seen);
    chosen.push_back(backup);
  }
  if (available < bytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat(directory, " has ", BytesText(*free), " free, but the backup needs ", BytesText(bytes),
                     chosen.empty() ? "" : ", and removing older backups would not be enough",
                     "; free space there, or remove releases with 'jettyfleet archive remove'"));
  }
  for (const std::string& backup : chosen) {
    RemoveBackup(backup);
    removed->push_back(backup);
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
