// A directory of full backups. Each is a directory that is named after its time, and holds journal.db, archives/ and
// settings.tar. An incomplete one also has missing.txt.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_BACKUP_DIRECTORY_H_
#define JETTYFLEET_COORDINATOR_BACKUP_BACKUP_DIRECTORY_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace jettyfleet {

inline constexpr std::size_t kKeptBackups = 30;

// `directory` is a backup or a state directory.
std::string JournalPathIn(const std::string& directory);
std::string SettingsPathIn(const std::string& backup);

// Returns the backups in `directory`, the oldest first.
std::vector<std::string> FullBackupsIn(const std::string& directory);
// Returns `directory` if it is a full backup, and otherwise the newest backup in it.
absl::StatusOr<std::string> FindFullBackup(const std::string& directory);
// Returns an empty string if `directory` has no complete backup.
std::string NewestCompleteBackupIn(const std::string& directory);
// Returns one line for each thing that the backup lacks.
std::vector<std::string> MissingFrom(const std::string& backup);

// Records what `unfinished` lacks, gives it its final name, and returns that. Then it removes the oldest backups beside
// it, but never the newest complete one.
absl::StatusOr<std::string> PublishBackup(const std::string& unfinished, const std::vector<std::string>& missing,
                                          absl::Time now);

// Removes what backups that were killed have left in `directory` before `cutoff`.
void RemoveUnfinishedBackups(const std::string& directory, absl::Time cutoff);

// Removes as many of the oldest backups as it takes to have `bytes` free, but neither the newest nor the newest
// complete one, and adds their paths to `removed`. If that would not be enough, it removes none and returns
// ResourceExhausted.
absl::Status MakeRoomForBackup(const std::string& directory, uint64_t bytes, std::vector<std::string>* removed);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_BACKUP_DIRECTORY_H_
