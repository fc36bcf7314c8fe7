// Copies the stored archives between the coordinator's state directory and a backup.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_ARCHIVE_COPY_H_
#define JETTYFLEET_COORDINATOR_BACKUP_ARCHIVE_COPY_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace jettyfleet {

struct CopiedArchives {
  std::size_t versions = 0;
  // These are the NAME:VERSION of the archives whose content was missing or damaged.
  std::vector<std::string> without_content;
};

// Adds the archives of `from` to those of `to`. Both are state directories or backups, and each is accessed with the
// rights of its owner. An archive that `to` already has stays as it is, and an index that cannot be read there is kept
// as index.json.damaged. Content that the backup `earlier` has is linked instead of copied.
absl::StatusOr<CopiedArchives> CopyArchives(const std::string& from, const std::string& to,
                                            const std::string& earlier = "");

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_ARCHIVE_COPY_H_
