#include "agent/archive/kept_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <set>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "agent/guarded/guarded_path.h"
#include "common/archive/archive_name.h"
#include "common/archive/part_file.h"
#include "common/file.h"
#include "common/sha256.h"

namespace jettyfleet {
namespace {

namespace fs = std::filesystem;

constexpr char kLockFile[] = "lock";
constexpr char kPartExtension[] = ".part";
constexpr char kStagedExtension[] = ".staged";
constexpr char kReserve[] = "reserve";
// Each of them takes up to two open files.
constexpr int kMaxReleaseDirectories = 200;
constexpr int kReserveFiles = 32;
constexpr uint64_t kReserveBytes = 2 << 20;
constexpr char kStagedBy[] = "staged-by-";
constexpr char kDefaultAcl[] = "system.posix_acl_default";
constexpr std::size_t kMaxOperationBytes = 256;
constexpr std::size_t kMaxAclBytes = 4096;
constexpr std::size_t kMaxNameInKey = 100;
constexpr std::size_t kDigitsInKey = 12;
constexpr absl::Duration kLockPause = absl::Milliseconds(20);

bool IsOnSameMount(int directory, const fs::path& path) {
  const UniqueFd other(open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  struct stat one = {};
  struct stat two = {};
  if (fstat(directory, &one) < 0 || fstat(other.get(), &two) < 0 || one.st_dev != two.st_dev) return false;
  // Bind mounts share a device. "." cannot be renamed, but the kernel compares the mounts first.
  return renameat(directory, ".", other.get(), ".") < 0 && errno != EXDEV;
}

// Does the same as OpenPrivateDirectory, but accepts any owner and mode.
absl::StatusOr<UniqueFd> OpenOrCreateDirectory(int parent, const std::string& name, mode_t create_mode) {
  const std::string path = fs::path(RealPathOf(parent)) / name;
  if (create_mode != 0) {
    // Setting the mode afterwards might meet another directory that was moved here meanwhile.
    const mode_t mask = umask(0022);
    const int error = mkdirat(parent, name.c_str(), create_mode) == 0 && fsync(parent) == 0 ? 0 : errno;
    umask(mask);
    if (error != 0 && error != EEXIST) return DiskProblem("create", path, error);
  }
  UniqueFd opened(openat(parent, name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!opened.ok() && errno == ENOENT) return absl::NotFoundError(absl::StrCat(path, " does not exist"));
  if (!opened.ok()) return DiskProblem("open", path, errno);
  return opened;
}

bool IsPrivateDirectory(int directory) {
  struct stat about = {};
  return fstat(directory, &about) == 0 && about.st_uid == geteuid() && (about.st_mode & 0022) == 0;
}

absl::Status AccessibleToOthers(const std::string& path) {
  return absl::FailedPreconditionError(
      absl::StrCat(path, " is accessible to other users; remove it, and it will be created again"));
}

// Holds the directory with the kept directories of all targets on one mount, and those that had this job before.
struct ReleaseDirectories {
  UniqueFd trusted;
  std::vector<UniqueFd> untrusted;
};

// A recursive chown, such as each upgrade of Debian's jetty9 runs, gives the kept releases to another user. Their
// directory cannot be trusted any more, but a link may point into it. It is therefore left alone, and a numbered
// subdirectory takes its place.
absl::StatusOr<ReleaseDirectories> OpenReleaseDirectories(int parent, const std::string& name, mode_t create_mode) {
  ReleaseDirectories directories;
  absl::StatusOr<UniqueFd> next = OpenOrCreateDirectory(parent, name, create_mode);
  for (int number = 2; next.ok() && !IsPrivateDirectory(next->get()); ++number) {
    directories.untrusted.push_back(*std::move(next));
    const auto open_next = number < kMaxReleaseDirectories ? OpenOrCreateDirectory : OpenPrivateDirectory;
    next = open_next(directories.untrusted.front().get(), absl::StrCat(number), create_mode);
  }
  if (!next.ok()) return next.status();
  directories.trusted = *std::move(next);
  return directories;
}

absl::StatusOr<ReleaseDirectories> OpenReleasesOfMount(int parent, const fs::path& releases, bool create) {
  const mode_t mode = create ? 0755 : 0;
  std::error_code error;
  if (IsOnSameMount(parent, fs::exists(releases, error) ? releases : releases.parent_path())) {
    const absl::StatusOr<GuardedDirectory> above = OpenGuardedDirectory(releases.parent_path());
    if (!above.ok()) return above.status();
    // No chown explains that anybody but the owner can write there, so that is refused.
    const fs::perms for_others = fs::perms::group_write | fs::perms::others_write;
    if (fs::exists(releases, error) && (fs::status(releases, error).permissions() & for_others) != fs::perms::none) {
      return AccessibleToOthers(releases);
    }
    return OpenReleaseDirectories(above->fd.get(), releases.filename(), mode);
  }
  fs::path top = RealPathOf(parent);
  while (top.parent_path().has_filename() && IsOnSameMount(parent, top.parent_path())) top = top.parent_path();
  const absl::StatusOr<GuardedDirectory> above = OpenGuardedDirectory(top);
  if (!above.ok()) return above.status();
  const absl::StatusOr<UniqueFd> hidden = OpenOrCreateDirectory(above->fd.get(), kStagingFolder, mode);
  if (!hidden.ok()) return hidden.status();
  return OpenReleaseDirectories(hidden->get(), "WEB-INF", mode);
}

// A site may let the application read its releases through a default ACL of the target's directory.
absl::Status CopyDefaultAcl(int from, int to) {
  char acl[kMaxAclBytes];
  const ssize_t size = fgetxattr(from, kDefaultAcl, acl, sizeof acl);
  if (size <= 0 || fsetxattr(to, kDefaultAcl, acl, static_cast<std::size_t>(size), 0) == 0) return absl::OkStatus();
  const int error = errno;
  return DiskProblem("set the default ACL of", RealPathOf(to), error);
}

}  // namespace

std::string DescriptorPath(int fd) { return absl::StrCat("/proc/self/fd/", fd); }

std::string RealPathOf(int fd) {
  std::error_code error;
  return fs::read_symlink(DescriptorPath(fd), error);
}

absl::StatusOr<UniqueFd> OpenPrivateDirectory(int parent, const std::string& name, mode_t create_mode) {
  absl::StatusOr<UniqueFd> opened = OpenOrCreateDirectory(parent, name, create_mode);
  if (!opened.ok() || IsPrivateDirectory(opened->get())) return opened;
  return AccessibleToOthers(RealPathOf(opened->get()));
}

absl::StatusOr<KeptDirectory> KeptDirectory::Open(const std::string& target, int parent, const std::string& releases,
                                                  bool create) {
  const absl::StatusOr<ReleaseDirectories> all = OpenReleasesOfMount(parent, releases, create);
  if (!all.ok()) return all.status();
  const std::string name = fs::path(target).filename();
  const std::string digest = Sha256Hex(absl::StrCat(RealPathOf(parent), "/", name));
  const std::string key = absl::StrCat(name.substr(0, kMaxNameInKey), "-", digest.substr(0, kDigitsInKey));
  absl::StatusOr<UniqueFd> own = OpenPrivateDirectory(all->trusted.get(), key, create ? 0700 : 0);
  if (!own.ok()) return own.status();
  if (absl::Status copied = CopyDefaultAcl(parent, own->get()); !copied.ok()) return copied;
  KeptDirectory kept(target, *std::move(own));
  for (const UniqueFd& directory : all->untrusted) {
    absl::StatusOr<UniqueFd> earlier = OpenOrCreateDirectory(directory.get(), key, /*create_mode=*/0);
    if (earlier.ok()) kept.untrusted_.push_back(KeptDirectory(target, *std::move(earlier)));
  }
  return kept;
}

absl::StatusOr<KeptDirectory> KeptDirectory::OpenAt(const std::string& target, const std::string& path) {
  UniqueFd directory(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.ok()) return DiskProblem("open", path, errno);
  return KeptDirectory(target, std::move(directory));
}

std::string KeptDirectory::At(absl::string_view name) const { return absl::StrCat(DescriptorPath(fd()), "/", name); }

absl::Status KeptDirectory::WithRealPaths(const absl::Status& status) const {
  return {status.code(), absl::StrReplaceAll(status.message(), {{At(""), path_ + "/"}})};
}

absl::Status KeptDirectory::Lock(absl::Duration timeout) {
  if (lock_.ok()) return absl::OkStatus();
  absl::StatusOr<UniqueFd> lock = LockFile(kLockFile, timeout);
  if (!lock.ok()) return lock.status();
  lock_ = *std::move(lock);
  return absl::OkStatus();
}

absl::StatusOr<UniqueFd> KeptDirectory::LockFile(const std::string& name, absl::Duration timeout) const {
  const std::string path = absl::StrCat(path_, "/", name);
  // Whoever can read a file can lock it, so the lock is a file that only root can read.
  UniqueFd lock(openat(fd(), name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600));
  if (!lock.ok()) return DiskProblem("open", path, errno);
  for (absl::Duration waited; flock(lock.get(), LOCK_EX | LOCK_NB) < 0; waited += kLockPause) {
    if (errno != EWOULDBLOCK && errno != EINTR) return DiskProblem("lock", path, errno);
    if (waited >= timeout) {
      return absl::AbortedError(absl::StrCat("another action on ", target_, " has been running for ",
                                             absl::FormatDuration(timeout), "; try again when it has finished"));
    }
    absl::SleepFor(kLockPause);
  }
  return lock;
}

absl::StatusOr<std::unique_ptr<PartFile>> KeptDirectory::OpenPart(const std::string& sha256,
                                                                  const WriteCall& write) const {
  const std::string path = At(sha256 + kPartExtension);
  absl::StatusOr<std::unique_ptr<PartFile>> part = PartFile::Open(path, write);
  for (absl::Duration waited; absl::IsAborted(part.status()) && waited < kTransferTimeout; waited += kLockPause) {
    absl::SleepFor(kLockPause);
    part = PartFile::Open(path, write);
  }
  if (!part.ok()) return WithRealPaths(part.status());
  return part;
}

void KeptDirectory::RemoveAbandonedParts(const std::string& except) const {
  for (const fs::path& entry : PathsIn(At(""))) {
    if (entry.extension() != kPartExtension || entry.stem() == except) continue;
    const absl::StatusOr<std::unique_ptr<PartFile>> part = PartFile::Open(entry);
    if (part.ok()) (*part)->Discard().IgnoreError();
  }
}

absl::Status KeptDirectory::MarkAsOnlyStaged(const std::string& sha256) const {
  const UniqueFd mark(open(At(sha256 + kStagedExtension).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  return mark.ok() ? absl::OkStatus() : DiskProblem("write in", path_, errno);
}

bool KeptDirectory::IsOnlyStaged(const std::string& sha256) const {
  return access(At(sha256 + kStagedExtension).c_str(), F_OK) == 0;
}

void KeptDirectory::ClearOnlyStaged(const std::string& sha256) const { unlink(At(sha256 + kStagedExtension).c_str()); }

void KeptDirectory::ClearOnlyStagedExcept(const std::set<std::string>& digests) const {
  for (const fs::path& entry : PathsIn(At(""))) {
    if (entry.extension() == kStagedExtension && !digests.contains(entry.stem())) unlink(entry.c_str());
  }
}

void KeptDirectory::FillReserve() const {
  mkdirat(fd(), kReserve, 0700);
  for (int number = 0; number < kReserveFiles; ++number) {
    const std::string path = At(absl::StrCat(kReserve, "/", number));
    const UniqueFd file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    if (!file.ok() || posix_fallocate(file.get(), 0, kReserveBytes / kReserveFiles) != 0) return;
  }
}

void KeptDirectory::ReleaseReserveIfDiskIsFull() const {
  struct statvfs about = {};
  if (fstatvfs(fd(), &about) < 0) return;
  const bool lacks_bytes = static_cast<uint64_t>(about.f_bavail) * about.f_frsize < kReserveBytes;
  const bool lacks_inodes = about.f_files > 0 && about.f_favail < kReserveFiles;
  if (!lacks_bytes && !lacks_inodes) return;
  for (const fs::path& file : PathsIn(At(kReserve))) unlink(file.c_str());
  // A journalling file system hands out freed blocks only after its next commit.
  fsync(fd());
}

absl::Status KeptDirectory::CheckNotShared(const std::string& operation, const std::string& node) const {
  const std::string own = absl::StrCat(kStagedBy, node);
  // Each node writes before it reads, so of two that come at once, one sees the other.
  if (absl::Status noted = ReplaceFile(At(own), operation); !noted.ok()) return WithRealPaths(noted);
  std::set<std::string> others;
  std::error_code error;
  for (const fs::path& entry : PathsIn(At(""), &error)) {
    const std::string name = entry.filename();
    if (name == own || !absl::StartsWith(name, kStagedBy)) continue;
    if (ReadSmallFile(entry, kMaxOperationBytes).value_or("") != operation) continue;
    // The note ends in ".new" while the other node writes it.
    others.emplace(absl::StripSuffix(absl::StripPrefix(name, kStagedBy), ".new"));
  }
  if (error) return DiskProblem("list", path_, error.value());
  if (others.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      fs::path(target_).parent_path().string(), " is a directory shared by ", node, " and ",
      absl::StrJoin(others, ", "),
      ", so an archive for one node would be deployed on all of them at once; give each node a directory of its own"));
}

absl::Status KeptDirectory::CheckRoom(uint64_t bytes, absl::string_view what_for) const {
  struct statvfs about = {};
  if (fstatvfs(fd(), &about) < 0) return DiskProblem("read the free space of", path_, errno);
  const uint64_t free = static_cast<uint64_t>(about.f_bavail) * about.f_frsize;
  if (free >= bytes + kKeepFreeBytes) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("the disk that holds ", target_, " has ", free >> 20,
                                                   " MiB free, and ", (bytes + kKeepFreeBytes) >> 20, " MiB are needed",
                                                   what_for, "; free space there"));
}

}  // namespace jettyfleet
