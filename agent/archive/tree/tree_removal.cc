#include "agent/archive/tree/tree_removal.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "absl/functional/function_ref.h"
#include "absl/time/clock.h"
#include "agent/archive/tree/site_links.h"
#include "common/archive/tree_paths.h"

namespace jettyfleet {
namespace {

// The site may have written to the file since the listing.
bool IsStillAsListed(int directory, const TreeEntry& file) {
  struct stat about = {};
  return fstatat(directory, file.name.c_str(), &about, AT_SYMLINK_NOFOLLOW) == 0 && about.st_ino == file.inode &&
         static_cast<uint64_t>(about.st_size) == file.size &&
         about.st_mtim.tv_nsec == (file.modified_ns % 1'000'000'000 + 1'000'000'000) % 1'000'000'000;
}

// A directory that is selected is removed only if it is empty by then.
absl::Status RemoveSelected(int top, const TreeListing& listing,
                            absl::FunctionRef<bool(const std::string& path, const TreeEntry&)> is_selected) {
  absl::Status status;
  for (auto listed = listing.directories.rbegin(); listed != listing.directories.rend(); ++listed) {
    UniqueFd directory;
    for (const TreeEntry& entry : listed->second) {
      const std::string path = JoinTreePath(listed->first, entry.name);
      if (entry.type == TreeEntry::Type::kMount || !is_selected(path, entry)) continue;
      if (!directory.ok()) directory = OpenTreeDirectory(top, listed->first);
      const bool is_directory = entry.type == TreeEntry::Type::kDirectory;
      if (!directory.ok() || (!is_directory && !IsStillAsListed(directory.get(), entry))) continue;
      if (unlinkat(directory.get(), entry.name.c_str(), is_directory ? AT_REMOVEDIR : 0) == 0) continue;
      if (errno != ENOTEMPTY && errno != ENOENT) status.Update(TreeProblem("remove", top, path, errno));
    }
  }
  return status;
}

}  // namespace

absl::Status RemoveUnchangedFiles(const SurveyedTree& tree, const std::string& path, absl::Time deadline) {
  if (!tree.is_unpacked) return absl::OkStatus();
  return RemoveSelected(tree.top.get(), tree.listing, [&](const std::string& inner, const TreeEntry& entry) {
    if (!path.empty() && !IsAtOrBelow(inner, path)) return false;
    if (tree.unverified.contains(inner) || absl::Now() > deadline) return false;
    if (entry.type == TreeEntry::Type::kDirectory || entry.origin == TreeEntry::Origin::kRelease) return true;
    // A check removes its marker through the link, which may have been switched by then.
    if (IsMarkerFile(entry.name)) return true;
    return entry.type == TreeEntry::Type::kLink && LeadsOutOfTree(tree.real_path, inner, entry.content);
  });
}

absl::Status EmptyPrivateDirectory(int directory) {
  const absl::StatusOr<TreeListing> listing = ListTree(directory, kMaxTreeEntries);
  if (!listing.ok()) return listing.status();
  return RemoveSelected(directory, *listing, [](const std::string&, const TreeEntry&) { return true; });
}

}  // namespace jettyfleet
