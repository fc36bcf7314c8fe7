// The record of what jettyfleet has unpacked. It is the only source of the answer to "is this file ours?".
#ifndef JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_RECORD_H_
#define JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_RECORD_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/archive/tree/tree_listing.h"

namespace jettyfleet {

// No listing has more entries than this, which is five times what an archive may have.
inline constexpr std::size_t kMaxTreeEntries = 1'000'000;

// proto/tree_record.proto describes the file.
struct TreeRecord {
  // If this is false, the record only lists what appears to belong to an installation of the site's.
  bool is_unpacked = false;
  TreeListing listing;
};

// Lists and hashes a tree that has just been unpacked, and that no other user can reach.
absl::StatusOr<TreeRecord> RecordUnpackedTree(int top);

// Returns a record of the entries whose origin is the release.
TreeRecord RecordInstallation(const TreeListing& listing);

// Copies the inodes and times of the listed entries whose origin is the release, so that they are not hashed again.
void CopyInodesAndTimes(const TreeListing& listing, TreeRecord* record);

absl::Status WriteTreeRecord(const std::string& path, const TreeRecord& record);

// Reads the upper levels of the tree, up to about `max_entries`. Returns nullopt if the file is missing or damaged.
std::optional<TreeRecord> ReadTreeRecord(const std::string& path, std::size_t max_entries);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_RECORD_H_
