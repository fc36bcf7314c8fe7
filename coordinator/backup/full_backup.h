// Makes a full backup (backup_directory.h). The client downloads the journal, and the coordinator's program makes room
// before that and adds the rest afterwards, on the same host.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_FULL_BACKUP_H_
#define JETTYFLEET_COORDINATOR_BACKUP_FULL_BACKUP_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "proto/backup.pb.h"

namespace jettyfleet {

// These are the names of the settings that name a file or directory of the coordinator's.
inline constexpr char kConfigSetting[] = "config";
inline constexpr char kPkiSetting[] = "pki";
inline constexpr char kAccessSetting[] = "access";
inline constexpr char kDenyListSetting[] = "deny-list";
inline constexpr char kPageCertificateSetting[] = "page-certificate";
inline constexpr char kPageKeySetting[] = "page-key";

// The journal keeps the problem of the last full backup in this note.
inline constexpr char kBackupProblemNote[] = "backup-problem";

struct BackupSources {
  std::string state_directory;
  // Everything in this directory is saved, except the excluded paths and the CA's key.
  std::string settings_directory;
  std::vector<std::string> excluded_settings;
  // These are the absolute paths that the settings file names now, by the names above.
  std::map<std::string, std::string> settings;
  // An earlier client does not say what the running coordinator has.
  std::optional<v1::BackupInventory> inventory;
};

// Sees to it that a backup fits into `directory`. The result has only the backups that were removed for that.
absl::StatusOr<v1::BackupSummary> BeginBackup(const std::string& directory, const BackupSources& sources,
                                              absl::Time now);

// Adds the archives and the settings to `unfinished`, which holds journal.db, and gives it its final name. A backup
// that lacks something is kept too, and the result says what it lacks. After an error nothing is kept.
absl::StatusOr<v1::BackupSummary> CompleteBackup(const std::string& unfinished, const BackupSources& sources,
                                                 absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_FULL_BACKUP_H_
