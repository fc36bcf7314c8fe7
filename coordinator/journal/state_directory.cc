#include "coordinator/journal/state_directory.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace jettyfleet {
namespace {

absl::Status MakeError(const std::string& path, int error) {
  const std::string what = absl::StrCat("journal ", path, ": cannot be created: ", std::strerror(error));
  switch (error) {
    case ENOENT:
      return absl::NotFoundError(absl::StrCat(what, ": create its parent directory, or choose another --state"));
    case EACCES:
    case EPERM:
    case EROFS:
      return absl::PermissionDeniedError(
          absl::StrCat(what, ": give the coordinator's user write access there, or choose another --state"));
    case ENOSPC:
    case EDQUOT:
      return absl::ResourceExhaustedError(absl::StrCat(what, ": free up disk space, or choose another --state"));
    default:
      return absl::FailedPreconditionError(absl::StrCat(what, ": choose another --state"));
  }
}

absl::Status CheckOwner(const std::string& path, const struct stat& about) {
  if (about.st_uid == geteuid()) return absl::OkStatus();
  return absl::PermissionDeniedError(absl::StrCat("journal ", path, ": belongs to user ", about.st_uid,
                                                  ", not to user ", geteuid(),
                                                  ", which runs the coordinator; change the owner with chown"));
}

absl::Status SyncDirectory(const std::string& directory) {
  const int fd = open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return MakeError(directory, errno);
  const int error = fsync(fd) == 0 ? 0 : errno;
  close(fd);
  return error == 0 ? absl::OkStatus() : MakeError(directory, error);
}

absl::Status PrepareDirectory(const std::string& directory) {
  if (mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST) return MakeError(directory, errno);
  struct stat about;
  if (stat(directory.c_str(), &about) != 0) return MakeError(directory, errno);
  if (!S_ISDIR(about.st_mode)) {
    return absl::FailedPreconditionError(
        absl::StrCat("journal ", directory, ": is not a directory: choose another --state"));
  }
  struct statfs below;
  if (statfs(directory.c_str(), &below) != 0) return MakeError(directory, errno);
  if (absl::Status fit = CheckFileSystem(directory, static_cast<uint32_t>(below.f_type)); !fit.ok()) return fit;
  if (absl::Status owned = CheckOwner(directory, about); !owned.ok()) return owned;
  if ((about.st_mode & 0022) != 0) {
    return absl::PermissionDeniedError(absl::StrFormat(
        "journal %s: mode %04o lets other users write to it; run chmod 700 on it", directory, about.st_mode & 07777));
  }
  return absl::OkStatus();
}

absl::Status CheckFile(const std::string& path) {
  struct stat about;
  if (lstat(path.c_str(), &about) != 0) return MakeError(path, errno);
  if (!S_ISREG(about.st_mode)) {
    return absl::FailedPreconditionError(
        absl::StrCat("journal ", path, ": is not a regular file: move it away, or choose another --state"));
  }
  if (absl::Status owned = CheckOwner(path, about); !owned.ok()) return owned;
  if ((about.st_mode & 0077) != 0) {
    return absl::PermissionDeniedError(absl::StrFormat(
        "journal %s: mode %04o gives other users access; run chmod 600 on it", path, about.st_mode & 07777));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckFileSystem(const std::string& directory, uint32_t type) {
  const char* name = nullptr;
  switch (type) {
    case NFS_SUPER_MAGIC:
      name = "NFS";
      break;
    case SMB_SUPER_MAGIC:
    case SMB2_SUPER_MAGIC:
    case CIFS_SUPER_MAGIC:
      name = "SMB";
      break;
    default:
      return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrCat("journal ", directory, ": is on ", name,
                   ", where SQLite can lose or damage the journal; choose a --state on ext4 or XFS, on this host's "
                   "disk or on a device that several hosts share, such as DRBD"));
}

absl::Status PrepareStateDirectory(const std::string& directory, const std::string& file) {
  if (absl::Status prepared = PrepareDirectory(directory); !prepared.ok()) return prepared;
  const std::string path = absl::StrCat(directory, "/", file);
  // An existing file is only looked at and never opened here: closing it would drop the locks that SQLite may hold on
  // it in this process (fcntl(2) locks go with any descriptor of the file).
  const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (fd < 0) return errno == EEXIST ? CheckFile(path) : MakeError(path, errno);
  close(fd);
  return SyncDirectory(directory);
}

}  // namespace jettyfleet
