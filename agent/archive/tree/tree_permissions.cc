#include "agent/archive/tree/tree_permissions.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "agent/guarded/guarded_path.h"
#include "agent/inspect/digest/tree_digest.h"
#include "common/archive/tree_paths.h"

namespace jettyfleet {
namespace {

constexpr mode_t kGroupAndOthers[] = {S_IRWXG, S_IRWXO};

// Returns the read bits that no file of the archive has. The umask of whoever packed it has removed them, so they say
// nothing about a particular file.
mode_t ReadBitsLostToUmask(const TreeListing& listing) {
  mode_t lost = S_IRGRP | S_IROTH;
  for (const auto& [path, entries] : listing.directories) {
    for (const TreeEntry& entry : entries) {
      if (entry.type == TreeEntry::Type::kFile) lost &= ~entry.packed_mode;
    }
  }
  return lost;
}

bool OnlyRootCanWrite(const TreeEntry& directory) {
  const FileAttributes& attributes = *directory.attributes;
  return (attributes.user == 0 || attributes.user == geteuid()) && (attributes.mode & 0022) == 0;
}

// Returns the directories of the tree in which no other user can replace a name.
std::set<std::string> DirectoriesOfRoot(const SurveyedTree& tree) {
  std::set<std::string> directories;
  if (!IsAdministratorsAlone(ParentTreePath(tree.real_path))) return directories;
  for (const auto& [path, entries] : tree.listing.directories) {
    const bool is_reached_safely = path.empty() || directories.contains(ParentTreePath(path));
    if (is_reached_safely && OnlyRootCanWrite(*tree.listing.Find(path))) directories.insert(path);
  }
  return directories;
}

class PermissionCarrier {
 public:
  PermissionCarrier(const SurveyedTree* deployed, const SurveyedTree& next, TreeState state,
                    std::vector<std::string>* remarks)
      : deployed_(deployed),
        next_(next),
        state_(state),
        remarks_(*remarks),
        lost_bits_(ReadBitsLostToUmask(next.listing)),
        roots_in_deployed_(deployed == nullptr ? std::set<std::string>() : DirectoriesOfRoot(*deployed)),
        roots_in_next_(DirectoriesOfRoot(next)) {}

  absl::Status Run(const FileAttributes& parent) {
    const TreeEntry& top = next_.listing.top;
    const FileAttributes wanted =
        deployed_ != nullptr ? *deployed_->listing.top.attributes : OfNewPath(top, parent, parent);
    const bool may_change =
        state_ == TreeState::kPrivate || top.is_own_inode || IsAdministratorsAlone(ParentTreePath(next_.real_path));
    Change("", top, wanted, may_change);
    for (const auto& [path, entries] : next_.listing.directories) {
      open_directory_ = UniqueFd();
      const bool is_comparable =
          state_ == TreeState::kPrivate || deployed_ == nullptr || deployed_->listing.Covers(JoinTreePath(path, "any"));
      if (is_comparable && directories_.contains(path)) CarryInDirectory(path, entries);
    }
    if (skipped_ > 0) {
      remarks_.push_back(absl::StrCat(skipped_, skipped_ == 1 ? " path in " : " paths in ", ShownName(next_.real_path),
                                      " did not get the owner and mode that they have in the deployed tree, because ",
                                      "jettyfleet has not created them and other users can write there"));
    }
    return status_;
  }

 private:
  void CarryInDirectory(const std::string& directory, const std::vector<TreeEntry>& entries) {
    const FileAttributes& directory_before = *next_.listing.Find(directory)->attributes;
    const FileAttributes& directory_after = directories_.at(directory);
    const bool is_safe = state_ == TreeState::kPrivate || roots_in_next_.contains(directory);
    for (const TreeEntry& entry : entries) {
      if (entry.type == TreeEntry::Type::kMount || entry.type == TreeEntry::Type::kSpecial) continue;
      if (entry.type == TreeEntry::Type::kLink && !is_safe) continue;
      if (entry.type == TreeEntry::Type::kFile && entry.origin == TreeEntry::Origin::kSite) continue;
      const std::string path = JoinTreePath(directory, entry.name);
      const TreeEntry* const model = deployed_ == nullptr ? nullptr : deployed_->listing.Find(path);
      const bool has_model = model != nullptr && model->type == entry.type;
      Change(path, entry,
             has_model ? OfModel(path, entry, *model) : OfNewPath(entry, directory_before, directory_after),
             is_safe || (entry.is_own_inode && !entry.has_other_names));
    }
  }

  FileAttributes OfModel(const std::string& path, const TreeEntry& entry, const TreeEntry& model) {
    FileAttributes wanted = *model.attributes;
    if (entry.packed_mode != 0) wanted.mode = ModeFor(entry, model);
    if (entry.type != TreeEntry::Type::kFile || roots_in_deployed_.contains(ParentTreePath(path))) return wanted;
    // Whoever can write to the directory can give this name to another program that has privileges.
    FileAttributes trusted = WithoutPrivileges(wanted);
    if (model.origin == TreeEntry::Origin::kRelease) trusted.capabilities = wanted.capabilities;
    if (trusted != wanted && *entry.attributes != wanted) {
      remarks_.push_back(absl::StrCat(ShownName(path),
                                      " does not get the setuid bit, setgid bit or capabilities that it ",
                                      "has in the deployed tree, because users other than root can replace it there"));
    }
    return *entry.attributes == wanted ? wanted : trusted;
  }

  mode_t ModeFor(const TreeEntry& entry, const TreeEntry& model) const {
    mode_t mode = model.attributes->mode;
    const bool is_choice_of_site = mode != model.packed_mode || !model.attributes->acl.empty();
    for (const mode_t bits : kGroupAndOthers) {
      const mode_t read = bits & 0444;
      if (is_choice_of_site) break;
      if ((read & (entry.packed_mode | lost_bits_)) == 0) mode &= ~bits;
      // A release that failed because its archive had locked the application out must not do the same to the rollback.
      if (state_ == TreeState::kHasServed && (mode & read) == 0)
        mode |= entry.attributes->mode & entry.packed_mode & bits;
    }
    if ((entry.packed_mode & S_IXUSR) != 0 && (mode & S_IXUSR) == 0) mode |= (mode & 0444) >> 2;
    return mode;
  }

  // A path that is only in the next tree follows its directory to another owner or group.
  FileAttributes OfNewPath(const TreeEntry& entry, const FileAttributes& directory_before,
                           const FileAttributes& directory_after) const {
    FileAttributes wanted = *entry.attributes;
    if (state_ == TreeState::kPrivate) {
      const mode_t mode = entry.packed_mode != 0 ? entry.packed_mode : wanted.mode & 0777;
      return AttributesOfNewEntry(directory_after, mode, entry.type == TreeEntry::Type::kDirectory);
    }
    if (wanted.user == directory_before.user) wanted.user = directory_after.user;
    if (wanted.group == directory_before.group) wanted.group = directory_after.group;
    return wanted == *entry.attributes || entry.type != TreeEntry::Type::kFile ? wanted : WithoutPrivileges(wanted);
  }

  void Change(const std::string& path, const TreeEntry& entry, FileAttributes wanted, bool may_change) {
    const FileAttributes& present = *entry.attributes;
    if (wanted.selinux_context.empty()) wanted.selinux_context = present.selinux_context;
    const bool is_link = entry.type == TreeEntry::Type::kLink;
    const bool differs = is_link ? wanted.user != present.user || wanted.group != present.group : wanted != present;
    if (entry.type == TreeEntry::Type::kDirectory) directories_[path] = may_change ? wanted : present;
    if (!differs) return;
    if (!may_change) {
      ++skipped_;
      return;
    }
    if (!open_directory_.ok()) open_directory_ = OpenTreeDirectory(next_.top.get(), ParentTreePath(path));
    int error = 0;
    if (is_link) {
      if (fchownat(open_directory_.get(), entry.name.c_str(), wanted.user, wanted.group, AT_SYMLINK_NOFOLLOW) < 0) {
        error = errno;
      }
    } else if (const UniqueFd file = OpenTreeEntry(open_directory_.get(), entry); !file.ok()) {
      error = errno;
    } else {
      // A change under another name of the same file has made the listed attributes obsolete.
      error = entry.has_other_names ? SetFileAttributes(file.get(), wanted)
                                    : ChangeFileAttributes(file.get(), present, wanted);
    }
    if (error != 0) status_.Update(TreeProblem("set the owner, mode or ACL of", next_.top.get(), path, error));
  }

  const SurveyedTree* const deployed_;
  const SurveyedTree& next_;
  const TreeState state_;
  std::vector<std::string>& remarks_;
  const mode_t lost_bits_;
  const std::set<std::string> roots_in_deployed_;
  const std::set<std::string> roots_in_next_;
  // These are the attributes that the directories have after the change.
  std::map<std::string, FileAttributes> directories_;
  // The directory that is being worked on is opened when its first entry has to be changed.
  UniqueFd open_directory_;
  std::size_t skipped_ = 0;
  absl::Status status_;
};

// `right` is S_IROTH or S_IXOTH.
bool HasRight(const TreeEntry& entry, const Credentials& user, mode_t right) {
  const FileAttributes& attributes = *entry.attributes;
  if (user.user == 0 || !attributes.acl.empty()) return true;
  if (attributes.user == user.user) return (attributes.mode & (right << 6)) != 0;
  const bool is_in_group = attributes.group == user.group || absl::c_linear_search(user.groups, attributes.group);
  return (attributes.mode & (is_in_group ? right << 3 : right)) != 0;
}

}  // namespace

absl::Status CarryPermissions(const SurveyedTree* deployed, const SurveyedTree& next, TreeState state,
                              const FileAttributes& parent, std::vector<std::string>* remarks) {
  return PermissionCarrier(deployed, next, state, remarks).Run(parent);
}

std::string FindUnreadableCode(const TreeListing& listing, const Credentials& user) {
  std::set<std::string> closed;
  for (const auto& [directory, entries] : listing.directories) {
    if (closed.contains(ParentTreePath(directory)) || !HasRight(*listing.Find(directory), user, S_IXOTH)) {
      closed.insert(directory);
    }
    for (const TreeEntry& entry : entries) {
      if (entry.type != TreeEntry::Type::kFile || !IsCompiledCode(entry.name)) continue;
      if (closed.contains(directory) || !HasRight(entry, user, S_IROTH)) return JoinTreePath(directory, entry.name);
    }
  }
  return "";
}

}  // namespace jettyfleet
