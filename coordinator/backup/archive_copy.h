// Copies the stored archives between the coordinator's state directory and a backup. Each of the two is accessed with
// the rights of its owner.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_ARCHIVE_COPY_H_
#define JETTYFLEET_COORDINATOR_BACKUP_ARCHIVE_COPY_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "proto/archive.pb.h"

namespace jettyfleet {

struct ArchiveCopy {
  // Both are state directories or backups.
  std::string from;
  std::string to;
  // These are the versions to copy.
  v1::ArchiveIndex index;
  // Content that one of these backups has intact is linked instead of copied. The newest comes last.
  std::vector<std::string> earlier;
  // This is called before that many bytes are written, and may refuse that.
  std::function<absl::Status(uint64_t bytes)> make_room = [](uint64_t) { return absl::OkStatus(); };
};

struct CopiedArchives {
  std::size_t versions = 0;
  // Each line names something that could not be copied, with the reason.
  std::vector<std::string> missing;
};

absl::StatusOr<v1::ArchiveIndex> ReadArchiveIndex(const std::string& directory);

// Returns how much content a new backup in `directory` has to write, because it cannot link to the `earlier` ones.
uint64_t ContentBytesToWrite(const v1::ArchiveIndex& index, const std::string& directory,
                             const std::vector<std::string>& earlier);

// Adds archives to those of `to`, and verifies all content. A version that `to` already has stays as it is, and an
// index that cannot be read there is kept as index.json.damaged. An error means that `to` could not be written.
absl::StatusOr<CopiedArchives> CopyArchives(const ArchiveCopy& copy);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_ARCHIVE_COPY_H_
