#include "agent/archive/tree/site_links.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "agent/archive/kept_directory.h"
#include "agent/archive/tree/tree_removal.h"
#include "agent/inspect/digest/tree_digest.h"
#include "common/archive/release_kind.h"
#include "common/archive/tree_paths.h"

namespace jettyfleet {
namespace {

std::string DestinationOf(const std::string& top, const std::string& path, const std::string& text) {
  return (std::filesystem::path(top) / ParentTreePath(path) / text).lexically_normal();
}

// A link to a jar may belong to one release, and would put old code on the class path of the next.
bool IsCarriedOver(const std::string& top, const std::string& path, const std::string& text) {
  const std::string destination = DestinationOf(top, path, text);
  return LeadsToSiteFiles(top, path, text) && !IsJarPath(destination) && !IsWarPath(destination);
}

bool HasCodeAt(const TreeListing& listing, const std::string& path) {
  const TreeEntry* const entry = listing.Find(path);
  if (entry == nullptr || entry->origin != TreeEntry::Origin::kRelease) return false;
  if (!listing.IsListed(path)) return entry->type == TreeEntry::Type::kFile && IsCompiledCode(path);
  return absl::c_any_of(listing.directories.at(path),
                        [&](const TreeEntry& child) { return HasCodeAt(listing, JoinTreePath(path, child.name)); });
}

// A directory's time shows when the site last removed something from it (MissingEntry), so jettyfleet's own changes
// leave that time as it was. They are on the disk when this object is destroyed.
class DirectoryEdit {
 public:
  explicit DirectoryEdit(int directory) : directory_(directory), is_known_(fstat(directory, &before_) == 0) {}
  DirectoryEdit(const DirectoryEdit&) = delete;
  DirectoryEdit& operator=(const DirectoryEdit&) = delete;
  ~DirectoryEdit() {
    const timespec times[] = {{0, UTIME_OMIT}, before_.st_mtim};
    if (is_known_) futimens(directory_, times);
    fsync(directory_);
  }

 private:
  const int directory_;
  struct stat before_ = {};
  const bool is_known_;
};

// Opens the directory `path` of `next`. What is missing of it is created, with the attributes that it has in
// `deployed`.
absl::StatusOr<UniqueFd> OpenOrCreateDirectory(const SurveyedTree* deployed, const SurveyedTree& next,
                                               const std::string& path) {
  const int top = next.top.get();
  if (UniqueFd existing = OpenTreeDirectory(top, path); existing.ok()) return existing;
  if (errno != ENOENT || path.empty()) return TreeProblem("open the directory", top, path, errno);
  const absl::StatusOr<UniqueFd> parent = OpenOrCreateDirectory(deployed, next, ParentTreePath(path));
  if (!parent.ok()) return parent.status();
  const absl::StatusOr<FileAttributes> of_parent = ReadFileAttributes(parent->get());
  if (!of_parent.ok()) return of_parent.status();
  const DirectoryEdit edit(parent->get());
  absl::StatusOr<UniqueFd> created = OpenPrivateDirectory(parent->get(), NameInTreePath(path), 0700);
  if (!created.ok()) return created;
  const TreeEntry* const model = deployed == nullptr ? nullptr : deployed->listing.Find(path);
  const bool has_model = model != nullptr && model->type == TreeEntry::Type::kDirectory;
  const int error = SetFileAttributes(
      created->get(), has_model ? *model->attributes : AttributesOfNewEntry(*of_parent, 0755, /*is_directory=*/true));
  if (error != 0) return TreeProblem("set the owner and mode of", top, path, error);
  return created;
}

// Frees the name of `path` in `directory` for a link.
absl::Status MakeWayForLink(const SurveyedTree& next, int directory, const std::string& path,
                            std::vector<std::string>* remarks) {
  if (next.listing.Find(path) != nullptr) {
    if (absl::Status removed = RemoveUnchangedFiles(next, path); !removed.ok()) return removed;
  }
  const std::string name = NameInTreePath(path);
  struct stat about = {};
  if (fstatat(directory, name.c_str(), &about, AT_SYMLINK_NOFOLLOW) < 0) return absl::OkStatus();
  if (S_ISLNK(about.st_mode) && unlinkat(directory, name.c_str(), 0) == 0) return absl::OkStatus();
  std::string aside;
  int number = 0;
  do {
    aside = absl::StrCat(name, kDisplacedMark, ++number);
  } while (fstatat(directory, aside.c_str(), &about, AT_SYMLINK_NOFOLLOW) == 0);
  if (renameat(directory, name.c_str(), directory, aside.c_str()) < 0) {
    return TreeProblem("put a link in place of", next.top.get(), path, errno);
  }
  remarks->push_back(ShownName(
      absl::StrCat(JoinTreePath(next.real_path, path), " is now a link; what was there has been renamed to ", aside)));
  return absl::OkStatus();
}

// Returns whether the tree has changed.
absl::StatusOr<bool> PlaceLink(const SurveyedTree* deployed, const SurveyedTree& next, const std::string& path,
                               const std::string& text, std::vector<std::string>* remarks) {
  const absl::StatusOr<UniqueFd> directory = OpenOrCreateDirectory(deployed, next, ParentTreePath(path));
  if (!directory.ok()) {
    return absl::Status(directory.status().code(), absl::StrCat("the new release cannot get the link ", ShownName(path),
                                                                ": ", directory.status().message()));
  }
  const std::string link = absl::StrCat(DescriptorPath(directory->get()), "/", NameInTreePath(path));
  std::error_code no_link;
  if (std::filesystem::read_symlink(link, no_link).string() == text) return false;
  if (HasCodeAt(next.listing, path)) {
    remarks->push_back(ShownName(absl::StrCat("the release's code at ", path, " will not run, because your link to ",
                                              text, " takes its place")));
  }
  const DirectoryEdit edit(directory->get());
  if (absl::Status freed = MakeWayForLink(next, directory->get(), path, remarks); !freed.ok()) return freed;
  if (symlink(text.c_str(), link.c_str()) < 0) return TreeProblem("create the link", next.top.get(), path, errno);
  return true;
}

}  // namespace

bool LeadsOutOfTree(const std::string& top, const std::string& path, const std::string& text) {
  return !IsAtOrBelow(DestinationOf(top, path, text), top);
}

bool LeadsToSiteFiles(const std::string& top, const std::string& path, const std::string& text) {
  const std::string destination = DestinationOf(top, path, text);
  const bool is_system = IsAtOrBelow(destination, "/usr") && !IsAtOrBelow(destination, "/usr/local");
  return LeadsOutOfTree(top, path, text) && !is_system;
}

TreeLinks SiteLinksOf(const SurveyedTree& tree) {
  TreeLinks links;
  tree.listing.ForEach([&](const std::string& path, const TreeEntry& entry) {
    const bool is_link = entry.type == TreeEntry::Type::kLink;
    if (is_link && IsCarriedOver(tree.real_path, path, entry.content)) links[path] = entry.content;
  });
  return links;
}

TreeLinks MergeLinks(const TreeLinks& preferred, TreeLinks others) {
  for (const auto& link : preferred) {
    std::erase_if(others, [&link](const auto& other) {
      return IsAtOrBelow(other.first, link.first) || IsAtOrBelow(link.first, other.first);
    });
  }
  others.insert(preferred.begin(), preferred.end());
  return others;
}

TreeLinks WantedLinks(const SurveyedTree* deployed, const TreeLinks& described) {
  return MergeLinks(described, deployed == nullptr ? TreeLinks() : SiteLinksOf(*deployed));
}

TreeLinks ObsoleteLinks(const SurveyedTree* deployed, const SurveyedTree& next, const TreeLinks& wanted) {
  const auto has_content = [](const MissingEntry& entry) { return entry.has_content; };
  if (deployed == nullptr || absl::c_any_of(deployed->missing, has_content)) return {};
  TreeLinks obsolete = SiteLinksOf(next);
  std::erase_if(obsolete,
                [&](const auto& link) { return wanted.contains(link.first) || !deployed->listing.Covers(link.first); });
  return obsolete;
}

absl::StatusOr<bool> RemoveObsoleteLinks(const SurveyedTree& next, const TreeLinks& obsolete,
                                         std::vector<std::string>* remarks) {
  bool has_changed = false;
  for (const auto& [path, text] : obsolete) {
    const std::string link = ShownName(absl::StrCat("the link ", JoinTreePath(next.real_path, path), " to ", text));
    if (next.covered.contains(path)) {
      remarks->push_back(absl::StrCat(link, " is no longer in the deployed tree, but stays, because it has replaced ",
                                      "files of its release"));
      continue;
    }
    const UniqueFd directory = OpenTreeDirectory(next.top.get(), ParentTreePath(path));
    const DirectoryEdit edit(directory.get());
    if (unlinkat(directory.get(), NameInTreePath(path).c_str(), 0) < 0) {
      return TreeProblem("remove the link", next.top.get(), path, errno);
    }
    remarks->push_back(absl::StrCat(link, " was removed, because the deployed tree does not have it"));
    has_changed = true;
  }
  return has_changed;
}

absl::StatusOr<bool> PlaceLinks(const SurveyedTree* deployed, const SurveyedTree& next, const TreeLinks& wanted,
                                const std::set<std::string>& needed, std::vector<std::string>* remarks) {
  absl::Status status;
  bool has_changed = false;
  for (const MissingEntry& entry : next.missing) {
    const bool is_restorable = entry.is_directory && (!entry.has_content || IsLogOrTemporaryPath(entry.path));
    const bool is_in_use = next.is_unpacked || (deployed != nullptr && deployed->listing.Find(entry.path) != nullptr);
    if (!is_restorable || !is_in_use || wanted.contains(entry.path) || next.listing.Find(entry.path) != nullptr)
      continue;
    status.Update(OpenOrCreateDirectory(deployed, next, entry.path).status());
    has_changed = true;
  }
  for (const auto& [path, text] : wanted) {
    if (needed.contains(path)) {
      remarks->push_back(ShownName(absl::StrCat(JoinTreePath(next.real_path, path), " stays as it is and gets no link ",
                                                "to ", text, ", because one of your links leads to it")));
      continue;
    }
    const absl::StatusOr<bool> placed = PlaceLink(deployed, next, path, text, remarks);
    status.Update(placed.status());
    has_changed |= placed.value_or(true);
  }
  if (!status.ok()) return status;
  return has_changed;
}

}  // namespace jettyfleet
