// A full backup is a directory that is named after its time, and holds journal.db, archives/ and settings.tar. The
// client downloads the journal, and the coordinator's program adds the rest on the same host.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_FULL_BACKUP_H_
#define JETTYFLEET_COORDINATOR_BACKUP_FULL_BACKUP_H_

#include <cstddef>
#include <ostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace jettyfleet {

inline constexpr std::size_t kKeptBackups = 30;

struct BackupSources {
  std::string state_directory;
  // These are absolute paths of files and directories. Those that do not exist are skipped, and so is the CA's key.
  std::vector<std::string> settings;
  std::vector<std::string> excluded_settings;
};

// Adds the archives and the settings to `unfinished`, which holds journal.db, and gives it its final name. Then it
// removes the oldest backups beside it, and says on `out` what was saved.
absl::Status CompleteBackup(const std::string& unfinished, const BackupSources& sources, absl::Time now,
                            std::ostream& out);

// Returns `directory` if it is a full backup, and otherwise the newest backup in it.
absl::StatusOr<std::string> FindFullBackup(const std::string& directory);

// Restores the settings files that are missing, and names on `out` those that exist with other content.
absl::Status RestoreSettings(const std::string& backup, std::ostream& out);

absl::Status RestoreArchives(const std::string& backup, const std::string& state_directory, std::ostream& out);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_FULL_BACKUP_H_
