#include "coordinator/backup/full_backup.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <set>
#include <system_error>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/file.h"
#include "common/run_command.h"
#include "common/unique_fd.h"
#include "coordinator/backup/archive_copy.h"
#include "coordinator/journal/sqlite_database.h"

namespace jettyfleet {
namespace {

constexpr char kBackupNameFormat[] = "%Y-%m-%dT%H%M%SZ";
constexpr char kSettingsFile[] = "/settings.tar";
constexpr absl::Duration kTarTimeout = absl::Minutes(5);
constexpr std::size_t kMaxTarOutputBytes = 4 << 20;
constexpr int kMaxSettingsDepth = 16;

std::string JournalIn(const std::string& directory) { return absl::StrCat(directory, "/", kDatabaseFileName); }

bool IsFullBackup(const std::string& directory) {
  return VersionOf(JournalIn(directory)).there && VersionOf(directory + kSettingsFile).there;
}

// Returns them in the order of their times.
std::vector<std::string> FullBackupsIn(const std::string& directory) {
  std::vector<std::string> backups;
  for (const std::filesystem::path& path : PathsIn(directory)) {
    absl::Time time;
    const bool has_time = absl::ParseTime(kBackupNameFormat, path.filename().string(), &time, nullptr);
    if (has_time && IsFullBackup(path)) backups.push_back(path);
  }
  absl::c_sort(backups);
  return backups;
}

// A journal that nobody has locked belongs to another coordinator than the one that has sent the backup.
absl::Status CheckCoordinatorRunsIn(const std::string& state_directory) {
  const absl::StatusOr<UniqueFd> journal = OpenRegularFile(JournalIn(state_directory));
  struct flock lock = {};
  lock.l_type = F_WRLCK;
  if (journal.ok() && fcntl(journal->get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(journal.ok()
                                                        ? absl::StrCat("no coordinator is using ", state_directory)
                                                        : std::string(journal.status().message()),
                                                    "; run this as root on the host where the coordinator is running"));
}

absl::Status RunTar(const std::vector<std::string>& argv, const std::string& file, const std::string& input = "") {
  const CommandOutput tar = RunCommand(argv, kTarTimeout, kMaxTarOutputBytes, {.text = input, .environment = {}});
  if (!tar.status.ok() || tar.exit_code == 0) return tar.status;
  return absl::UnavailableError(absl::StrCat(file, ": ", tar.err.substr(0, tar.err.find('\n'))));
}

// Beside the CA's key, any file but the CA's records may be a copy of that key.
bool MayHoldKeyOfCa(const std::filesystem::path& path) {
  const std::string name = path.filename();
  if (absl::StrContains(name, "ca-key")) return true;
  const bool is_record = name == "ca.pem" || name == "issued" || name == "denied";
  return !is_record && VersionOf(path.parent_path() / "ca-key.pem").there;
}

// Appends `path` and what is below it to `list`, as tar reads it. Sites link their settings to a repository or to
// another disk, so a link stands for what it leads to. Root does not follow another user's link.
absl::Status ListSettings(const std::filesystem::path& path, const BackupSources& sources, int depth,
                          std::string* list) {
  struct stat about = {};
  if (lstat(path.c_str(), &about) != 0) return absl::OkStatus();
  if (MayHoldKeyOfCa(path) || absl::c_linear_search(sources.excluded_settings, path.string())) return absl::OkStatus();
  const bool is_foreign_link = S_ISLNK(about.st_mode) && about.st_uid != geteuid();
  if (is_foreign_link || stat(path.c_str(), &about) != 0 || depth > kMaxSettingsDepth) {
    return absl::FailedPreconditionError(
        absl::StrCat(path.string(),
                     ": cannot be saved, because this link is not root's, leads nowhere or forms a loop; correct or "
                     "remove it"));
  }
  if (!S_ISREG(about.st_mode) && !S_ISDIR(about.st_mode)) return absl::OkStatus();
  absl::StrAppend(list, path.relative_path().string(), absl::string_view("\0", 1));
  if (!S_ISDIR(about.st_mode)) return absl::OkStatus();
  for (const std::filesystem::path& entry : PathsIn(path)) {
    if (absl::Status listed = ListSettings(entry, sources, depth + 1, list); !listed.ok()) return listed;
  }
  return absl::OkStatus();
}

absl::Status SaveSettings(const BackupSources& sources, const std::string& file) {
  std::string list;
  for (const std::string& path : sources.settings) {
    if (!absl::StartsWith(path, "/")) continue;
    if (absl::Status listed = ListSettings(path, sources, 0, &list); !listed.ok()) return listed;
  }
  // The file gets its mode before it gets the coordinator's key.
  if (absl::Status made = WriteNewFile(file, "", 0600); !made.ok()) return made;
  const std::vector<std::string> argv = {"tar",           "--create",      "--force-local",      "--file=" + file,
                                         "--directory=/", "--dereference", "--hard-dereference", "--no-recursion",
                                         "--null",        "--files-from=-"};
  if (absl::Status packed = RunTar(argv, file, list); !packed.ok()) return packed;
  const absl::StatusOr<UniqueFd> written = OpenRegularFile(file);
  if (!written.ok()) return written.status();
  return fsync(written->get()) == 0 ? absl::OkStatus() : absl::ErrnoToStatus(errno, file);
}

// Whatever else somebody has put into the backup's directory stays.
void RemoveBackup(const std::string& backup) {
  std::error_code ignored;
  std::filesystem::remove(JournalIn(backup), ignored);
  std::filesystem::remove(backup + kSettingsFile, ignored);
  std::filesystem::remove_all(backup + "/archives", ignored);
  std::filesystem::remove(backup, ignored);
}

void ReportArchives(const CopiedArchives& archives, std::ostream& out) {
  out << "  archives: " << archives.versions << "\n";
  if (archives.without_content.empty()) return;
  out << "  missing or damaged, so push them again: " << absl::StrJoin(archives.without_content, ", ") << "\n";
}

}  // namespace

absl::Status CompleteBackup(const std::string& unfinished, const BackupSources& sources, absl::Time now,
                            std::ostream& out) {
  if (absl::Status runs = CheckCoordinatorRunsIn(sources.state_directory); !runs.ok()) return runs;
  const std::string directory = std::filesystem::absolute(unfinished).parent_path();
  const std::vector<std::string> earlier = FullBackupsIn(directory);
  const absl::StatusOr<CopiedArchives> archives =
      CopyArchives(sources.state_directory, unfinished, earlier.empty() ? "" : earlier.back());
  if (!archives.ok()) return archives.status();
  if (absl::Status saved = SaveSettings(sources, unfinished + kSettingsFile); !saved.ok()) return saved;
  const std::string backup =
      absl::StrCat(directory, "/", absl::FormatTime(kBackupNameFormat, now, absl::UTCTimeZone()));
  if (std::rename(unfinished.c_str(), backup.c_str()) != 0) return absl::ErrnoToStatus(errno, backup);
  if (absl::Status synced = SyncDirectoryOf(backup); !synced.ok()) return synced;
  for (std::size_t i = 0; i + kKeptBackups <= earlier.size(); ++i) RemoveBackup(earlier[i]);
  out << "saved " << backup << "\n";
  ReportArchives(*archives, out);
  out << "  settings and certificates, without the CA's key\n";
  return absl::OkStatus();
}

absl::StatusOr<std::string> FindFullBackup(const std::string& directory) {
  if (IsFullBackup(directory)) return directory;
  const std::vector<std::string> backups = FullBackupsIn(directory);
  if (!backups.empty()) return backups.back();
  return absl::NotFoundError(
      absl::StrCat(directory, ": has no backup; specify a directory that 'jettyfleet backup --all' has written"));
}

absl::Status RestoreSettings(const std::string& backup, std::ostream& out) {
  const std::string file = backup + kSettingsFile;
  std::vector<std::string> argv = {"tar", "--force-local", "--file=" + file, "--directory=/", "--dereference"};
  argv.emplace_back("--compare");
  const CommandOutput compared = RunCommand(argv, kTarTimeout);
  argv.back() = "--extract";
  argv.insert(argv.end(), {"--skip-old-files", "--keep-directory-symlink"});
  if (absl::Status unpacked = RunTar(argv, file); !unpacked.ok()) return unpacked;
  std::set<std::string> kept;
  for (absl::string_view line : absl::StrSplit(compared.out, '\n')) {
    if (absl::ConsumeSuffix(&line, ": Size differs") || absl::ConsumeSuffix(&line, ": Contents differ")) {
      kept.insert(absl::StrCat("/", line));
    }
  }
  out << "missing settings and certificates were restored from " << file << "\n";
  for (const std::string& path : kept) out << "  kept, although the backup's differs: " << path << "\n";
  return absl::OkStatus();
}

absl::Status RestoreArchives(const std::string& backup, const std::string& state_directory, std::ostream& out) {
  const absl::StatusOr<CopiedArchives> archives = CopyArchives(backup, state_directory);
  if (archives.ok()) ReportArchives(*archives, out);
  return archives.status();
}

}  // namespace jettyfleet
