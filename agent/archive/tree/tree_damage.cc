#include "agent/archive/tree/tree_damage.h"

#include <sys/stat.h>

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "agent/inspect/digest/tree_digest.h"
#include "common/archive/tree_paths.h"

namespace jettyfleet {
namespace {

bool IsReplacedByLink(const TreeLinks& wanted, std::string path) {
  while (!path.empty() && !wanted.contains(path)) path = ParentTreePath(path);
  return !path.empty();
}

void KeepFirst(const std::string& problem, std::string* field) {
  if (field->empty()) *field = problem;
}

// Returns true if the directory `path` of `next` has a directory that holds the release at the top of `deployed`.
bool HasLayoutOf(const TreeListing& deployed, const TreeListing& next, const std::string& path) {
  return absl::c_any_of(deployed.directories.at(""), [&](const TreeEntry& entry) {
    const TreeEntry* const other = next.Find(JoinTreePath(path, entry.name));
    return entry.type == TreeEntry::Type::kDirectory && entry.origin == TreeEntry::Origin::kRelease &&
           !IsLogOrTemporaryPath(entry.name) && other != nullptr && other->type == TreeEntry::Type::kDirectory;
  });
}

}  // namespace

TreeDamage FindDamage(const SurveyedTree& tree, const SiteRules& rules, const TreeLinks& wanted, int64_t last_used_ns) {
  TreeDamage damage;
  const auto counts = [&](const std::string& path) {
    return !rules.IsVolatile(path) && !IsReplacedByLink(wanted, path);
  };
  for (const MissingEntry& entry : tree.missing) {
    if (!entry.has_content || !counts(entry.path)) continue;
    const std::string problem = absl::StrCat(ShownName(entry.path), " is missing");
    KeepFirst(problem, &damage.any);
    if (entry.has_code) KeepFirst(problem, &damage.to_code);
    if (entry.removed_by_ns >= last_used_ns) KeepFirst(problem, &damage.untried);
  }
  tree.listing.ForEach([&](const std::string& path, const TreeEntry& entry) {
    if (entry.origin != TreeEntry::Origin::kChanged || !counts(path)) return;
    const std::string problem = absl::StrCat(ShownName(path), " has been changed");
    KeepFirst(problem, &damage.any);
    if (IsCompiledCode(path)) KeepFirst(problem, &damage.to_code);
    // A site may edit the settings of its own installation before it goes back to it.
    const bool is_edit_of_site = !tree.is_unpacked && !IsCompiledCode(path);
    const bool is_recent = std::max(entry.modified_ns, entry.created_ns) >= last_used_ns;
    if (is_recent && !is_edit_of_site) KeepFirst(problem, &damage.untried);
  });
  return damage;
}

std::string FindExtraTopDirectory(const TreeListing& deployed, const TreeListing& next) {
  if (!deployed.IsListed("") || !next.IsListed("") || HasLayoutOf(deployed, next, "")) return "";
  std::vector<std::string> directories;
  for (const TreeEntry& entry : next.directories.at("")) {
    if (entry.type == TreeEntry::Type::kDirectory) directories.push_back(entry.name);
    // A program at the top shows that the archive was meant to be this way.
    const bool is_program = IsCompiledCode(entry.name) || (entry.size > 0 && (entry.packed_mode & S_IXUSR) != 0);
    if (entry.type == TreeEntry::Type::kFile && is_program) return "";
  }
  return directories.size() == 1 && HasLayoutOf(deployed, next, directories.front()) ? directories.front() : "";
}

}  // namespace jettyfleet
