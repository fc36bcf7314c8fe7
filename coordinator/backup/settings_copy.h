// Saves the coordinator's settings and certificates in a tar, and restores them.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_SETTINGS_COPY_H_
#define JETTYFLEET_COORDINATOR_BACKUP_SETTINGS_COPY_H_

#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace jettyfleet {

struct SavedSettings {
  // These are the absolute paths of the files and directories in the tar.
  std::set<std::string> paths;
  std::vector<std::string> files_with_ca_key;
  // Each line names something that exists and could not be saved, with the reason.
  std::vector<std::string> missing;
};

// Packs the absolute `paths` and all that lies below them into the new file `tar`, except the `excluded` paths and the
// CA's key. A path that does not exist is skipped.
absl::StatusOr<SavedSettings> SaveSettings(const std::vector<std::string>& paths,
                                           const std::vector<std::string>& excluded, const std::string& tar);

// Restores the files of `tar` that are missing, and names on `out` those that exist with other content. If `config` has
// no setting, as the package's example has none, it is renamed and replaced by the saved one.
absl::Status RestoreSettings(const std::string& tar, const std::string& config, std::ostream& out);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_SETTINGS_COPY_H_
