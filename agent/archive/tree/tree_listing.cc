#include "agent/archive/tree/tree_listing.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "agent/archive/kept_directory.h"
#include "common/archive/part_file.h"

namespace jettyfleet {
namespace {

// With these flags, a mount point whose server does not answer can still be examined.
constexpr int kStatxFlags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC | AT_EMPTY_PATH;

bool Examine(int directory, const char* name, struct statx* about) {
  return statx(directory, name, kStatxFlags, STATX_BASIC_STATS | STATX_BTIME, about) == 0;
}

// A bind mount has the device of its directory, and a Btrfs subvolume is not marked as a mount. On an overlay file
// system, ordinary files have other devices than their directories.
bool IsMountPoint(const struct statx& about, const struct statx& top) {
  const bool has_other_device = about.stx_dev_major != top.stx_dev_major || about.stx_dev_minor != top.stx_dev_minor;
  return (about.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 || (S_ISDIR(about.stx_mode) && has_other_device);
}

int64_t Nanoseconds(const statx_timestamp& time) {
  // An archive can give a file a time that does not fit.
  constexpr int64_t kMaxSeconds = 9'000'000'000;
  return std::clamp<int64_t>(time.tv_sec, -kMaxSeconds, kMaxSeconds) * 1'000'000'000 + time.tv_nsec;
}

TreeEntry::Type TypeOfMode(mode_t mode) {
  if (S_ISREG(mode)) return TreeEntry::Type::kFile;
  if (S_ISDIR(mode)) return TreeEntry::Type::kDirectory;
  return S_ISLNK(mode) ? TreeEntry::Type::kLink : TreeEntry::Type::kSpecial;
}

// Returns nullopt if there are more than `max_names`, or, with errno set, if the directory cannot be read.
std::optional<std::vector<std::string>> ReadNames(int directory, std::size_t max_names) {
  const int copy = openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (copy < 0) return std::nullopt;
  const std::unique_ptr<DIR, int (*)(DIR*)> stream(fdopendir(copy), closedir);
  if (stream == nullptr) return std::nullopt;
  std::vector<std::string> names;
  for (errno = 0; const dirent* const found = readdir(stream.get()); errno = 0) {
    const absl::string_view name = found->d_name;
    if (name == "." || name == "..") continue;
    if (names.size() == max_names) return std::nullopt;
    names.emplace_back(name);
  }
  if (errno != 0) return std::nullopt;
  absl::c_sort(names);
  return names;
}

class TreeLister {
 public:
  explicit TreeLister(int top) : top_(top) {}

  absl::Status ReadTop(TreeEntry* entry) {
    if (!Examine(top_, "", &about_top_)) return TreeProblem("examine", top_, "", errno);
    entry->name = ".";
    const int error = Fill(top_, about_top_, entry);
    return error == 0 ? absl::OkStatus() : TreeProblem("examine", top_, "", error);
  }

  // Returns nullopt if the directory has more than `max_entries`, or has just been removed or replaced.
  absl::StatusOr<std::optional<std::vector<TreeEntry>>> ReadDirectory(const std::string& path,
                                                                      std::size_t max_entries) {
    const UniqueFd directory = OpenTreeDirectory(top_, path);
    std::optional<std::vector<std::string>> names;
    if (directory.ok()) names = ReadNames(directory.get(), max_entries);
    if (!names.has_value()) {
      if (errno == 0 || errno == ENOENT || errno == ENOTDIR || errno == ELOOP || errno == EXDEV) return std::nullopt;
      return TreeProblem("list", top_, path, errno);
    }
    std::vector<TreeEntry> entries;
    entries.reserve(names->size());
    for (std::string& name : *names) {
      TreeEntry entry{.name = std::move(name)};
      const int error = ReadEntry(directory.get(), &entry);
      if (error == ENOENT) continue;
      if (error != 0) return TreeProblem("examine", top_, JoinTreePath(path, entry.name), error);
      entries.push_back(std::move(entry));
    }
    return entries;
  }

 private:
  // This function and the next return 0 or an errno.
  int ReadEntry(int directory, TreeEntry* entry) {
    struct statx about = {};
    // Not even root may examine another user's FUSE mount.
    const bool is_examined = Examine(directory, entry->name.c_str(), &about);
    if (!is_examined && errno != EACCES && errno != ENOTCONN && errno != ESTALE) return errno;
    if (is_examined && !IsMountPoint(about, about_top_)) return Fill(directory, about, entry);
    entry->type = TreeEntry::Type::kMount;
    return 0;
  }

  int Fill(int directory, const struct statx& about, TreeEntry* entry) {
    entry->type = TypeOfMode(about.stx_mode);
    entry->inode = about.stx_ino;
    entry->size = about.stx_size;
    entry->modified_ns = Nanoseconds(about.stx_mtime);
    entry->changed_ns = Nanoseconds(about.stx_ctime);
    const bool has_birth_time = (about.stx_mask & STATX_BTIME) != 0 && about.stx_btime.tv_sec != 0;
    entry->created_ns = has_birth_time ? Nanoseconds(about.stx_btime) : entry->changed_ns;
    entry->has_other_names = entry->type != TreeEntry::Type::kDirectory && about.stx_nlink > 1;
    FileAttributes attributes{.user = about.stx_uid, .group = about.stx_gid, .mode = about.stx_mode & 07777u};
    if (entry->type == TreeEntry::Type::kLink) {
      char text[PATH_MAX];
      const ssize_t length = readlinkat(directory, entry->name.c_str(), text, sizeof text);
      if (length < 0) return errno == EINVAL ? ENOENT : errno;
      entry->content.assign(text, static_cast<std::size_t>(length));
    } else if (const int error =
                   ReadExtendedAttributes(absl::StrCat(DescriptorPath(directory), "/", entry->name), &attributes);
               error != 0) {
      return error;
    }
    std::shared_ptr<const FileAttributes>& shared = known_attributes_[attributes];
    if (shared == nullptr) shared = std::make_shared<const FileAttributes>(attributes);
    entry->attributes = shared;
    return 0;
  }

  const int top_;
  struct statx about_top_ = {};
  // The files of a tree have few different attributes, so each set is stored once.
  std::map<FileAttributes, std::shared_ptr<const FileAttributes>> known_attributes_;
};

}  // namespace

std::string JoinTreePath(const std::string& directory, const std::string& name) {
  return directory.empty() ? name : absl::StrCat(directory, "/", name);
}

std::string ParentTreePath(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

std::string NameInTreePath(const std::string& path) { return path.substr(path.rfind('/') + 1); }

const TreeEntry* FindTreeEntry(const std::vector<TreeEntry>& entries, const std::string& name) {
  const auto found = absl::c_partition_point(entries, [&name](const TreeEntry& entry) { return entry.name < name; });
  return found != entries.end() && found->name == name ? &*found : nullptr;
}

const TreeEntry* TreeListing::Find(const std::string& path) const {
  if (path.empty()) return &top;
  const auto directory = directories.find(ParentTreePath(path));
  return directory == directories.end() ? nullptr : FindTreeEntry(directory->second, NameInTreePath(path));
}

bool TreeListing::Covers(const std::string& path) const {
  const std::string parent = ParentTreePath(path);
  if (IsListed(parent)) return true;
  if (parent.empty() || !Covers(parent)) return false;
  const TreeEntry* const entry = Find(parent);
  return entry == nullptr || entry->type != TreeEntry::Type::kDirectory;
}

void TreeListing::ForEach(absl::FunctionRef<void(const std::string&, const TreeEntry&)> visit) const {
  for (const auto& [directory, entries] : directories) {
    for (const TreeEntry& entry : entries) visit(JoinTreePath(directory, entry.name), entry);
  }
}

absl::StatusOr<TreeListing> ListTree(int top, std::size_t max_entries,
                                     absl::FunctionRef<bool(const std::string&)> should_list) {
  TreeLister lister(top);
  TreeListing listing;
  if (absl::Status read = lister.ReadTop(&listing.top); !read.ok()) return read;
  std::size_t remaining = max_entries;
  for (std::deque<std::string> queue = {""}; !queue.empty() && remaining > 0; queue.pop_front()) {
    const std::string& path = queue.front();
    if (path.size() >= PATH_MAX || !should_list(path)) continue;
    absl::StatusOr<std::optional<std::vector<TreeEntry>>> entries = lister.ReadDirectory(path, remaining);
    if (!entries.ok()) return entries.status();
    if (!entries->has_value()) {
      // Reading the names took time too, and there may be many such directories.
      remaining /= 2;
      continue;
    }
    remaining -= (*entries)->size();
    for (const TreeEntry& entry : **entries) {
      if (entry.type == TreeEntry::Type::kDirectory) queue.push_back(JoinTreePath(path, entry.name));
    }
    listing.directories[path] = **std::move(entries);
  }
  return listing;
}

absl::StatusOr<TreeListing> ListTree(int top, std::size_t max_entries) {
  return ListTree(top, max_entries, [](const std::string& /*directory*/) { return true; });
}

UniqueFd OpenTreeDirectory(int top, const std::string& path) {
  constexpr int kFlags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
  struct statx about_top = {};
  if (!Examine(top, "", &about_top)) return UniqueFd();
  UniqueFd directory(openat(top, ".", kFlags));
  for (const absl::string_view name : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    UniqueFd child(openat(directory.get(), std::string(name).c_str(), kFlags));
    struct statx about = {};
    if (!child.ok() || !Examine(child.get(), "", &about)) return UniqueFd();
    if (IsMountPoint(about, about_top)) {
      errno = EXDEV;
      return UniqueFd();
    }
    directory = std::move(child);
  }
  return directory;
}

UniqueFd OpenTreeEntry(int directory, const TreeEntry& entry) {
  UniqueFd opened(openat(directory, entry.name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  struct stat about = {};
  if (!opened.ok() || fstat(opened.get(), &about) < 0) return UniqueFd();
  if (about.st_ino == entry.inode && TypeOfMode(about.st_mode) == entry.type) return opened;
  errno = ESTALE;
  return UniqueFd();
}

absl::Status TreeProblem(absl::string_view what, int top, const std::string& path, int error) {
  const std::string tree = RealPathOf(top);
  return DiskProblem(what, absl::CHexEscape(path.empty() ? tree : JoinTreePath(tree, path)), error);
}

std::string TreeFileHasher::Hash(int directory, const TreeEntry& file) {
  const UniqueFd opened = OpenTreeEntry(directory, file);
  if (!opened.ok()) return "";
  sha256_.Reset();
  for (uint64_t total = 0; total <= file.size;) {
    const ssize_t length = read(opened.get(), buffer_.data(), buffer_.size());
    if (length == 0) return sha256_.Finish();
    if (length < 0) break;
    sha256_.Add(buffer_.data(), static_cast<std::size_t>(length));
    total += static_cast<uint64_t>(length);
  }
  return "";
}

}  // namespace jettyfleet
