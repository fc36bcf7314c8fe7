#include "agent/inspect/digest/tree_digest.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <cstring>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/archive/archive_name.h"
#include "common/proto_time.h"
#include "common/sha256.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

struct TreeListing {
  // In the order of names, directory by directory.
  std::vector<FoundFile> files;
  // Not empty: past a limit, or a directory could not be listed to its end; nothing may be concluded from `files`.
  std::string error;
};

std::string LinkDigest(int directory, const std::string& name, std::string* error) {
  char text[PATH_MAX];
  const ssize_t length = readlinkat(directory, name.c_str(), text, sizeof text);
  if (length < 0) {
    *error = strerror(errno);
    return "";
  }
  return Sha256Bytes(absl::StrCat("symbolic link to ", absl::string_view(text, static_cast<std::size_t>(length))));
}

// Other hosts look for these (inspect/marker), in what is digested as well.
constexpr char kMarkers[] = "jettyfleet-marker-";

class Walk {
 public:
  Walk(const TreeLimits& limits, DigestCache* cache) : limits_(limits), cache_(cache) {}

  // Below the directory `root`, an open descriptor. No symbolic link is followed; its digest is that of its text. Left
  // out is what rollouts keep beside archives (archive_name.h), and what is gone between being listed and being looked
  // at.
  TreeListing Run(int root) {
    Directory(root, "", 0);
    return std::move(listing_);
  }

 private:
  void Directory(int fd, const std::string& path, int depth) {
    if (depth > limits_.deepest) return Stop(absl::StrCat("it is more than ", limits_.deepest, " directories deep"));
    const std::vector<std::string> names = NamesIn(fd, path);
    for (const std::string& name : names) {
      if (!listing_.error.empty()) return;
      Entry(fd, name, path.empty() ? name : absl::StrCat(path, "/", name), depth);
    }
  }

  void Stop(std::string why) {
    if (listing_.error.empty()) listing_.error = std::move(why);
  }

  std::vector<std::string> NamesIn(int fd, const std::string& path) {
    std::vector<std::string> names;
    const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(copy < 0 ? nullptr : fdopendir(copy), &closedir);
    while (directory != nullptr && listing_.error.empty()) {
      errno = 0;
      const dirent* const entry = readdir(directory.get());
      if (entry == nullptr) break;
      const std::string name = entry->d_name;
      if (name == "." || name == ".." || name == kStagingFolder || absl::StartsWith(name, kMarkers)) continue;
      names.push_back(name);
      name_bytes_ += path.size() + 1 + name.size();
      if (++seen_ > limits_.most_files) {
        Stop(absl::StrCat("it holds more than ", limits_.most_files, " files and directories"));
      } else if (name_bytes_ > limits_.most_name_bytes) {
        Stop(absl::StrCat("the names of its files take more than ", limits_.most_name_bytes, " bytes"));
      }
    }
    // Also at the end of a directory errno is 0.
    if (errno != 0 && listing_.error.empty()) {
      Stop(absl::StrCat("cannot list ", path.empty() ? "it" : ShownName(path), ": ", strerror(errno)));
    }
    std::sort(names.begin(), names.end());
    return names;
  }

  void Entry(int directory, const std::string& name, const std::string& path, int depth) {
    if (absl::Now() > limits_.until) return Stop("listing the directory timed out");
    FoundFile found;
    found.path = path;
    struct stat about;
    if (fstatat(directory, name.c_str(), &about, AT_SYMLINK_NOFOLLOW) != 0) {
      if (errno == ENOENT) return;
      found.error = strerror(errno);
    } else if (S_ISDIR(about.st_mode)) {
      const UniqueFd below = OpenQuietly(directory, name.c_str(), O_DIRECTORY | O_NOFOLLOW);
      if (below.ok()) return Directory(below.get(), path, depth + 1);
      if (errno == ENOENT) return;
      found.error = strerror(errno);
    } else {
      found.SetAbout(about);
      Look(directory, name, about, &found);
    }
    listing_.files.push_back(std::move(found));
  }

  void Look(int directory, const std::string& name, const struct stat& about, FoundFile* found) {
    if (S_ISLNK(about.st_mode)) {
      found->sha256 = LinkDigest(directory, name, &found->error);
    } else if (!S_ISREG(about.st_mode)) {
      found->error = "it is neither a file, a directory nor a symbolic link";
    } else {
      const std::optional<std::string> known = cache_->Find(DigestCache::KeyOf(about));
      found->unread = !known.has_value();
      found->sha256 = known.value_or("");
    }
  }

  const TreeLimits& limits_;
  DigestCache* const cache_;
  TreeListing listing_;
  std::size_t seen_ = 0;
  std::size_t name_bytes_ = 0;
};

void ReadUnread(int root, const TreeLimits& limits, DigestCache* cache, std::vector<FoundFile>* files) {
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    FileDigest digest(root, limits.until, cache);
    for (std::size_t i = next++; i < files->size(); i = next++) {
      if ((*files)[i].unread) digest.Read(&(*files)[i]);
    }
  };
  const auto unread = std::count_if(files->begin(), files->end(), [](const FoundFile& file) { return file.unread; });
  std::vector<std::thread> helpers;
  for (int i = 1; i < limits.threads && i < unread; ++i) helpers.emplace_back(work);
  if (unread > 0) work();
  for (std::thread& helper : helpers) helper.join();
}

FoundFile ReadSingle(int fd, const struct stat& about, const TreeLimits& limits, DigestCache* cache) {
  FoundFile file;
  file.SetAbout(about);
  if (const std::optional<std::string> known = cache->Find(DigestCache::KeyOf(about)); known.has_value()) {
    file.sha256 = *known;
  } else {
    FileDigest(-1, limits.until, cache).ReadOpen(fd, &file);
  }
  return file;
}

void Fill(const std::vector<FoundFile>& files, const TreeLimits& limits, v1::TreeFact* fact) {
  Sha256 over_all;
  bool whole = true;
  absl::Time newest = absl::InfinitePast();
  for (const FoundFile& found : files) {
    fact->set_file_count(fact->file_count() + 1);
    fact->set_total_bytes(fact->total_bytes() + found.size);
    newest = std::max(newest, found.modified);
    over_all.Add(found.path.c_str(), found.path.size() + 1);
    over_all.Add(found.sha256);
    if (!found.error.empty() && whole) {
      whole = false;
      const char* const slash = found.path.empty() ? "" : "/";
      fact->set_error(absl::StrCat(fact->root(), slash, ShownName(found.path), ": ", found.error));
    }
    if (static_cast<std::size_t>(fact->files_size()) >= limits.most_listed) {
      fact->set_files_cut_short(true);
      continue;
    }
    v1::FileFact* const file = fact->add_files();
    file->set_path(ShownName(found.path));
    file->set_sha256(found.sha256);
    file->set_size(found.size);
    file->set_error(found.error);
  }
  if (whole) fact->set_sha256(over_all.Finish());
  if (newest > absl::InfinitePast()) *fact->mutable_newest() = ToProto(newest);
}

}  // namespace

v1::TreeFact DigestTree(const std::string& root, DigestCache* cache, const TreeLimits& limits) {
  v1::TreeFact fact;
  fact.set_root(ShownName(root));
  const UniqueFd top = OpenQuietly(AT_FDCWD, root.c_str(), 0);
  struct stat about;
  if (!top.ok() || fstat(top.get(), &about) != 0) {
    fact.set_error(absl::StrCat("cannot open ", fact.root(), ": ", strerror(errno)));
  } else if (S_ISREG(about.st_mode)) {
    Fill({ReadSingle(top.get(), about, limits, cache)}, limits, &fact);
  } else if (!S_ISDIR(about.st_mode)) {
    fact.set_error(absl::StrCat(fact.root(), " is neither a file nor a directory"));
  } else if (TreeListing listing = Walk(limits, cache).Run(top.get()); !listing.error.empty()) {
    fact.set_error(absl::StrCat(fact.root(), ": ", listing.error));
  } else {
    ReadUnread(top.get(), limits, cache, &listing.files);
    Fill(listing.files, limits, &fact);
  }
  return fact;
}

void FoundFile::SetAbout(const struct stat& about) {
  size = static_cast<uint64_t>(about.st_size);
  modified = absl::TimeFromTimespec(about.st_mtim);
}

UniqueFd OpenQuietly(int directory, const char* path, int flags) {
  flags |= O_RDONLY | O_CLOEXEC | O_NONBLOCK;
  const int fd = openat(directory, path, flags | O_NOATIME);
  if (fd >= 0 || errno != EPERM) return UniqueFd(fd);
  return UniqueFd(openat(directory, path, flags));
}

std::string ShownName(absl::string_view name) {
  std::string shown;
  while (!name.empty()) {
    const Utf8Character character = FirstUtf8Character(name);
    const std::size_t bytes = std::max<std::size_t>(character.bytes, 1);
    const bool control = character.code_point < 0x20 || (character.code_point >= 0x7f && character.code_point < 0xa0);
    for (const char c : name.substr(0, bytes)) {
      if (character.bytes == 0 || control) {
        absl::StrAppend(&shown, "\\x", absl::Hex(static_cast<unsigned char>(c), absl::kZeroPad2));
      } else {
        shown.push_back(c);
      }
    }
    name.remove_prefix(bytes);
  }
  return shown;
}

}  // namespace jettyfleet
