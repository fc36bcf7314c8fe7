#include "agent/archive/tree/tree_survey.h"

#include <cerrno>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/time/clock.h"
#include "agent/archive/kept_directory.h"
#include "agent/archive/tree/installation_guess.h"
#include "common/archive/tree_paths.h"

namespace jettyfleet {
namespace {

// Returns true if `recorded` is or holds a file or link whose name `counts`. A directory that was not read from the
// record may hold any.
bool HasRecordedFile(const TreeListing& record, const std::string& path, const TreeEntry& recorded,
                     bool (*counts)(absl::string_view name)) {
  if (recorded.type != TreeEntry::Type::kDirectory) return counts(recorded.name);
  return !record.IsListed(path) || absl::c_any_of(record.directories.at(path), [&](const TreeEntry& child) {
    return HasRecordedFile(record, JoinTreePath(path, child.name), child, counts);
  });
}

class RecordComparison {
 public:
  RecordComparison(const TreeRecord& record, SurveyedTree* tree)
      : record_(record), tree_(*tree), bytes_to_hash_(tree->limits.max_hashed_bytes) {}

  void CompareDirectory(const std::string& path, std::vector<TreeEntry>* entries) {
    directory_ = UniqueFd();
    for (TreeEntry& entry : *entries) entry.origin = TreeEntry::Origin::kSite;
    const auto recorded_directory = record_.listing.directories.find(path);
    if (recorded_directory == record_.listing.directories.end()) return;
    auto entry = entries->begin();
    for (const TreeEntry& recorded : recorded_directory->second) {
      while (entry != entries->end() && entry->name < recorded.name) ++entry;
      const bool exists = entry != entries->end() && entry->name == recorded.name;
      if (exists && entry->type == recorded.type) {
        entry->origin = IsUnchanged(path, *entry, recorded) ? TreeEntry::Origin::kRelease : TreeEntry::Origin::kChanged;
        entry->packed_mode = recorded.packed_mode;
        entry->is_own_inode = record_.is_unpacked && entry->inode == recorded.inode;
      } else {
        NoteAbsence(path, recorded, exists ? &*entry : nullptr);
      }
    }
  }

 private:
  bool IsUnchanged(const std::string& path, const TreeEntry& entry, const TreeEntry& recorded) {
    if (entry.type == TreeEntry::Type::kDirectory) return true;
    if (entry.type == TreeEntry::Type::kLink) return entry.content == recorded.content;
    if (entry.size != recorded.size) return false;
    if (!record_.is_unpacked) return entry.modified_ns == recorded.modified_ns;
    if (entry.inode == recorded.inode && entry.modified_ns == recorded.modified_ns &&
        entry.changed_ns == recorded.changed_ns) {
      return true;
    }
    if (entry.size > bytes_to_hash_ || absl::Now() > tree_.limits.hash_until) {
      tree_.unverified.insert(JoinTreePath(path, entry.name));
      return true;
    }
    bytes_to_hash_ -= entry.size;
    if (!directory_.ok()) directory_ = OpenTreeDirectory(tree_.top.get(), path);
    return hasher_.Hash(directory_.get(), entry) == recorded.content;
  }

  // `other` is what has the recorded entry's name now, if anything has.
  void NoteAbsence(const std::string& directory, const TreeEntry& recorded, const TreeEntry* other) {
    if (other != nullptr && other->type == TreeEntry::Type::kMount) return;
    const std::string path = JoinTreePath(directory, recorded.name);
    const bool has_content = HasRecordedFile(record_.listing, path, recorded, [](absl::string_view) { return true; });
    if (other != nullptr && other->type == TreeEntry::Type::kLink) {
      if (has_content) tree_.covered.insert(path);
      return;
    }
    tree_.missing.push_back({.path = path,
                             .is_directory = recorded.type == TreeEntry::Type::kDirectory,
                             .has_content = has_content,
                             .has_code = HasRecordedFile(record_.listing, path, recorded, IsCompiledCode),
                             .removed_by_ns = tree_.listing.Find(directory)->modified_ns});
  }

  const TreeRecord& record_;
  SurveyedTree& tree_;
  uint64_t bytes_to_hash_;
  TreeFileHasher hasher_;
  // The directory that is being compared is opened when its first file has to be hashed.
  UniqueFd directory_;
};

// A directory of the release that was not read from the record cannot be compared.
bool CanCompareDirectory(const TreeListing& record, const std::string& path) {
  const TreeEntry* const recorded = record.Find(path);
  return record.IsListed(path) ||
         (!path.empty() && (recorded == nullptr || recorded->type != TreeEntry::Type::kDirectory));
}

}  // namespace

absl::StatusOr<SurveyedTree> SurveyTree(int top, const std::optional<TreeRecord>& record, const SurveyLimits& limits) {
  SurveyedTree tree{.top = OpenTreeDirectory(top, ""), .real_path = RealPathOf(top), .limits = limits};
  if (!tree.top.ok()) return TreeProblem("open", top, "", errno);
  absl::StatusOr<TreeListing> listing = ListTree(top, limits.max_entries, [&record](const std::string& directory) {
    return !record.has_value() || CanCompareDirectory(record->listing, directory);
  });
  if (!listing.ok()) return listing.status();
  tree.listing = *std::move(listing);
  if (!record.has_value()) {
    MarkFilesOutsideInstallation(&tree.listing);
    return tree;
  }
  tree.is_unpacked = record->is_unpacked;
  tree.listing.top.is_own_inode = record->is_unpacked;
  RecordComparison comparison(*record, &tree);
  for (auto& [path, entries] : tree.listing.directories) comparison.CompareDirectory(path, &entries);
  return tree;
}

}  // namespace jettyfleet
