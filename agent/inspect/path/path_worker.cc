#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "agent/guarded/credentials.h"
#include "agent/guarded/guarded_path.h"
#include "agent/inspect/path/directory_readers.h"
#include "agent/inspect/path/mountinfo.h"
#include "agent/inspect/path/path_inspection.h"
#include "common/file.h"
#include "common/unique_fd.h"
#include "proto/action.pb.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kPathDeadline = absl::Seconds(2);
// A removal may wait twice within the deadline: as root, and again as the unit's user.
constexpr absl::Duration kReaderWait = absl::Milliseconds(800);

bool IsRefusal(int error) { return error == EACCES || error == EPERM; }

v1::Answer ToAnswer(bool yes) { return yes ? v1::ANSWER_YES : v1::ANSWER_NO; }

// Opened only to be named by: asks for no right on the directory itself. The dot at the end makes the kernel mount what
// is mounted on demand.
int OpenPath(const std::string& path) {
  return open(absl::StrCat(path, "/.").c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
}

void SetSpace(int directory, v1::PathFact* fact) {
  struct statvfs space;
  if (fstatvfs(directory, &space) < 0) {
    fact->set_error(absl::StrCat("its file system does not report its free space: ", std::strerror(errno)));
    return;
  }
  // What others than root may still use.
  fact->set_free_bytes(static_cast<uint64_t>(space.f_bavail) * space.f_frsize);
  fact->set_total_bytes(static_cast<uint64_t>(space.f_blocks) * space.f_frsize);
  fact->set_free_inodes(space.f_favail);
  fact->set_total_inodes(space.f_files);
}

void SetMount(int directory, const std::vector<Mount>& mounts, v1::PathFact* fact) {
  struct statx about;
  if (statx(directory, "", AT_EMPTY_PATH, STATX_MNT_ID, &about) < 0) {
    fact->set_error(absl::StrCat("cannot be inspected: ", std::strerror(errno)));
    return;
  }
  if ((about.stx_mask & STATX_MNT_ID) == 0) {
    fact->set_error("its mount is unknown: this kernel does not report it (Linux 5.8 and later do)");
    return;
  }
  const Mount* const mount = MountWithId(mounts, about.stx_mnt_id);
  if (mount == nullptr) {
    fact->set_error("its mount is unknown: the mount is not in the mount table of the unit's process");
    return;
  }
  fact->set_mount_point(mount->point);
  fact->set_mount_source(mount->source);
  fact->set_mount_root(mount->root);
  fact->set_fs_type(mount->fs_type);
  fact->set_mount_options(mount->options);
  fact->set_device_major(mount->device_major);
  fact->set_device_minor(mount->device_minor);
}

// 0 or an errno.
int MakeMarker(int directory, const std::string& marker, const std::string& content) {
  if (directory < 0) return errno;
  umask(0);
  const int fd = openat(directory, marker.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
  if (fd < 0) return errno;
  // What does not fit on a full disk is missed by nobody: the name is what is looked for.
  const bool written = write(fd, content.data(), content.size()) >= 0 || errno == ENOSPC || errno == EDQUOT;
  const int error = written ? 0 : errno;
  // A network file system may tell only now.
  const bool closed = close(fd) == 0 || errno == ENOSPC || errno == EDQUOT;
  return error == 0 && !closed ? errno : error;
}

// One directory, looked at and marked from within a child process that may hang in it.
//
// One for one path, in a process of its own that ends after one call: the process takes on the unit's user in it. What
// root may not do is tried again as that user: a file server may trust root less than anybody ("root_squash").
class PathProbe {
 public:
  // `who` is called when the user is needed, at most once; looking it up may block.
  PathProbe(std::string path, std::function<absl::StatusOr<Credentials>()> who)
      : path_(std::move(path)), who_(std::move(who)) {}

  // All but `source`, the disk's identity and `marked`. `writable` is by access rights alone where `mounts` are not of
  // a running unit.
  v1::PathFact Inspect(const std::vector<Mount>& mounts) {
    v1::PathFact fact;
    fact.set_path(path_);
    if (!absl::StartsWith(path_, "/")) {
      fact.set_error("is not an absolute path");
      return fact;
    }
    const int opened = OpenDirectory();
    if (opened == -ENOENT) {
      fact.set_exists(v1::ANSWER_NO);
      return fact;
    }
    if (opened < 0) {
      fact.set_error(opened == -ENOTDIR ? "is not a directory"
                                        : absl::StrCat("cannot be opened: ", std::strerror(-opened)));
      return fact;
    }
    const UniqueFd directory(opened);
    fact.set_exists(v1::ANSWER_YES);
    SetMount(directory.get(), mounts, &fact);
    SetSpace(directory.get(), &fact);
    JudgeWritable(&fact);
    return fact;
  }

  // `resource` is left empty. Each goes by the marker's name below the directory, and follows no link there. Where the
  // application may have put a link on the way to it, the marker is made as the unit's user.
  v1::MarkerSighting Place(const std::string& marker, const std::string& content) {
    v1::MarkerSighting sighting;
    sighting.set_path(path_);
    sighting.set_marker(marker);
    const std::string directory = MarkerDirectory();
    sighting.set_covers_web_inf(directory != path_);
    const absl::StatusOr<GuardedDirectory> guarded = OpenGuardedDirectory(directory);
    int error = guarded.ok() ? MakeMarker(guarded->fd.get(), marker, content) : EACCES;
    if (error != 0 && error != EEXIST) {
      if (!BecomeUser()) {
        sighting.set_error(absl::StrCat("cannot create the marker: ", user_.message()));
        return sighting;
      }
      error = MakeMarker(UniqueFd(OpenPath(directory)).get(), marker, content);
    }
    if (error == EEXIST) {
      sighting.MergeFrom(Look(marker));
      return sighting;
    }
    if (error == 0) {
      sighting.set_seen(v1::ANSWER_YES);
    } else {
      sighting.set_error(absl::StrCat("cannot create the marker: ", std::strerror(error)));
    }
    return sighting;
  }

  v1::MarkerSighting Look(const std::string& marker) {
    return InEitherDirectory(marker, "cannot look for the marker file", [&marker](int directory) {
      return UniqueFd(openat(directory, marker.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK | O_NOCTTY))
          .ok();
    });
  }

  // Java's Files.walk fails if a file disappears from the directory that it is listing. Jetty lists its modules in
  // that way when it starts, and exits on such a failure.
  v1::MarkerSighting Remove(const std::string& marker, const std::vector<uint32_t>& reader_pids) {
    const auto remove = [&](int directory) {
      if (faccessat(directory, marker.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
        WaitForDirectoryReaders(directory, reader_pids, kReaderWait);
      }
      if (unlinkat(directory, marker.c_str(), 0) == 0) return true;
      // What may only be read is told of before what is not there.
      const int error = errno;
      if (error == EROFS && faccessat(directory, marker.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) < 0) return false;
      errno = error;
      return false;
    };
    v1::MarkerSighting sighting = InEitherDirectory(marker, "the marker file cannot be removed", remove);
    if (sighting.error().empty()) sighting.set_seen(v1::ANSWER_NO);
    return sighting;
  }

 private:
  // 0 or an errno. Calls `work` as who this process is, and once more as the unit's user where that is refused.
  int AsWhoMay(const std::function<int()>& work) {
    const int error = work();
    return IsRefusal(error) && !tried_user_ && BecomeUser() ? work() : error;
  }

  // Jetty deploys an exploded web application again whenever its top directory changes, so its marker is in WEB-INF.
  std::string MarkerDirectory() {
    const std::string web_inf = absl::StrCat(path_, "/WEB-INF");
    struct stat about = {};
    const int error = AsWhoMay([&] { return lstat(web_inf.c_str(), &about) == 0 ? 0 : errno; });
    return error == 0 && S_ISDIR(about.st_mode) ? web_inf : path_;
  }

  // Agents of earlier versions put the marker into the top directory of a web application.
  v1::MarkerSighting InEitherDirectory(const std::string& marker, const char* problem,
                                       const std::function<bool(int directory)>& find) {
    v1::MarkerSighting sighting = InDirectory(path_, marker, problem, find);
    if (sighting.seen() != v1::ANSWER_NO) return sighting;
    return InDirectory(MarkerDirectory(), marker, problem, find);
  }

  // Whether `find` finds the marker in the directory; false: it has set errno.
  v1::MarkerSighting InDirectory(const std::string& path, const std::string& marker, const char* problem,
                                 const std::function<bool(int directory)>& find) {
    v1::MarkerSighting sighting;
    sighting.set_path(path_);
    sighting.set_marker(marker);
    const int error = AsWhoMay([&] {
      const UniqueFd directory(OpenPath(path));
      return directory.get() >= 0 && find(directory.get()) ? 0 : errno;
    });
    if (error == 0 || error == ENOENT) {
      sighting.set_seen(ToAnswer(error == 0));
    } else {
      sighting.set_error(absl::StrCat(problem, ": ", std::strerror(error)));
    }
    return sighting;
  }

  bool BecomeUser() {
    if (tried_user_) return user_.ok();
    tried_user_ = true;
    const absl::StatusOr<Credentials> credentials = who_();
    user_ = credentials.ok() ? TakeOn(*credentials) : credentials.status();
    return user_.ok();
  }

  int OpenDirectory() {
    int fd = -1;
    const int error = AsWhoMay([&] { return (fd = OpenPath(path_)) < 0 ? errno : 0; });
    return error == 0 ? fd : -error;
  }

  void JudgeWritable(v1::PathFact* fact) {
    if (!BecomeUser()) {
      fact->set_writable_error(std::string(user_.message()));
      return;
    }
    // By its path, as the application goes: a directory above that it may not enter counts too.
    const int error = faccessat(AT_FDCWD, path_.c_str(), W_OK | X_OK, AT_EACCESS) < 0 ? errno : 0;
    if (error == 0 || IsRefusal(error) || error == EROFS) {
      fact->set_writable(ToAnswer(error == 0));
    }
    if (error != 0) fact->set_writable_error(std::strerror(error));
  }

  const std::string path_;
  const std::function<absl::StatusOr<Credentials>()> who_;
  absl::Status user_ = absl::UnknownError("not needed yet");
  bool tried_user_ = false;
};

constexpr std::size_t kStatusLimitBytes = 1 << 20;

// Who the unit's user is: found out before the namespace is entered where the process tells, else when it is needed.
using Who = std::function<absl::StatusOr<Credentials>()>;

Who WhoOf(const PathJob& job) {
  if (job.main_pid == 0) return [&job] { return CredentialsOf(job.user, job.group); };
  const absl::StatusOr<std::string> status =
      ReadSmallFile(absl::StrCat("/proc/", job.main_pid, "/status"), kStatusLimitBytes);
  const absl::StatusOr<Credentials> known =
      status.ok() ? ParseCredentials(*status) : absl::StatusOr<Credentials>(status.status());
  return [known] { return known; };
}

std::string AnswerFor(const PathJob& job, const std::string& path, const std::vector<Mount>& mounts, const Who& who) {
  PathProbe probe(path, who);
  if (job.kind == PathJob::Kind::kInspect) return probe.Inspect(mounts).SerializeAsString();
  v1::ActionResult result;
  for (const std::string& marker : job.markers) {
    *result.add_sightings() = job.kind == PathJob::Kind::kPlaceMarker    ? probe.Place(marker, job.content)
                              : job.kind == PathJob::Kind::kRemoveMarker ? probe.Remove(marker, job.reader_pids)
                                                                         : probe.Look(marker);
  }
  return result.SerializeAsString();
}

// The stream that AskPathWorker reads: why nothing was done, or an empty frame and then two for each path: why it is
// not known, and what is.
std::string Carry(const std::vector<std::string>& arguments) {
  std::string stream;
  const absl::StatusOr<PathJob> job = FromArguments(arguments);
  absl::StatusOr<std::vector<Mount>> mounts =
      job.ok() ? MountsOf(job->main_pid) : absl::StatusOr<std::vector<Mount>>(job.status());
  absl::Status status = mounts.status();
  Who who;
  if (status.ok()) {
    who = WhoOf(*job);
    if (job->main_pid != 0) status = EnterMountNamespace(job->main_pid);
  }
  AppendFrame(status.message(), &stream);
  if (!status.ok()) return stream;
  const auto answers = RunInChildren(
      job->paths.size(), [&](std::size_t i) { return AnswerFor(*job, job->paths[i], *mounts, who); }, kPathDeadline);
  for (const absl::StatusOr<std::string>& answer : answers) {
    AppendFrame(answer.status().message(), &stream);
    AppendFrame(answer.ok() ? *answer : "", &stream);
  }
  return stream;
}

}  // namespace

std::optional<int> RunPathWorker(int argc, char** argv) {
  if (argc < 2) return std::nullopt;
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.front() != kPathWorkerName) return std::nullopt;
  std::cout << Carry(arguments) << std::flush;
  return std::cout.good() ? 0 : 1;
}

}  // namespace jettyfleet
