#include "agent/archive/retired_trees.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/archive/release_users.h"
#include "agent/archive/tree/tree_record.h"
#include "agent/archive/tree/tree_removal.h"
#include "agent/archive/tree/tree_survey.h"
#include "agent/guarded/guarded_path.h"
#include "common/archive/tree_paths.h"
#include "common/file.h"
#include "common/sha256.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxReportedTrees = 5;
// Counting the files of a tree that stays must not hold up a switch.
constexpr std::size_t kMaxCountedEntries = 20'000;
constexpr absl::Duration kTimeForUnlinking = absl::Seconds(5);
constexpr char kOutOfTime[] = "there was no time to remove all of it, which the next deployment will continue";
constexpr char kHasSiteFiles[] = "it has files or mounts that are not known to be the release's";

struct OwnTree {
  UniqueFd parent;
  UniqueFd top;
};

// Returns nullopt if the directory that jettyfleet has created is no longer at its path.
std::optional<OwnTree> OpenOwnTree(const LinkRecord& record) {
  absl::StatusOr<GuardedDirectory> parent = OpenGuardedDirectory(record.real_path.parent_path());
  if (!parent.ok() || record.inode == 0) return std::nullopt;
  UniqueFd top = OpenTreeDirectory(parent->fd.get(), record.real_path.filename());
  struct stat about = {};
  if (!top.ok() || fstat(top.get(), &about) < 0 || about.st_ino != record.inode) return std::nullopt;
  return OwnTree{std::move(parent->fd), std::move(top)};
}

// Returns why something of the tree stays, or an empty string if it is gone.
std::string RemoveOwnFiles(const KeptDirectory& kept, const LinkRecord& record, const OwnTree& tree,
                           absl::FunctionRef<std::string(const std::filesystem::path&)> find_user,
                           absl::Time deadline) {
  const std::string record_path = TreeRecordPath(kept, record.real_path);
  const std::optional<TreeRecord> content = ReadTreeRecord(record_path, kMaxTreeEntries);
  if (content.has_value() && content->is_unpacked) {
    if (const std::string user = find_user(record.real_path); !user.empty())
      return absl::StrCat("it is used by ", user);
    if (absl::Now() > deadline) return kOutOfTime;
    // Some time is left for removing what has been compared, so that each attempt makes progress.
    const absl::Time hash_until = deadline - kTimeForUnlinking;
    const absl::StatusOr<SurveyedTree> surveyed = SurveyTree(tree.top.get(), content, {.hash_until = hash_until});
    const absl::Status removed = surveyed.ok() ? RemoveUnchangedFiles(*surveyed, "", deadline) : surveyed.status();
    if (!removed.ok()) return std::string(removed.message());
    if (!surveyed->unverified.empty() || absl::Now() > deadline) return kOutOfTime;
  }
  // Whatever is left is the site's, so the record is no longer needed.
  RemoveFile(record_path).IgnoreError();
  if (unlinkat(tree.parent.get(), record.real_path.filename().c_str(), AT_REMOVEDIR) == 0) return "";
  return kHasSiteFiles;
}

// Returns the tree's size, and names its largest file that is not a log.
std::string DescribeContent(int top) {
  uint64_t bytes = 0;
  std::pair<uint64_t, std::string> largest;
  bool is_complete = true;
  const TreeListing listing = ListTree(top, kMaxCountedEntries).value_or(TreeListing());
  listing.ForEach([&](const std::string& path, const TreeEntry& entry) {
    if (entry.type == TreeEntry::Type::kDirectory && !listing.IsListed(path)) is_complete = false;
    if (entry.type != TreeEntry::Type::kFile) return;
    bytes += entry.size;
    if (!IsLogOrTemporaryPath(path)) largest = std::max(largest, {entry.size, path});
  });
  return absl::StrCat(is_complete ? "" : "at least ", BytesText(bytes), largest.second.empty() ? "" : ", such as ",
                      largest.second);
}

}  // namespace

std::string TreeRecordPath(const KeptDirectory& kept, const std::filesystem::path& real_path) {
  return kept.At(Sha256Hex(real_path.string()) + ".tree");
}

absl::Status RetireTree(const KeptDirectory& kept, const LinkRecord& record) {
  if (OpenOwnTree(record).has_value()) return RenameLinkRecordAfterPath(kept, record, kRetiredRecord);
  const absl::Status removed = kept.WithRealPaths(RemoveFile(TreeRecordPath(kept, record.real_path)));
  return removed.ok() ? RemoveLinkRecord(kept, record.sha256) : removed;
}

absl::Status ForgetTreeAt(const KeptDirectory& kept, const std::filesystem::path& real_path) {
  const std::string key = Sha256Hex(real_path.string());
  absl::Status status = kept.WithRealPaths(RemoveFile(TreeRecordPath(kept, real_path)));
  status.Update(RemoveLinkRecord(kept, key, kKeptRecord));
  status.Update(RemoveLinkRecord(kept, key, kRetiredRecord));
  return status;
}

std::vector<std::string> RemoveRetiredTrees(const KeptDirectory& kept,
                                            absl::FunctionRef<bool(const LinkRecord&)> may_change,
                                            absl::FunctionRef<std::string(const std::filesystem::path&)> find_user,
                                            absl::Time deadline) {
  std::vector<std::string> lines;
  std::size_t unreported = 0;
  for (const LinkRecord& record : ReadLinkRecords(kept, kRetiredRecord)) {
    const std::optional<OwnTree> tree = OpenOwnTree(record);
    std::string reason;
    if (tree.has_value() && may_change(record)) {
      reason = RemoveOwnFiles(kept, record, *tree, find_user, deadline);
    } else if (tree.has_value()) {
      // A tree that still has its record waits for a switch to remove it.
      if (VersionOf(TreeRecordPath(kept, record.real_path)).there) continue;
      reason = kHasSiteFiles;
    }
    if (reason.empty()) {
      // The site may have put a tree of its own there, and deployed it.
      if (!ReadLinkRecord(kept, record.sha256).has_value())
        RemoveFile(TreeRecordPath(kept, record.real_path)).IgnoreError();
      RemoveLinkRecord(kept, record.sha256, kRetiredRecord).IgnoreError();
    } else if (lines.size() == kMaxReportedTrees) {
      ++unreported;
    } else {
      lines.push_back(absl::StrCat("the old tree ", record.real_path.string(), " (", DescribeContent(tree->top.get()),
                                   ") stays, because ", reason,
                                   "; if you no longer need it: ", RemovalCommand(record.real_path)));
    }
  }
  if (unreported > 0) {
    lines.push_back(absl::StrCat(unreported, unreported == 1 ? " older tree stays" : " older trees stay",
                                 " too; this command lists all: sed -s -n 2p ", ShellWord(kept.path()), "/*",
                                 kRetiredRecord));
  }
  return lines;
}

std::string RemovalCommand(const std::string& directory) {
  std::string command;
  for (const std::string& point : MountPointsBelow(directory))
    absl::StrAppend(&command, "umount ", ShellWord(point), " && ");
  return absl::StrCat(command, "rm -r ", ShellWord(directory));
}

}  // namespace jettyfleet
