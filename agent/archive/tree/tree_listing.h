// Lists a directory tree in which other users may write. No link is followed, and no mount point is crossed.
#ifndef JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_LISTING_H_
#define JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_LISTING_H_

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/guarded/file_attributes.h"
#include "common/sha256.h"
#include "common/unique_fd.h"

namespace jettyfleet {

struct TreeEntry {
  enum class Type : uint8_t { kFile, kDirectory, kLink, kMount, kSpecial };
  // kChanged is a file or link of the release whose content is now different. kSite is not part of the release.
  enum class Origin : uint8_t { kRelease, kChanged, kSite };

  std::string name;
  // This is the text of a link. In a record, it is also the SHA-256 of a file.
  std::string content;
  // Records have no attributes.
  std::shared_ptr<const FileAttributes> attributes;
  uint64_t inode = 0;
  uint64_t size = 0;
  int64_t modified_ns = 0;
  int64_t changed_ns = 0;
  // If the file system does not store when a file was created, this equals `changed_ns`.
  int64_t created_ns = 0;
  // This is the mode that the archive gave the entry, or 0 if that is unknown.
  mode_t packed_mode = 0;
  Type type = Type::kFile;
  Origin origin = Origin::kRelease;
  bool has_other_names = false;
  // This is true for the very file or directory that jettyfleet created.
  bool is_own_inode = false;
};

// All paths are relative to the top of the tree, whose own path is empty.
struct TreeListing {
  // Returns null if there is no such entry, or if its directory is not listed.
  const TreeEntry* Find(const std::string& path) const;
  bool IsListed(const std::string& directory) const { return directories.contains(directory); }
  // Returns true if the listing shows whether `path` exists.
  bool Covers(const std::string& path) const;
  // Calls `visit` for each entry, and for a directory before its content.
  void ForEach(absl::FunctionRef<void(const std::string& path, const TreeEntry& entry)> visit) const;

  TreeEntry top;
  // Each directory is listed completely or not at all. Its entries are sorted by name.
  std::map<std::string, std::vector<TreeEntry>> directories;
};

std::string JoinTreePath(const std::string& directory, const std::string& name);
std::string ParentTreePath(const std::string& path);
std::string NameInTreePath(const std::string& path);

// `entries` are sorted by name. Returns null if none has this name.
const TreeEntry* FindTreeEntry(const std::vector<TreeEntry>& entries, const std::string& name);

// Lists the open directory `top` level by level. A directory is left out if `should_list` rejects it, or if the listing
// would exceed `max_entries` with it.
absl::StatusOr<TreeListing> ListTree(int top, std::size_t max_entries,
                                     absl::FunctionRef<bool(const std::string& directory)> should_list);
absl::StatusOr<TreeListing> ListTree(int top, std::size_t max_entries);

// Opens the directory `path` below `top`. On failure, errno says why.
UniqueFd OpenTreeDirectory(int top, const std::string& path);

// Opens a listed file or directory of `directory`. Fails if the name has been given to another one since the listing.
UniqueFd OpenTreeEntry(int directory, const TreeEntry& entry);

// Returns an error that names `path` in the tree at `top`.
absl::Status TreeProblem(absl::string_view what, int top, const std::string& path, int error);

// Hashes many files with one buffer.
class TreeFileHasher {
 public:
  // Returns the SHA-256 of a listed file of `directory`, or an empty string if it cannot be read.
  std::string Hash(int directory, const TreeEntry& file);

 private:
  Sha256 sha256_;
  std::string buffer_ = std::string(256 << 10, '\0');
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_LISTING_H_
