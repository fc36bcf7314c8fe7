#include "agent/archive/unpack.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <ctime>
#include <iostream>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "agent/archive/kept_directory.h"
#include "agent/guarded/credentials.h"
#include "common/archive/archive_reader.h"
#include "common/archive/part_file.h"
#include "common/archive/tree_archive.h"
#include "common/file.h"
#include "common/run_command.h"
#include "common/text.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr uid_t kNobody = 65534;
constexpr uint64_t kKeepFreeInodes = 2000;
constexpr int kExitDiskFull = 3;
constexpr rlim_t kMaxUnpackMemory = 512 << 20;
constexpr absl::Duration kUnpackTimeout = absl::Hours(1);

class DirectoryWriter final : public TreeSink {
 public:
  explicit DirectoryWriter(int directory) : directory_(directory) {}

  absl::Status Add(const ArchiveMember& member) override {
    path_ = member.path;
    has_hole_ = false;
    if (absl::Status room = CheckRoom(0); !room.ok()) return room;
    return Result(Create(member) ? 0 : errno);
  }

  absl::Status Append(absl::string_view content) override {
    if (absl::Status room = CheckRoom(content.size()); !room.ok()) return room;
    return Result(WriteAll(file_.get(), content));
  }

  absl::Status AppendHole(uint64_t bytes) override {
    has_hole_ = true;
    return Result(lseek(file_.get(), static_cast<off_t>(bytes), SEEK_CUR) < 0 ? errno : 0);
  }

  // A file keeps its time, so that all nodes send the same Last-Modified for it.
  absl::Status FinishFile(const ArchiveMember& member) override {
    if (has_hole_ && ftruncate(file_.get(), static_cast<off_t>(member.size)) < 0) return Result(errno);
    const timespec times[] = {{0, UTIME_OMIT}, {member.modified, 0}};
    const bool done = fchmod(file_.get(), (member.mode & 0755) | 0400) == 0 && futimens(file_.get(), times) == 0;
    return Result(done ? 0 : errno);
  }

 private:
  bool Create(const ArchiveMember& member) {
    const char* const path = member.path.c_str();
    if (member.type == ArchiveMember::Type::kDirectory) {
      // Some zip tools give directories the mode of files.
      const mode_t mode = (member.mode & 0055) | ((member.mode & 0044) >> 2) | 0700;
      return (mkdirat(directory_, path, mode) == 0 || errno == EEXIST) && fchmodat(directory_, path, mode, 0) == 0;
    }
    if (unlinkat(directory_, path, 0) < 0 && errno != ENOENT) return false;
    const char* const link = member.link.c_str();
    if (member.type == ArchiveMember::Type::kSymbolicLink) return symlinkat(link, directory_, path) == 0;
    if (member.type == ArchiveMember::Type::kHardLink) return linkat(directory_, link, directory_, path, 0) == 0;
    file_ = UniqueFd(openat(directory_, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    return file_.ok();
  }

  // The application that still serves may write to the same disk.
  absl::Status CheckRoom(uint64_t bytes) const {
    struct statvfs about = {};
    if (fstatvfs(directory_, &about) < 0) return Result(errno);
    // A file system that creates inodes on demand reports none.
    if (about.f_favail < std::min<uint64_t>(kKeepFreeInodes, about.f_files / 10)) {
      return absl::ResourceExhaustedError("the disk has too few free inodes; remove files that are no longer needed");
    }
    return Result(static_cast<uint64_t>(about.f_bavail) * about.f_frsize >= bytes + kKeepFreeBytes ? 0 : ENOSPC);
  }

  absl::Status Result(int error) const {
    return error == 0 ? absl::OkStatus() : DiskProblem("write", absl::CHexEscape(path_), error);
  }

  const int directory_;
  std::string path_;
  UniqueFd file_;
  bool has_hole_ = false;
};

absl::StatusOr<std::string> WriteTree(ArchiveReader& reader, int directory) {
  DirectoryWriter writer(directory);
  const absl::StatusOr<TreeShape> shape = ReadTreeArchive(reader, writer);
  if (!shape.ok()) return shape.status();
  return shape->top.empty() ? "." : shape->top;
}

absl::Status ConfineTo(int directory) {
  const rlimit memory = {kMaxUnpackMemory, kMaxUnpackMemory};
  if (setrlimit(RLIMIT_DATA, &memory) < 0) return DiskProblem("limit", "its memory", errno);
  if (geteuid() == 0) {
    if (fchown(directory, kNobody, kNobody) < 0 || fchdir(directory) < 0 || chroot(".") < 0) {
      return DiskProblem("confine itself to", "the new directory", errno);
    }
    if (absl::Status changed = TakeOn({kNobody, kNobody, {}}); !changed.ok()) return changed;
  }
  // Other processes of that user must not get in through /proc. A change of user resets both settings.
  const bool is_set = prctl(PR_SET_DUMPABLE, 0) == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0;
  return is_set ? absl::OkStatus() : DiskProblem("protect", "its process", errno);
}

absl::StatusOr<std::string> UnpackConfined(const std::string& archive_path, const std::string& directory_path) {
  const UniqueFd archive(open(archive_path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!archive.ok()) return DiskProblem("open", archive_path, errno);
  const UniqueFd directory(open(directory_path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.ok()) return DiskProblem("open", directory_path, errno);
  // The reader loads its locale here, while the host's files can be reached, and reads nothing of the archive yet.
  ArchiveReader reader(archive.get());
  if (absl::Status confined = ConfineTo(directory.get()); !confined.ok()) return confined;
  return WriteTree(reader, directory.get());
}

}  // namespace

absl::StatusOr<std::string> UnpackHere(int archive, int directory) {
  ArchiveReader reader(archive);
  return WriteTree(reader, directory);
}

absl::StatusOr<std::string> UnpackWithoutRoot(int archive, int directory) {
  const auto path_of = [](int fd) { return absl::StrCat("/proc/", getpid(), "/fd/", fd); };
  const CommandOutput ran =
      RunCommand({"/proc/self/exe", "unpack", path_of(archive), path_of(directory)}, kUnpackTimeout);
  if (!ran.status.ok()) return ran.status;
  if (ran.exit_code == kExitDiskFull) return absl::ResourceExhaustedError(OneLine(ran.err));
  if (ran.exit_code != 0) return absl::FailedPreconditionError(OneLine(ran.err));
  const bool is_name =
      !ran.out.empty() && ran.out != ".." && !absl::StrContains(ran.out, '/') && !absl::StrContains(ran.out, '\0');
  if (is_name) return ran.out;
  return absl::InternalError("the unpacking process did not report a directory");
}

int RunUnpackCommand(const std::string& archive, const std::string& directory) {
  const absl::StatusOr<std::string> top = UnpackConfined(archive, directory);
  if (!top.ok()) {
    std::cerr << top.status().message();
    return absl::IsResourceExhausted(top.status()) ? kExitDiskFull : 1;
  }
  std::cout << *top << std::flush;
  return std::cout.good() ? 0 : 1;
}

}  // namespace jettyfleet
