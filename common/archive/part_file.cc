#include "common/archive/part_file.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

// Whether `path` is still the file behind `fd`: whoever held the lock before may have renamed or removed it.
bool IsStill(const std::string& path, const struct stat& about) {
  struct stat named;
  return lstat(path.c_str(), &named) == 0 && named.st_dev == about.st_dev && named.st_ino == about.st_ino;
}

}  // namespace

absl::Status DiskProblem(absl::string_view what, const std::string& path, int error) {
  const std::string message = absl::StrCat("cannot ", what, " ", path, ": ", std::strerror(error));
  if (error == ENOSPC || error == EDQUOT || error == EFBIG) {
    return absl::ResourceExhaustedError(absl::StrCat(message, ": free space there"));
  }
  return absl::UnavailableError(message);
}

WriteCall SystemWrite() {
  return [](int fd, const void* data, std::size_t size) { return write(fd, data, size); };
}

absl::StatusOr<std::unique_ptr<PartFile>> PartFile::Open(const std::string& path, WriteCall write) {
  UniqueFd fd(open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!fd.ok()) return DiskProblem("write", path, errno);
  // The lock comes first: the file can grow until then.
  const bool is_locked = flock(fd.get(), LOCK_EX | LOCK_NB) == 0;
  struct stat about;
  if (fstat(fd.get(), &about) < 0) return DiskProblem("stat", path, errno);
  if (!is_locked || !IsStill(path, about)) {
    return absl::AbortedError(absl::StrCat("another transfer is writing ", path, " right now; try again"));
  }
  if (!S_ISREG(about.st_mode)) {
    return absl::UnavailableError(absl::StrCat(path, " is not a regular file: move it away"));
  }
  return std::unique_ptr<PartFile>(
      new PartFile(path, std::move(fd), static_cast<uint64_t>(about.st_size), std::move(write)));
}

absl::Status PartFile::Truncate(uint64_t size) {
  if (size >= size_) return absl::OkStatus();
  if (ftruncate(fd_.get(), static_cast<off_t>(size)) < 0) return DiskProblem("truncate", path_, errno);
  size_ = size;
  return absl::OkStatus();
}

absl::Status PartFile::Append(absl::string_view data) {
  while (!data.empty()) {
    const ssize_t written = write_(fd_.get(), data.data(), data.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return DiskProblem("write", path_, errno);
    size_ += static_cast<uint64_t>(written);
    data.remove_prefix(static_cast<std::size_t>(written));
  }
  return absl::OkStatus();
}

bool PartFile::Share(int from) {
  const int flags = fcntl(fd_.get(), F_GETFL);
  // Not into a file that is written at its end only.
  if (flags < 0 || size_ != 0 || fcntl(fd_.get(), F_SETFL, flags & ~O_APPEND) < 0) return false;
  const bool shared = ioctl(fd_.get(), FICLONE, from) == 0;
  struct stat about;
  if (fcntl(fd_.get(), F_SETFL, flags) < 0 || !shared || fstat(fd_.get(), &about) < 0) return false;
  size_ = static_cast<uint64_t>(about.st_size);
  return true;
}

absl::Status PartFile::PublishAs(const std::string& path) {
  if (fsync(fd_.get()) < 0) return DiskProblem("sync", path_, errno);
  if (std::rename(path_.c_str(), path.c_str()) < 0) return DiskProblem("rename", path_, errno);
  return SyncDirectoryOf(path);
}

absl::Status PartFile::Discard() {
  // After PublishAs, another transfer may have the name.
  struct stat about = {};
  return fstat(fd_.get(), &about) == 0 && !IsStill(path_, about) ? absl::OkStatus() : RemoveFile(path_);
}

}  // namespace jettyfleet
