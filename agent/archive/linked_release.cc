#include "agent/archive/linked_release.h"

#include <fcntl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/archive/allowed_targets.h"
#include "agent/archive/release_users.h"
#include "agent/guarded/file_attributes.h"
#include "common/archive/part_file.h"

namespace jettyfleet {
namespace {

namespace fs = std::filesystem;

constexpr char kNextLink[] = "next";
constexpr std::size_t kDigitsInName = 12;

// Gives a link the SELinux context that it would have if it were created in `directory`.
bool CopyContext(int directory, const std::string& link) {
  const std::string context = ReadFileAttributes(directory).value_or(FileAttributes()).selinux_context;
  return context.empty() || lsetxattr(link.c_str(), "security.selinux", context.data(), context.size(), 0) == 0;
}

absl::Status TreeInWebapps(const std::string& target) {
  return absl::FailedPreconditionError(
      absl::StrCat(target,
                   " is in webapps, where the server would also deploy every earlier release that is kept. Either roll "
                   "the directory out as a configuration, or move it out of webapps. If you move it, point a context "
                   "file at a symbolic link to the directory"));
}

}  // namespace

uint64_t InodeAt(int directory, const std::string& name) {
  struct stat about = {};
  return fstatat(directory, name.c_str(), &about, AT_SYMLINK_NOFOLLOW) == 0 ? about.st_ino : 0;
}

absl::StatusOr<LinkPlace> LinkPlace::Open(const std::string& target, const StagerPlaces& places) {
  absl::StatusOr<GuardedDirectory> parent = OpenGuardedDirectory(fs::path(target).parent_path());
  if (!parent.ok()) return parent.status();
  absl::StatusOr<KeptDirectory> kept = KeptDirectory::Open(target, parent->fd.get(), places.releases, /*create=*/true);
  if (!kept.ok()) return kept.status();
  return LinkPlace{*std::move(parent), *std::move(kept)};
}

LinkedRelease::LinkedRelease(const PartRequest& request, StagerPlaces places, LinkPlace place)
    : request_(request),
      target_(request.target),
      places_(std::move(places)),
      parent_(std::move(place.parent)),
      kept_(std::move(place.kept)) {}

absl::Status LinkedRelease::Lock() {
  const absl::Status locked = kept_.Lock();
  return locked.ok() ? ReadLink() : locked;
}

bool LinkedRelease::HasRightType(int fd) const {
  struct stat about = {};
  return fstat(fd, &about) == 0 && (is_tree() ? S_ISDIR(about.st_mode) : S_ISREG(about.st_mode));
}

absl::Status LinkedRelease::ReadLink() {
  deployed_ = UniqueFd();
  const std::string target = target_;
  const fs::path link = DescriptorPath(parent_.fd.get()) / target_.filename();
  if (lstat(link.c_str(), &about_link_) < 0) {
    return errno == ENOENT && is_tree() ? absl::OkStatus() : DiskProblem("examine", target, errno);
  }
  if (S_ISDIR(about_link_.st_mode)) {
    if (target_.parent_path().filename() == "webapps") return TreeInWebapps(target);
    return absl::FailedPreconditionError(
        absl::StrCat(target,
                     " is a directory, but a release of kind 'tree' is deployed by switching a symbolic link; rename "
                     "the directory on each node, and make ",
                     target, " a symbolic link to it"));
  }
  absl::StatusOr<UniqueFd> opened = OpenGuardedFile(parent_, target);
  if (absl::IsNotFound(opened.status())) {
    return absl::FailedPreconditionError(absl::StrCat(target, " is a broken link; repair it first"));
  }
  if (!opened.ok()) return opened.status();
  std::error_code error;
  link_text_ = fs::read_symlink(link, error);
  if (error || !HasRightType(opened->get())) {
    return absl::FailedPreconditionError(absl::StrCat(target, " is not a link to a ", is_tree() ? "directory" : "file",
                                                      ", but the archive was pushed as a ", is_tree() ? "tree" : "file",
                                                      "; give another --target, or push it with another --kind"));
  }
  deployed_ = *std::move(opened);
  return absl::OkStatus();
}

absl::StatusOr<UniqueFd> LinkedRelease::OpenReleaseDirectory() const {
  const std::string of_link = RealPathOf(parent_.fd.get());
  const std::string path = deployed_.ok() ? fs::path(RealPathOf(deployed_.get())).parent_path().string() : of_link;
  if (is_tree() && fs::path(path).filename() == "webapps") return TreeInWebapps(target_);
  // Opening a guarded directory follows only the links that nobody but root can replace.
  const absl::StatusOr<GuardedDirectory> named =
      OpenGuardedDirectory(is_tree() ? target_ / ".." : (of_link / fs::path(link_text_)).parent_path());
  const bool is_chosen_by_root = parent_.others == nullptr && named.ok() && RealPathOf(named->fd.get()) == path;
  if (!is_chosen_by_root && !IsInFolders(path, {of_link}) && !IsInFolders(path, places_.archives_below)) {
    return absl::FailedPreconditionError(absl::StrCat(target_.string(), " is a link into ", path,
                                                      ", and users other than root can change where the link points",
                                                      HowToAllow(path)));
  }
  absl::StatusOr<GuardedDirectory> directory = OpenGuardedDirectory(path);
  if (!directory.ok()) return directory.status();
  return std::move(directory->fd);
}

absl::Status LinkedRelease::KeepInPlace(const std::string& in_place) {
  if (in_place.empty()) return absl::OkStatus();
  kept_.ClearOnlyStaged(in_place);
  const std::string real_path = RealPathOf(deployed_.get());
  const std::optional<LinkRecord> known = ReadLinkRecord(kept_, in_place);
  if (known.has_value() && known->real_path == real_path) return MarkLinkRecordAsUsed(kept_, in_place);
  return WriteLinkRecord(kept_, {.sha256 = in_place, .real_path = real_path, .link_text = link_text_});
}

absl::StatusOr<std::unique_ptr<WorkDirectory>> LinkedRelease::CreateWorkDirectory() const {
  absl::StatusOr<UniqueFd> directory = OpenReleaseDirectory();
  if (!directory.ok()) return directory.status();
  return WorkDirectory::Create(*std::move(directory), kept_);
}

UniqueFd LinkedRelease::OpenRelease(const fs::path& path) const {
  const absl::StatusOr<GuardedDirectory> directory = OpenGuardedDirectory(path.parent_path());
  if (!directory.ok()) return UniqueFd();
  absl::StatusOr<UniqueFd> release = OpenGuardedFile(*directory, path);
  // A link that has taken the release's name must not lead root into another directory.
  const bool is_right = release.ok() && HasRightType(release->get()) &&
                        (directory->others == nullptr || RealPathOf(release->get()) == path);
  return is_right ? *std::move(release) : UniqueFd();
}

LinkRecord LinkedRelease::NewRecord(int directory, uint64_t inode) const {
  const std::string stem = is_tree() ? target_.filename() : target_.stem();
  const std::string suffix = is_tree() ? "" : target_.extension().string();
  const std::string base = absl::StrCat(stem, "-", request_.sha256.substr(0, kDigitsInName));
  std::string name = base + suffix;
  for (int number = 2; InodeAt(directory, name) != 0 || InodeAt(directory, name + kParkedSuffix) != 0; ++number) {
    name = absl::StrCat(base, "-", number, suffix);
  }
  const fs::path path = fs::path(RealPathOf(directory)) / name;
  const bool is_beside_link = RealPathOf(directory) == RealPathOf(parent_.fd.get());
  return {request_.sha256, inode, path, is_beside_link ? name : path.string(), absl::ToUnixMicros(absl::Now())};
}

absl::Status LinkedRelease::Publish(const WorkDirectory& work, const std::string& item, const std::string& name,
                                    const LinkRecord& record) const {
  if (syncfs(work.fd()) < 0) return DiskProblem("sync", record.real_path, errno);
  // The record comes first: without its release it is ignored, but a release without it would never be removed.
  if (absl::Status recorded = WriteLinkRecord(kept_, record); !recorded.ok()) return recorded;
  const bool is_named =
      renameat(work.fd(), item.c_str(), work.parent(), name.c_str()) == 0 && fsync(work.parent()) == 0;
  return is_named ? absl::OkStatus() : DiskProblem("create", record.real_path, errno);
}

std::string LinkedRelease::FindUser(const fs::path& path) const {
  return FindUserOfRelease(path, {RealPathOf(parent_.fd.get()), path.parent_path(), RealPathOf(deployed_.get())});
}

void LinkedRelease::NoteRetirement(const LinkRecord& record) {
  if (kept_.IsOnlyStaged(record.sha256)) never_served_.insert(record.real_path);
}

bool LinkedRelease::IsInScope(const LinkRecord& record, const RemovalScope& scope) const {
  return scope.includes_served || never_served_.contains(record.real_path);
}

void LinkedRelease::RecoverLinkRecord(absl::FunctionRef<bool(const LinkRecord&)> matches_digest) {
  if (ReadLinkRecord(kept_, request_.sha256).has_value()) return;
  const fs::path directory = fs::path(RealPathOf(deployed_.get())).parent_path();
  for (const KeptDirectory& earlier : kept_.untrusted()) {
    const std::optional<LinkRecord> found = ReadLinkRecord(earlier, request_.sha256);
    if (!found.has_value() || found->real_path.parent_path() != directory || !matches_digest(*found)) continue;
    // Nothing else in that record is believed. Without an inode, the release counts as the site's and is never removed.
    const bool is_beside_link = directory == RealPathOf(parent_.fd.get());
    const LinkRecord record = {.sha256 = request_.sha256,
                               .real_path = found->real_path,
                               .link_text = is_beside_link ? found->real_path.filename() : found->real_path};
    if (absl::Status written = WriteLinkRecord(kept_, record); !written.ok()) remarks_.emplace_back(written.message());
    return;
  }
}

absl::StatusOr<std::vector<std::string>> LinkedRelease::OtherReleases() {
  const absl::StatusOr<std::string> in_place = HashInPlace();
  if (!in_place.ok()) return in_place.status();
  std::vector<std::string> others;
  for (const LinkRecord& record : ReadLinkRecords(kept_)) {
    if (record.inode == 0 || record.sha256 == request_.sha256 || record.sha256 == *in_place) continue;
    others.push_back(record.sha256);
  }
  return others;
}

absl::Status LinkedRelease::PrepareLink(const LinkRecord& record) {
  // The site's text may pass through another link, which leads elsewhere by now.
  std::error_code error;
  const bool text_holds = fs::weakly_canonical(target_.parent_path() / record.link_text, error) == record.real_path;
  const std::string text = text_holds ? record.link_text : record.real_path.string();
  Abandon();
  const std::string next = kept_.At(kNextLink);
  const bool is_ready = symlink(text.c_str(), next.c_str()) == 0 &&
                        (!deployed_.ok() || lchown(next.c_str(), about_link_.st_uid, about_link_.st_gid) == 0) &&
                        CopyContext(parent_.fd.get(), next) && fsync(kept_.fd()) == 0;
  return is_ready ? absl::OkStatus() : DiskProblem("create a link in", kept_.path(), errno);
}

void LinkedRelease::Abandon() { unlinkat(kept_.fd(), kNextLink, 0); }

absl::Status LinkedRelease::PutLink() {
  if (InodeAt(kept_.fd(), kNextLink) == 0)
    return absl::NotFoundError(absl::StrCat("no link is ready in ", kept_.path()));
  const int parent = parent_.fd.get();
  const bool switched = renameat(kept_.fd(), kNextLink, parent, target_.filename().c_str()) == 0 && fsync(parent) == 0;
  return switched ? absl::OkStatus() : DiskProblem("replace", target_, errno);
}

}  // namespace jettyfleet
