#include "coordinator/backup/full_backup.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/file.h"
#include "common/pki/certificate.h"
#include "common/text.h"
#include "common/tls/tls_files.h"
#include "common/unique_fd.h"
#include "coordinator/backup/archive_copy.h"
#include "coordinator/backup/backup_directory.h"
#include "coordinator/backup/settings_copy.h"
#include "coordinator/backup/snapshot_copy.h"

namespace jettyfleet {
namespace {

using PathSettings = std::map<std::string, std::string>;

// The client gives up on a backup after twelve hours.
constexpr absl::Duration kAbandonedAfter = absl::Hours(13);
// This covers the index of the archives, the directories, and settings that have grown since the last backup.
constexpr uint64_t kBytesOfSmallFiles = 1 << 20;
constexpr std::size_t kMaxPemFileBytes = 1 << 20;

// A journal that nobody has locked belongs to another coordinator than the one that has sent the backup.
absl::Status CheckCoordinatorRunsIn(const std::string& state_directory) {
  const absl::StatusOr<UniqueFd> journal = OpenRegularFile(JournalPathIn(state_directory));
  struct flock lock = {};
  lock.l_type = F_WRLCK;
  if (journal.ok() && fcntl(journal->get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(journal.ok()
                                                        ? absl::StrCat("no coordinator is using ", state_directory)
                                                        : std::string(journal.status().message()),
                                                    "; run this as root on the host where the coordinator is running"));
}

uint64_t BytesOfFile(const std::string& path) { return static_cast<uint64_t>(VersionOf(path).size_bytes); }

uint64_t BytesOfJournal(const BackupSources& sources) {
  const std::string journal = JournalPathIn(sources.state_directory);
  return BytesOfFile(journal) + BytesOfFile(journal + "-wal");
}

// On the journal's own disk, a backup leaves room for the journal and for the copy that the coordinator makes of it.
uint64_t BytesToLeaveFree(const std::string& directory, const BackupSources& sources) {
  struct stat backups = {};
  struct stat state = {};
  const bool shares_disk = stat(directory.c_str(), &backups) == 0 &&
                           stat(sources.state_directory.c_str(), &state) == 0 && backups.st_dev == state.st_dev;
  return kBytesOfSmallFiles + (shares_disk ? SnapshotCopy::kRoomLeftBytes + BytesOfJournal(sources) : 0);
}

// The coordinator keeps its index in memory, so its list holds even if the file has been damaged or removed.
absl::StatusOr<v1::ArchiveIndex> ArchivesToSave(const BackupSources& sources) {
  if (sources.inventory.has_value()) return sources.inventory->archives();
  return ReadArchiveIndex(sources.state_directory);
}

PathSettings SettingsInEffect(const BackupSources& sources) {
  if (!sources.inventory.has_value() || sources.inventory->settings().empty()) return sources.settings;
  return {sources.inventory->settings().begin(), sources.inventory->settings().end()};
}

std::vector<std::string> PathsToSave(const BackupSources& sources) {
  std::vector<std::string> paths = {sources.settings_directory};
  for (const auto& [name, path] : sources.settings) {
    if (!absl::StartsWith(path, sources.settings_directory + "/")) paths.push_back(path);
  }
  return paths;
}

// Returns why a restored coordinator would not be like the running one, as far as this setting goes.
absl::Status CheckSettingIsSaved(const std::string& name, const std::string& path, const BackupSources& sources,
                                 const SavedSettings& saved, absl::Time now) {
  const bool is_in_file = sources.settings.contains(name) && sources.settings.at(name) == path;
  const bool restricts = name == kAccessSetting || name == kDenyListSetting;
  const bool is_saved = saved.paths.contains(path);
  if (!is_in_file && (restricts || (!is_saved && VersionOf(path).there))) {
    return absl::NotFoundError(absl::StrCat("the setting '", name, " = ", path, "': the coordinator runs with it, but ",
                                            "coordinator.conf does not have it; add it there, or restart the "
                                            "coordinator if you have changed it"));
  }
  if (!is_saved) {
    return absl::NotFoundError(absl::StrCat(path, ": the coordinator runs with it ('", name, "'), but it is gone or ",
                                            "cannot be saved; put it back"));
  }
  if (name == kPkiSetting) {
    const TlsFiles files = TlsFilesIn(path);
    if (const absl::Status loaded = LoadTlsFiles(files, now).status(); !loaded.ok()) {
      return absl::NotFoundError(absl::StrCat("a usable certificate of the coordinator: ", loaded.message()));
    }
    for (const std::string& file : {files.ca, files.certificate, files.key}) {
      if (!saved.paths.contains(file)) return absl::NotFoundError(absl::StrCat(file, ": the coordinator needs it"));
    }
  }
  if (name == kPageKeySetting && sources.settings.contains(kPageCertificateSetting)) {
    const absl::Status belongs =
        CheckKeyBelongs(ReadSmallFile(sources.settings.at(kPageCertificateSetting), kMaxPemFileBytes).value_or(""),
                        ReadSmallFile(path, kMaxPemFileBytes).value_or(""));
    if (!belongs.ok()) {
      return absl::NotFoundError(
          absl::StrCat("a usable certificate of the web interface: ", path, ": ", belongs.message()));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<v1::BackupSummary> BeginBackup(const std::string& directory, const BackupSources& sources,
                                              absl::Time now) {
  if (absl::Status runs = CheckCoordinatorRunsIn(sources.state_directory); !runs.ok()) return runs;
  const absl::StatusOr<v1::ArchiveIndex> index = ArchivesToSave(sources);
  if (!index.ok()) return index.status();
  RemoveUnfinishedBackups(directory, now - kAbandonedAfter);
  const std::vector<std::string> earlier = FullBackupsIn(directory);
  const uint64_t bytes = BytesOfJournal(sources) + ContentBytesToWrite(*index, directory, earlier) +
                         (earlier.empty() ? 0 : BytesOfFile(SettingsPathIn(earlier.back())));
  std::vector<std::string> removed;
  const absl::Status room = MakeRoomForBackup(directory, bytes + BytesToLeaveFree(directory, sources), &removed);
  if (!room.ok()) return room;
  v1::BackupSummary summary;
  for (const std::string& backup : removed) summary.add_removed_backups(OneLine(backup));
  return summary;
}

absl::StatusOr<v1::BackupSummary> CompleteBackup(const std::string& unfinished, const BackupSources& sources,
                                                 absl::Time now) {
  if (absl::Status runs = CheckCoordinatorRunsIn(sources.state_directory); !runs.ok()) return runs;
  absl::StatusOr<v1::ArchiveIndex> index = ArchivesToSave(sources);
  if (!index.ok()) return index.status();
  const absl::StatusOr<SavedSettings> settings =
      SaveSettings(PathsToSave(sources), sources.excluded_settings, SettingsPathIn(unfinished));
  if (!settings.ok()) return settings.status();
  const std::string directory = std::filesystem::absolute(unfinished).parent_path();
  std::vector<std::string> removed;
  // More than was foreseen has to be written if an earlier backup's copy turns out to be damaged.
  const auto make_room = [&](uint64_t bytes) {
    return MakeRoomForBackup(directory, bytes + BytesToLeaveFree(directory, sources) - kBytesOfSmallFiles, &removed);
  };
  const absl::StatusOr<CopiedArchives> archives =
      CopyArchives({sources.state_directory, unfinished, *std::move(index), FullBackupsIn(directory), make_room});
  if (!archives.ok()) return archives.status();

  std::vector<std::string> missing;
  for (const auto& [name, path] : SettingsInEffect(sources)) {
    const absl::Status saved = CheckSettingIsSaved(name, path, sources, *settings, now);
    if (!saved.ok()) missing.emplace_back(saved.message());
  }
  missing.insert(missing.end(), settings->missing.begin(), settings->missing.end());
  missing.insert(missing.end(), archives->missing.begin(), archives->missing.end());
  for (std::string& line : missing) line = OneLine(line);
  const absl::StatusOr<std::string> backup = PublishBackup(unfinished, missing, now);
  if (!backup.ok()) return backup.status();

  v1::BackupSummary summary;
  summary.set_directory(*backup);
  summary.set_archives(static_cast<uint32_t>(archives->versions));
  summary.mutable_missing()->Assign(missing.begin(), missing.end());
  for (const std::string& file : settings->files_with_ca_key) summary.add_files_with_ca_key(OneLine(file));
  for (const std::string& old : removed) summary.add_removed_backups(OneLine(old));
  return summary;
}

}  // namespace jettyfleet
