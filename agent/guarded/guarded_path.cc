#include "agent/guarded/guarded_path.h"

#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "agent/guarded/credentials.h"

namespace jettyfleet {
namespace {

constexpr int kMostLinks = 40;  // as the kernel
constexpr int kEnter = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
constexpr int kRead = O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
// Debian's nobody and nogroup: for whoever may write by a group or as anybody.
constexpr uint32_t kNobody = 65534;

using Others = std::shared_ptr<const Credentials>;

absl::Status PathProblem(const std::string& path, int error) {
  const std::string message = absl::StrCat(path, ": ", std::strerror(error));
  if (error == ENOENT) return absl::NotFoundError(message);
  if (error == EACCES || error == EPERM) return absl::PermissionDeniedError(message);
  return absl::UnavailableError(message);
}

bool IsAdministrators(const struct stat& about) { return about.st_uid == 0 || about.st_uid == geteuid(); }
bool MayBeWritten(const struct stat& about) { return (about.st_mode & 0022) != 0; }

Others OwnerOf(const struct stat& directory) {
  absl::StatusOr<Credentials> owner = CredentialsOf(absl::StrCat(directory.st_uid), "");
  // Not the directory's group: its owner need not be in it, as on Debian, where Jetty's directories are of group adm.
  return std::make_shared<const Credentials>(owner.ok() ? *std::move(owner)
                                                        : Credentials{directory.st_uid, kNobody, {}});
}

Others MemberOf(const struct stat& directory) {
  return std::make_shared<const Credentials>(
      Credentials{kNobody, directory.st_gid == 0 ? kNobody : directory.st_gid, {}});
}

std::string NameOf(const Credentials& user) {
  const passwd* const entry = getpwuid(user.user);
  return entry == nullptr ? absl::StrCat("user ", user.user) : absl::StrCat("user ", entry->pw_name);
}

// From the root directory on, a step at a time.
class Walk {
 public:
  explicit Walk(const std::string& path) : path_(path), at_(open("/", kEnter)) { Put(path); }

  bool IsOver() const { return steps_.empty(); }
  bool IsLast() const { return steps_.size() == 1; }
  // Whether it is where others have the say, also over whole directories.
  bool IsBeyond() const { return others_ != nullptr; }
  // Who else than an administrator may put names into the directory that it stands in.
  Others others() const { return shared_ ? MemberOf(about_) : others_; }
  int at() const { return at_.get(); }
  std::string Rest() const { return IsOver() ? "." : absl::StrJoin(steps_.rbegin(), steps_.rend(), "/"); }

  // Enters the next part, or puts what a link says in its place. FailedPrecondition: neither can be, and it is still
  // the next one.
  absl::Status Step() {
    const std::string name = steps_.back();
    struct stat about;
    if (fstatat(at_.get(), name.c_str(), &about, AT_SYMLINK_NOFOLLOW) < 0) return PathProblem(path_, errno);
    if (S_ISLNK(about.st_mode)) return Follow(name);
    UniqueFd entered(openat(at_.get(), name.c_str(), kEnter));
    if (!entered.ok() && errno == ENOTDIR) {
      return absl::FailedPreconditionError(absl::StrCat(path_, ": ", name, " is not a directory"));
    }
    if (!entered.ok() || fstat(entered.get(), &about_) < 0) return PathProblem(path_, errno);
    at_ = std::move(entered);
    steps_.pop_back();
    // Nobody can replace an administrator's directory where each may remove only what is his own.
    shared_ = others_ == nullptr && IsAdministrators(about_) && MayBeWritten(about_) && (about_.st_mode & S_ISVTX);
    if (others_ != nullptr || shared_) return absl::OkStatus();
    if (!IsAdministrators(about_)) {
      others_ = OwnerOf(about_);
    } else if (MayBeWritten(about_)) {
      others_ = MemberOf(about_);
    }
    return absl::OkStatus();
  }

 private:
  void Put(absl::string_view path) {
    const std::vector<std::string> parts = absl::StrSplit(path, '/', absl::SkipEmpty());
    steps_.insert(steps_.end(), parts.rbegin(), parts.rend());
  }

  absl::Status Follow(const std::string& name) {
    if (const Others others = this->others(); others != nullptr) {
      return absl::FailedPreconditionError(absl::StrCat(path_, ": ", name, " is a symbolic link that ", NameOf(*others),
                                                        " can replace, so it is not followed; give the path that it ",
                                                        "points to"));
    }
    char target[PATH_MAX];
    const ssize_t length = readlinkat(at_.get(), name.c_str(), target, sizeof target);
    if (length < 0) return PathProblem(path_, errno);
    if (++links_ > kMostLinks) return PathProblem(path_, ELOOP);
    const absl::string_view text(target, static_cast<std::size_t>(length));
    steps_.pop_back();
    if (!text.empty() && text[0] == '/') at_ = UniqueFd(open("/", kEnter));
    Put(text);
    return absl::OkStatus();
  }

  const std::string path_;
  std::vector<std::string> steps_;  // the next one last
  UniqueFd at_;
  struct stat about_ = {};
  Others others_;
  bool shared_ = false;
  int links_ = 0;
};

absl::StatusOr<UniqueFd> OpenFor(const Others& others, int directory, const std::string& name,
                                 const std::string& shown) {
  std::unique_ptr<const FileRights> rights;
  if (others != nullptr) rights = std::make_unique<const FileRights>(*others);
  if (rights != nullptr && !rights->status().ok()) return rights->status();
  UniqueFd file(openat(directory, name.c_str(), kRead));
  if (file.ok()) return file;
  const int error = errno;
  if (others == nullptr || (error != EACCES && error != EPERM)) return PathProblem(shown, error);
  return absl::PermissionDeniedError(
      absl::StrCat(shown, ": ", NameOf(*others),
                   " can replace this file but is not allowed to read it, so the agent does not read it either"));
}

}  // namespace

bool IsAdministratorsAlone(const std::string& path) {
  Walk walk(path);
  while (!walk.IsOver()) {
    const absl::Status stepped = walk.Step();
    // The last one may be a file.
    if (!stepped.ok()) {
      return absl::IsFailedPrecondition(stepped) && walk.IsLast() && walk.others() == nullptr;
    }
  }
  return walk.others() == nullptr;
}

absl::StatusOr<GuardedDirectory> OpenGuardedDirectory(const std::string& path) {
  Walk walk(path);
  while (!walk.IsOver()) {
    if (absl::Status stepped = walk.Step(); !stepped.ok()) return stepped;
  }
  GuardedDirectory directory{UniqueFd(openat(walk.at(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)), walk.others()};
  if (!directory.fd.ok()) return PathProblem(path, errno);
  return directory;
}

absl::StatusOr<UniqueFd> OpenGuardedFile(const GuardedDirectory& directory, const std::string& path) {
  const std::string name = path.substr(path.rfind('/') + 1);
  struct stat about;
  if (directory.others != nullptr) return OpenFor(directory.others, directory.fd.get(), name, path);
  if (fstatat(directory.fd.get(), name.c_str(), &about, AT_SYMLINK_NOFOLLOW) < 0) return PathProblem(path, errno);
  if (!S_ISLNK(about.st_mode)) return OpenFor(nullptr, directory.fd.get(), name, path);
  // An administrator's link may lead to where others write.
  Walk walk(path);
  while (!walk.IsOver() && !walk.IsBeyond()) {
    const absl::Status stepped = walk.Step();
    if (absl::IsFailedPrecondition(stepped)) break;
    if (!stepped.ok()) return stepped;
  }
  return OpenFor(walk.others(), walk.at(), walk.Rest(), path);
}

absl::StatusOr<UniqueFd> OpenAgainFor(const Others& others, int fd, const std::string& name) {
  return OpenFor(others, AT_FDCWD, absl::StrCat("/proc/self/fd/", fd), name);
}

}  // namespace jettyfleet
