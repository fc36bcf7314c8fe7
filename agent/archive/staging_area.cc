#include "agent/archive/staging_area.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <set>
#include <system_error>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "common/archive/archive_content.h"
#include "common/archive/archive_name.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

constexpr char kSuffix[] = ".war";
constexpr char kPartSuffix[] = ".part";
constexpr char kNext[] = "next";
constexpr char kLock[] = "lock";
constexpr char kStagedBy[] = "staged-by-";  // and a node; it holds the operation for which that node staged last
constexpr char kBesideSuffix[] = ".new";    // of the file that ReplaceFile writes first
constexpr std::size_t kLongestOperation = 256;
constexpr char kDigests[] = "digests";
constexpr std::size_t kCopiedAtOnce = 256 << 10;
constexpr absl::Duration kLockPause = absl::Milliseconds(20);

std::string Reached(int directory) { return absl::StrCat("/proc/self/fd/", directory); }

// Others must not be able to put anything of theirs into it.
bool IsOursAlone(const struct stat& about) { return about.st_uid == geteuid() && (about.st_mode & 0022) == 0; }

// None, and errno, where it cannot be had.
UniqueFd OpenOrMake(int parent, const char* name, bool make) {
  // Whatever our umask is: Jetty has to get through to what a link leads to. Setting the mode later might meet another
  // directory, which was moved here meanwhile.
  const mode_t before = umask(0022);
  const bool made = make && mkdirat(parent, name, 0755) == 0;
  const int error = errno;
  umask(before);
  errno = error;
  if (make && !made && error != EEXIST) return UniqueFd();
  UniqueFd opened(openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (made && opened.ok() && fsync(parent) < 0) return UniqueFd();
  return opened;
}

bool IsUnchanged(const struct stat& one, const struct stat& other) {
  return one.st_dev == other.st_dev && one.st_ino == other.st_ino && one.st_size == other.st_size &&
         one.st_mtim.tv_sec == other.st_mtim.tv_sec && one.st_mtim.tv_nsec == other.st_mtim.tv_nsec;
}

}  // namespace

StagingArea::StagingArea(std::string target, DeployedArchive deployed)
    : target_(std::move(target)),
      name_(std::filesystem::path(target_).filename().string()),
      deployed_(std::move(deployed)) {}

absl::StatusOr<std::unique_ptr<StagingArea>> StagingArea::Open(const std::string& target, bool make) {
  absl::StatusOr<DeployedArchive> deployed = DeployedArchive::Open(target);
  if (!deployed.ok()) return deployed.status();
  std::unique_ptr<StagingArea> area(new StagingArea(target, *std::move(deployed)));
  if (absl::Status ready = area->OpenDirectory(make); !ready.ok()) return ready;
  return area;
}

absl::Status StagingArea::Problem(absl::string_view what, absl::string_view name, int error) const {
  const std::string where = absl::StrCat(std::filesystem::path(target_).parent_path().string(), "/", kStagingFolder,
                                         "/", name_, name.empty() ? "" : "/", name);
  return DiskProblem(what, where, error);
}

absl::Status StagingArea::Told(const absl::Status& status) const {
  if (status.ok()) return status;
  const std::string parent = std::filesystem::path(target_).parent_path().string();
  const std::string ours = absl::StrCat(parent, "/", kStagingFolder, "/", name_);
  return absl::Status(status.code(),
                      absl::StrReplaceAll(status.message(), {{Reached(directory_.get()) + "/", ours + "/"}}));
}

absl::Status StagingArea::OpenDirectory(bool make) {
  const UniqueFd hidden = OpenOrMake(deployed_.directory(), kStagingFolder, make);
  if (hidden.get() < 0 && errno == ENOENT && !make) return absl::OkStatus();
  if (hidden.get() < 0) return Problem("open what holds", "", errno);
  UniqueFd directory = OpenOrMake(hidden.get(), name_.c_str(), make);
  if (directory.get() < 0 && errno == ENOENT && !make) return absl::OkStatus();
  if (directory.get() < 0) return Problem("open", "", errno);
  struct stat parent_about;
  struct stat hidden_about;
  struct stat about;
  if (fstat(deployed_.directory(), &parent_about) < 0 || fstat(hidden.get(), &hidden_about) < 0 ||
      fstat(directory.get(), &about) < 0) {
    return Problem("look at", "", errno);
  }
  if (about.st_dev != parent_about.st_dev) {
    return absl::FailedPreconditionError(
        absl::StrCat(kStagingFolder, " beside ", target_, " is another file system; unmount it"));
  }
  if (!IsOursAlone(hidden_about) || !IsOursAlone(about)) {
    return absl::FailedPreconditionError(absl::StrCat(
        kStagingFolder, " beside ", target_, " is accessible to other users; remove it, and it will be created again"));
  }
  directory_ = std::move(directory);
  memory_ = std::make_unique<ContentMemory>(At(kDigests));
  RetainDigests();
  return absl::OkStatus();
}

void StagingArea::RetainDigests() {
  for (const std::filesystem::path& entry : PathsIn(Reached(directory_.get()))) {
    struct stat about;
    if (fstatat(directory_.get(), entry.filename().c_str(), &about, AT_SYMLINK_NOFOLLOW) == 0) {
      memory_->Retain(about);
    }
  }
}

std::string StagingArea::At(absl::string_view name) const { return absl::StrCat(Reached(directory_.get()), "/", name); }

std::string StagingArea::StagedName(const std::string& sha256) const { return absl::StrCat(sha256, kSuffix); }

absl::StatusOr<std::string> StagingArea::HashInPlace() {
  if (deployed_.kind() == DeployedArchive::Kind::kNothing) return std::string();
  if (memory_ != nullptr) return memory_->HashOf(deployed_.fd(), target_);
  const absl::StatusOr<Sha256> hash =
      HashDescriptor(deployed_.fd(), target_, static_cast<uint64_t>(deployed_.about().st_size));
  if (!hash.ok()) return hash.status();
  return hash->HexSoFar();
}

absl::StatusOr<UniqueFd> StagingArea::OpenStaged(const std::string& sha256) const {
  const std::string name = StagedName(sha256);
  UniqueFd file(openat(directory_.get(), name.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  if (!file.ok() && errno == ENOENT) return absl::NotFoundError(absl::StrCat(sha256, " is not staged"));
  if (!file.ok()) return Problem("read", name, errno);
  return file;
}

absl::StatusOr<std::string> StagingArea::HashStaged(const std::string& sha256) {
  const absl::StatusOr<UniqueFd> file = OpenStaged(sha256);
  if (!file.ok()) return file.status();
  const absl::StatusOr<std::string> hash = memory_->HashOf(file->get(), At(StagedName(sha256)));
  if (!hash.ok()) return Told(hash.status());
  return hash;
}

bool StagingArea::IsInPlace(const std::string& sha256) const {
  struct stat about;
  return has_directory() && fstatat(directory_.get(), StagedName(sha256).c_str(), &about, AT_SYMLINK_NOFOLLOW) == 0 &&
         deployed_.Is(about);
}

absl::Status StagingArea::CheckIsOwn(const std::string& operation, const std::string& node) const {
  const std::string own = absl::StrCat(kStagedBy, node);
  // First, so that of two that come at once one sees the other.
  if (absl::Status noted = ReplaceFile(At(own), operation); !noted.ok()) return Told(noted);
  std::set<std::string> others;
  std::error_code error;
  for (const std::filesystem::path& entry : PathsIn(Reached(directory_.get()), &error)) {
    const std::string name = entry.filename().string();
    if (name == own || !absl::StartsWith(name, kStagedBy)) continue;
    const absl::StatusOr<std::string> staged_for = ReadSmallFile(At(name), kLongestOperation);
    if (!staged_for.ok() || *staged_for != operation) continue;
    // The other node may be writing its note at this moment.
    others.emplace(absl::StripSuffix(absl::StripPrefix(name, kStagedBy), kBesideSuffix));
  }
  if (error) return Problem("list", "", error.value());
  if (others.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(std::filesystem::path(target_).parent_path().string(), " is one directory for ", node, " and ",
                   absl::StrJoin(others, ", "),
                   ", so an archive for one node would be deployed on all at once; give each node a directory of its "
                   "own"));
}

std::string StagingArea::NameForJetty() const {
  if (deployed_.kind() != DeployedArchive::Kind::kLink) return name_;
  std::error_code error;
  const std::string file = std::filesystem::read_symlink(Reached(deployed_.fd()), error).filename().string();
  // Earlier versions had links lead to a digest.
  const bool is_digest = IsSha256Hex(file.substr(0, file.find('.')));
  return error || is_digest || !absl::EndsWithIgnoreCase(file, kSuffix) ? name_ : file;
}

absl::Status StagingArea::CheckRoom(uint64_t bytes, absl::string_view what_for) const {
  struct statvfs about;
  if (fstatvfs(directory_.get(), &about) < 0) return Problem("see how full the disk is at", "", errno);
  const uint64_t free = static_cast<uint64_t>(about.f_bavail) * about.f_frsize;
  if (free >= bytes + kKeepFreeBytes) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("the disk of ", target_, " has ", free >> 20, " MiB free, and ",
                                                   (bytes + kKeepFreeBytes) >> 20, " MiB are needed", what_for,
                                                   "; free space there"));
}

absl::StatusOr<std::unique_ptr<PartFile>> StagingArea::OpenPart(const std::string& sha256, WriteCall write) const {
  absl::StatusOr<std::unique_ptr<PartFile>> part = PartFile::Open(At(sha256 + kPartSuffix), std::move(write));
  if (!part.ok()) return Told(part.status());
  return part;
}

absl::Status StagingArea::Publish(PartFile& part, const std::string& sha256) {
  const absl::StatusOr<FileDress> dress = deployed_.Dress();
  if (!dress.ok())
    return absl::UnavailableError(absl::StrCat("cannot look at ", target_, ": ", dress.status().message()));
  // First its name: a part that a crash left as somebody else's could be held locked by them.
  if (absl::Status published = part.PublishAs(At(StagedName(sha256))); !published.ok()) return Told(published);
  int error = PutOn(*dress, part.fd());
  if (error == 0 && fsync(part.fd()) < 0) error = errno;
  if (error != 0) return Problem("set owner and mode of", StagedName(sha256), error);
  memory_->Know(part.fd(), sha256);
  return absl::OkStatus();
}

absl::Status StagingArea::KeepInPlace(const std::string& sha256, const WriteCall& write) {
  if (IsInPlace(sha256)) return absl::OkStatus();
  const absl::StatusOr<std::string> there = HashStaged(sha256);
  if (there.ok() && *there == sha256) return absl::OkStatus();
  if (!there.ok() && !absl::IsNotFound(there.status())) return there.status();
  return Copy(deployed_.fd(), sha256, write);
}

absl::Status StagingArea::MakeReady(const std::string& sha256, const WriteCall& write) {
  if (IsInPlace(sha256)) return absl::OkStatus();
  const absl::StatusOr<UniqueFd> staged = OpenStaged(sha256);
  if (!staged.ok()) return staged.status();
  struct stat about;
  if (fstat(staged->get(), &about) < 0) return Problem("look at", StagedName(sha256), errno);
  // The name that a link led to.
  std::error_code error;
  if (std::filesystem::remove_all(At(sha256), error) > 0 && !error) {
    KnowStill(sha256, about);
    if (fstat(staged->get(), &about) < 0) return Problem("look at", StagedName(sha256), errno);
  }
  const absl::StatusOr<FileDress> wanted = deployed_.Dress();
  const absl::StatusOr<FileDress> dress = DressOf(staged->get());
  if (!wanted.ok() || !dress.ok()) {
    return absl::UnavailableError(
        absl::StrCat("cannot see whose ", target_, " is: ", (wanted.ok() ? dress : wanted).status().message()));
  }
  if (about.st_nlink == 1 && wanted->IsMetBy(*dress)) return absl::OkStatus();
  // Version 0.1 gave what was in place a second name here, whatever that was.
  const absl::StatusOr<UniqueFd> read =
      OpenAgainFor(deployed_.others(), staged->get(), absl::StrCat("the kept archive ", sha256));
  if (!read.ok()) return read.status();
  return Copy(read->get(), sha256, write);
}

absl::Status StagingArea::BeingChanged() const {
  return absl::AbortedError(absl::StrCat(target_, " is being changed; try again"));
}

absl::Status StagingArea::Copy(int from, const std::string& sha256, const WriteCall& write) {
  struct stat before;
  struct stat after;
  if (fstat(from, &before) < 0) return Problem("copy to", StagedName(sha256), errno);
  const absl::StatusOr<std::unique_ptr<PartFile>> part = OpenPart(sha256, write);
  if (!part.ok()) return part.status();
  absl::Status copied = Fill(**part, from, static_cast<uint64_t>(before.st_size));
  if (copied.ok()) {
    // Its digest was found before the copy began.
    const absl::StatusOr<std::string> hash = memory_->HashOf(from, target_);
    const bool same = hash.ok() && *hash == sha256 && fstat(from, &after) == 0 &&
                      DigestCache::KeyOf(before) == DigestCache::KeyOf(after);
    if (!same) copied = BeingChanged();
  }
  if (copied.ok()) copied = Publish(**part, sha256);
  if (copied.ok()) return copied;
  const absl::Status discarded = (*part)->Discard();
  return Told(discarded.ok() ? copied : discarded);
}

absl::Status StagingArea::Fill(PartFile& part, int from, uint64_t size) const {
  if (absl::Status cut = part.Truncate(0); !cut.ok()) return cut;
  if (part.Share(from)) return part.size() == size ? absl::OkStatus() : BeingChanged();
  if (absl::Status room = CheckRoom(size, " to keep the deployed archive"); !room.ok()) return room;
  while (part.size() < size) {
    const absl::StatusOr<std::string> piece = ReadAt(from, target_, part.size(), kCopiedAtOnce);
    if (!piece.ok()) return piece.status();
    if (piece->empty()) return BeingChanged();
    if (absl::Status written = part.Append(*piece); !written.ok()) return written;
  }
  return absl::OkStatus();
}

void StagingArea::KnowStill(const std::string& sha256, const struct stat& before) {
  struct stat now;
  const absl::StatusOr<UniqueFd> file = OpenStaged(sha256);
  if (file.ok() && fstat(file->get(), &now) == 0 && IsUnchanged(before, now)) memory_->Know(file->get(), sha256);
}

absl::StatusOr<std::string> StagingArea::NameStaged(const std::string& sha256) const {
  const std::string name = NameForJetty();
  const UniqueFd folder = OpenOrMake(directory_.get(), sha256.c_str(), /*make=*/true);
  if (!folder.ok()) return Problem("make", sha256, errno);
  const bool named = linkat(directory_.get(), StagedName(sha256).c_str(), folder.get(), name.c_str(), 0) == 0;
  if ((!named && errno != EEXIST) || fsync(folder.get()) < 0) return Problem("make", sha256 + "/" + name, errno);
  return absl::StrCat(kStagingFolder, "/", name_, "/", sha256, "/", name);
}

absl::Status StagingArea::PrepareSwitch(const std::string& sha256) {
  const std::string staged = StagedName(sha256);
  if (unlinkat(directory_.get(), kNext, 0) < 0 && errno != ENOENT) return Problem("remove", kNext, errno);
  // Jetty unpacks an archive again only where it is newer than what it has unpacked of the one before.
  if (utimensat(directory_.get(), staged.c_str(), nullptr, AT_SYMLINK_NOFOLLOW) < 0 ||
      fstatat(directory_.get(), staged.c_str(), &next_, AT_SYMLINK_NOFOLLOW) < 0) {
    return Problem("set the time of", staged, errno);
  }
  if (deployed_.kind() == DeployedArchive::Kind::kLink) {
    const absl::StatusOr<std::string> leads_to = NameStaged(sha256);
    if (!leads_to.ok()) return leads_to.status();
    const struct stat& like = deployed_.about_link();
    if (symlinkat(leads_to->c_str(), directory_.get(), kNext) < 0) return Problem("make", kNext, errno);
    if (fchownat(directory_.get(), kNext, like.st_uid, like.st_gid, AT_SYMLINK_NOFOLLOW) < 0) {
      return Problem("set the owner of", kNext, errno);
    }
  } else if (linkat(directory_.get(), staged.c_str(), directory_.get(), kNext, 0) < 0) {
    return Problem("make", kNext, errno);
  }
  return Told(SyncDirectoryOf(At(kNext)));
}

void StagingArea::AbandonSwitch() const { unlinkat(directory_.get(), kNext, 0); }

absl::Status StagingArea::DoSwitch(const std::string& sha256, const std::string& previous) {
  if (renameat(directory_.get(), kNext, deployed_.directory(), name_.c_str()) < 0) {
    return DiskProblem("replace", target_, errno);
  }
  if (fsync(deployed_.directory()) < 0) return DiskProblem("sync what holds", target_, errno);
  KnowStill(sha256, next_);
  if (!previous.empty()) KnowStill(previous, deployed_.about());
  return absl::OkStatus();
}

absl::Status StagingArea::RemoveStaged(const std::string& sha256) const {
  std::error_code error;
  if (std::filesystem::remove_all(At(sha256), error); error) return Problem("remove", sha256, error.value());
  if (absl::Status removed = RemoveFile(At(StagedName(sha256))); !removed.ok()) return Told(removed);
  return Told(RemoveFile(At(sha256 + kPartSuffix)));
}

absl::Status StagingArea::Prune(const std::string& sha256, const std::string& in_place, std::size_t keep) const {
  std::vector<std::pair<absl::Time, std::string>> others;  // when its name or place changed last
  std::error_code error;
  for (const std::filesystem::path& entry : PathsIn(Reached(directory_.get()), &error)) {
    const std::string name = entry.filename().string();
    if (absl::EndsWith(name, kPartSuffix)) {
      if (absl::Status removed = RemoveLeftPart(name); !removed.ok()) return removed;
    }
    if (!absl::EndsWith(name, kSuffix)) continue;
    const std::string digest = name.substr(0, name.size() - std::strlen(kSuffix));
    struct stat about;
    if (!IsSha256Hex(digest) || digest == sha256 || digest == in_place) continue;
    if (fstatat(directory_.get(), name.c_str(), &about, AT_SYMLINK_NOFOLLOW) < 0) continue;
    others.emplace_back(absl::TimeFromTimespec(about.st_ctim), digest);
  }
  if (error) return Problem("list", "", error.value());
  std::sort(others.rbegin(), others.rend());
  for (std::size_t i = keep; i < others.size(); ++i) {
    if (absl::Status removed = RemoveStaged(others[i].second); !removed.ok()) return removed;
  }
  return absl::OkStatus();
}

absl::Status StagingArea::RemoveLeftPart(const std::string& name) const {
  const absl::StatusOr<std::unique_ptr<PartFile>> part = PartFile::Open(At(name));
  // Somebody is fetching it.
  if (absl::IsAborted(part.status())) return absl::OkStatus();
  return Told(part.ok() ? (*part)->Discard() : part.status());
}

absl::Status StagingArea::Lock(absl::Duration patience) {
  if (lock_.ok()) return deployed_.Look();
  // Not the directory: whoever may read a file may lock it, and hold an act up for good.
  UniqueFd lock(openat(directory_.get(), kLock, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600));
  if (!lock.ok()) return Problem("open", kLock, errno);
  for (absl::Duration waited; flock(lock.get(), LOCK_EX | LOCK_NB) < 0; waited += kLockPause) {
    if (errno != EWOULDBLOCK && errno != EINTR) return Problem("lock", kLock, errno);
    if (waited >= patience) {
      return absl::AbortedError(absl::StrCat("another act on ", target_, " has been running for ",
                                             absl::FormatDuration(patience), "; try again when it has ended"));
    }
    absl::SleepFor(kLockPause);
  }
  lock_ = std::move(lock);
  return deployed_.Look();
}

}  // namespace jettyfleet
