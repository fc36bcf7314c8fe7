#include "agent/archive/tree/site_files.h"

#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "agent/archive/tree/installation_guess.h"
#include "agent/inspect/digest/tree_digest.h"
#include "common/archive/tree_paths.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxListedPaths = 20;
constexpr std::size_t kMaxIgnoredListBytes = 1200;
constexpr std::size_t kMaxPathInRefusal = 120;
constexpr std::size_t kMaxMovedPathBytes = 400;

class SiteFileSearch {
 public:
  SiteFileSearch(const SurveyedTree& tree, const SurveyedTree* next) : tree_(tree), next_(next) {
    tree.listing.ForEach([this](const std::string& path, const TreeEntry& entry) {
      if (entry.type != TreeEntry::Type::kFile) return;
      if (entry.origin != TreeEntry::Origin::kRelease && !IsUnpackedFromWar(path, entry)) return;
      std::string directory = ParentTreePath(path);
      while (release_directories_.insert(directory).second) directory = ParentTreePath(directory);
    });
  }

  // Returns the file itself, or the topmost directory above it that has no file of the release.
  std::string GroupOf(std::string path) const {
    while (!ParentTreePath(path).empty() && !release_directories_.contains(ParentTreePath(path))) {
      path = ParentTreePath(path);
    }
    return path;
  }

  // Tomcat unpacks NAME.war to NAME. Returns such a directory above `path`, or an empty string.
  std::string WarDirectoryOf(const std::string& path) const {
    std::string directory = ParentTreePath(path);
    while (!directory.empty() && !IsBesideItsWar(directory)) directory = ParentTreePath(directory);
    return directory;
  }

  // The next tree gets these files again, but not those that the application has written among them.
  bool IsUnpackedFromWar(const std::string& path, const TreeEntry& entry) {
    const std::string directory = WarDirectoryOf(path);
    if (directory.empty()) return false;
    if (!unpacked_files_.contains(directory)) {
      std::vector<const TreeEntry*> files;
      tree_.listing.ForEach([&](const std::string& inner, const TreeEntry& file) {
        if (file.type == TreeEntry::Type::kFile && IsAtOrBelow(inner, directory)) files.push_back(&file);
      });
      unpacked_files_[directory] = GuessInstalledFiles(std::move(files));
    }
    return unpacked_files_[directory].contains(&entry);
  }

  bool IsSameInNext(const std::string& path, const TreeEntry& entry) {
    const TreeEntry* const other = next_ == nullptr ? nullptr : next_->listing.Find(path);
    if (other == nullptr || other->type != entry.type) return false;
    if (entry.type != TreeEntry::Type::kFile)
      return entry.type == TreeEntry::Type::kLink && other->content == entry.content;
    if (other->size != entry.size || entry.size > tree_.limits.max_hashed_bytes) return false;
    const std::string digest = Hash(tree_, path, entry);
    return !digest.empty() && digest == Hash(*next_, path, *other);
  }

 private:
  bool IsBesideItsWar(const std::string& directory) const {
    const TreeEntry* const war = tree_.listing.Find(directory + ".war");
    return war != nullptr && war->type != TreeEntry::Type::kDirectory;
  }

  std::string Hash(const SurveyedTree& tree, const std::string& path, const TreeEntry& file) {
    return hasher_.Hash(OpenTreeDirectory(tree.top.get(), ParentTreePath(path)).get(), file);
  }

  const SurveyedTree& tree_;
  const SurveyedTree* const next_;
  std::set<std::string> release_directories_;
  std::map<std::string, std::set<const TreeEntry*>> unpacked_files_;
  TreeFileHasher hasher_;
};

// A directory that was too large for a complete survey may hold anything.
bool MayHoldSiteData(const SurveyedTree& tree, const std::string& path, const TreeEntry& entry) {
  if (entry.type == TreeEntry::Type::kDirectory) {
    return !tree.listing.IsListed(path) && tree.limits.max_entries == kMaxTreeEntries;
  }
  // No archive has such a link, even if it is as old as the installation.
  if (entry.type == TreeEntry::Type::kLink && LeadsToSiteFiles(tree.real_path, path, entry.content)) return true;
  return entry.origin != TreeEntry::Origin::kRelease && entry.type != TreeEntry::Type::kSpecial;
}

std::string TopmostLogOrTemporaryPath(std::string path) {
  while (!ParentTreePath(path).empty() && IsLogOrTemporaryPath(ParentTreePath(path))) path = ParentTreePath(path);
  return path;
}

std::string DescribeGroup(const std::string& tree, const std::string& path, const SiteFiles::Group& group) {
  if (group.files == 1) {
    return absl::StrCat(JoinTreePath(tree, group.example), " (",
                        group.has_only_links ? "a link" : BytesText(group.bytes), ")");
  }
  return absl::StrCat(JoinTreePath(tree, path), " (", group.files, " files, ", BytesText(group.bytes), ", such as ",
                      group.example.substr(path.size() + 1), ")");
}

// Returns a command that moves the first of the groups out of the tree, or an empty string if none can be moved.
// tar gives the new directories the owners, modes and ACLs of those in the tree, so that no file becomes more readable.
std::string MoveCommand(const SiteFiles& files, const std::string& target) {
  std::set<std::string> directories = {"."};
  std::string paths;
  for (const auto& [path, group] : files.groups) {
    if (group.has_only_links || group.is_in_unpacked_war) continue;
    if (!paths.empty() && paths.size() + path.size() > kMaxMovedPathBytes) break;
    absl::StrAppend(&paths, " ", ShellWord(path));
    for (std::string above = ParentTreePath(path); !above.empty(); above = ParentTreePath(above)) {
      directories.insert(ShellWord("./" + above));
    }
  }
  if (paths.empty()) return "";
  const std::string shared = ShellWord(target + "-shared");
  return absl::StrCat("mkdir -p ", shared, " && cd ", ShellWord(target), " && tar --acls --no-recursion -cf - ",
                      absl::StrJoin(directories, " "), " | tar --acls -C ", shared, " -xpf - && for path in", paths,
                      "; do mv -nT -- \"$path\" ", shared, "/\"$path\" && ln -sT -- ", shared,
                      "/\"$path\" \"$path\"; done");
}

}  // namespace

SiteRules SiteRules::For(const std::string& target, const v1::TreeRules& rules) {
  SiteRules result;
  for (const std::string& path : rules.volatile_paths()) {
    if (const std::optional<std::string> inner = PathInTree(path, target)) result.volatile_paths.push_back(*inner);
  }
  for (const v1::SharedLink& link : rules.links()) {
    if (const std::optional<std::string> inner = PathInTree(link.path(), target))
      result.links[*inner] = link.destination();
  }
  return result;
}

bool SiteRules::IsDescribedAsVolatile(const std::string& path) const {
  return absl::c_any_of(volatile_paths, [&path](const std::string& described) { return IsAtOrBelow(path, described); });
}

bool SiteRules::IsVolatile(const std::string& path) const {
  return IsLogOrTemporaryPath(path) || IsDescribedAsVolatile(path) || absl::StrContains(path, kDisplacedMark);
}

SiteFiles FindSiteFiles(const SurveyedTree& tree, const SurveyedTree* next, const SiteRules& rules,
                        const TreeLinks& wanted, int64_t since_ns) {
  SiteFileSearch search(tree, next);
  SiteFiles found;
  tree.listing.ForEach([&](const std::string& path, const TreeEntry& entry) {
    if (entry.type == TreeEntry::Type::kMount) {
      const TreeEntry* const other = next == nullptr ? nullptr : next->listing.Find(path);
      const bool is_mounted_in_next = other != nullptr && other->type == TreeEntry::Type::kMount;
      if (!rules.IsDescribedAsVolatile(path) && !is_mounted_in_next) found.mounts.push_back(path);
      return;
    }
    if (!MayHoldSiteData(tree, path, entry) || entry.changed_ns < since_ns) return;
    if (entry.type == TreeEntry::Type::kLink && wanted.contains(path)) return;
    if (rules.IsVolatile(path)) {
      const bool is_guess = IsLogOrTemporaryPath(path) && !rules.IsDescribedAsVolatile(path);
      if (is_guess && !IsMarkerFile(entry.name)) found.ignored.insert(TopmostLogOrTemporaryPath(path));
      return;
    }
    if (search.IsUnpackedFromWar(path, entry) || search.IsSameInNext(path, entry)) return;
    // Without a record, code that the next release replaces cannot be told from code that was changed.
    const bool is_replaced = !tree.is_unpacked && next != nullptr && next->listing.Find(path) != nullptr;
    if (IsCompiledCode(path) && (entry.origin == TreeEntry::Origin::kChanged || is_replaced)) {
      found.changed_code.push_back(path);
      return;
    }
    SiteFiles::Group& group = found.groups[search.GroupOf(path)];
    if (group.files++ == 0) group.example = path;
    group.bytes += entry.size;
    group.is_in_unpacked_war |= !search.WarDirectoryOf(path).empty();
    group.has_only_links &= entry.type == TreeEntry::Type::kLink;
  });
  return found;
}

std::vector<std::string> DescribeSiteFiles(const SiteFiles& files, const std::string& tree) {
  std::vector<std::string> lines;
  for (const std::string& path : files.mounts) lines.push_back(absl::StrCat("the mount at ", JoinTreePath(tree, path)));
  for (const auto& [path, group] : files.groups) lines.push_back(DescribeGroup(tree, path, group));
  for (const std::string& path : files.changed_code) {
    lines.push_back(absl::StrCat(JoinTreePath(tree, path), " (changed on this node)"));
  }
  if (const std::size_t count = lines.size(); count > kMaxListedPaths) {
    lines.resize(kMaxListedPaths);
    lines.push_back(absl::StrCat(count - kMaxListedPaths, " more paths"));
  }
  for (std::string& line : lines) line = ShownName("not in the next tree: " + line);
  return lines;
}

std::string DescribeIgnoredFiles(const SiteFiles& files, const std::string& tree) {
  // Paths that differ only in their numbers are named once, so that rotated logs do not hide the other files.
  std::set<std::string> patterns;
  std::string list;
  bool has_more = false;
  for (const std::string& path : files.ignored) {
    std::string pattern = path;
    std::erase_if(pattern, absl::ascii_isdigit);
    if (list.size() < kMaxIgnoredListBytes && patterns.insert(pattern).second) {
      absl::StrAppend(&list, list.empty() ? "" : ", ", JoinTreePath(tree, path));
    } else {
      has_more = true;
    }
  }
  return ShownName(absl::StrCat("taken for logs or temporary files, and left in the old tree: ", list,
                                has_more ? " and more" : "", "; if that is data, keep it outside the tree and ",
                                "link to it, and otherwise list it under paths.volatile"));
}

std::string DescribeRefusal(const SiteFiles& files, const std::string& target) {
  std::size_t count = files.mounts.size();
  for (const auto& [path, group] : files.groups) count += group.files;
  const std::string& first = files.mounts.empty() ? files.groups.begin()->second.example : files.mounts.front();
  return absl::StrCat("the new release would lack ", files.mounts.empty() ? "" : "the mount at ",
                      ShownName(JoinTreePath(target, first.substr(0, kMaxPathInRefusal))),
                      count == 1 ? "" : absl::StrCat(" and ", count - 1, " more of the site's files"),
                      "; keep data and settings outside the tree and link to them, or add --leave-files-behind");
}

std::vector<std::string> DescribeRemedies(const SiteFiles& files, const std::string& target) {
  std::vector<std::string> lines;
  if (!files.mounts.empty()) {
    lines.push_back("to keep a mount, mount it outside the tree, and put a symbolic link to it in its place");
  }
  if (absl::c_any_of(files.groups, [](const auto& group) { return group.second.is_in_unpacked_war; })) {
    lines.push_back(
        "to keep files in a directory that is unpacked from a WAR, have the application store them elsewhere");
  }
  lines.push_back(
      "list what need not be kept, or what the application rebuilds, under paths.volatile in the description");
  if (const std::string command = MoveCommand(files, target); !command.empty()) {
    lines.push_back(absl::StrCat(
        "to keep paths, move them and leave links, on one node after the other, between 'jettyfleet node out NODE "
        "--for 30m --why TEXT' and 'jettyfleet node back NODE': ",
        command));
  }
  lines.push_back(
      "list your links under paths.links; without that, a new node does not get them, and no release gets those to a "
      "jar or WAR");
  return lines;
}

}  // namespace jettyfleet
