#include "agent/archive/linked_release.h"

#include <fcntl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "agent/archive/allowed_targets.h"
#include "agent/archive/site_links.h"
#include "agent/archive/tree_permissions.h"
#include "agent/guarded/credentials.h"
#include "common/archive/archive_content.h"
#include "common/archive/part_file.h"
#include "common/archive/release_kind.h"
#include "common/file.h"
#include "common/run_command.h"
#include "common/sha256.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

namespace fs = std::filesystem;

constexpr char kRecordSuffix[] = ".link";
constexpr char kNextLink[] = "next";
constexpr char kWorkItem[] = "release";
constexpr std::size_t kMaxRecordBytes = 16 << 10;
constexpr std::size_t kDigitsInName = 12;
constexpr absl::Duration kRemovalTimeout = absl::Minutes(10);

// An application may still write in its old tree. rm follows no link there, and leaves alone what is mounted there.
absl::Status RemoveWorkItem(int work) {
  const std::string path = absl::StrCat("/proc/", getpid(), "/fd/", work, "/", kWorkItem);
  const CommandOutput ran = RunCommand({"rm", "-rf", "--one-file-system", "--", path}, kRemovalTimeout);
  if (!ran.status.ok() || ran.exit_code == 0) return ran.status;
  return absl::UnavailableError(
      absl::StrCat("cannot remove ", RealPathOf(work), ": ", OneLine(ran.err), "; remove it manually"));
}

// Calls `use` with an empty directory in `parent` that only root can enter, and removes it afterwards. Its name is
// fixed, so that the next call removes what a power cut has left.
absl::Status InWorkDirectory(int parent, const KeptDirectory& kept, absl::FunctionRef<absl::Status(int work)> use) {
  const std::string name = absl::StrCat(".jettyfleet-", fs::path(kept.path()).filename().string());
  const absl::StatusOr<UniqueFd> work = OpenPrivateDirectory(parent, name, 0700);
  if (!work.ok()) return work.status();
  struct stat about = {};
  if (fstat(work->get(), &about) < 0 || (about.st_mode & 0077) != 0) {
    return absl::FailedPreconditionError(
        absl::StrCat(RealPathOf(work->get()), " is accessible to other users; remove it"));
  }
  absl::Status status = RemoveWorkItem(work->get());
  if (status.ok()) status = use(work->get());
  status.Update(RemoveWorkItem(work->get()));
  unlinkat(parent, name.c_str(), AT_REMOVEDIR);
  return status;
}

// Gives a link the SELinux context that it would have if it were created in `directory`.
bool CopyContext(int directory, const std::string& link) {
  const std::string context = DressOf(directory).value_or(FileDress()).context;
  return context.empty() || lsetxattr(link.c_str(), "security.selinux", context.data(), context.size(), 0) == 0;
}

bool IsLogOrTemporary(const fs::path& path) {
  constexpr absl::string_view kNames[] = {"log", "logs", "temp", "tmp", "work"};
  const std::string name = path.filename();
  return absl::c_linear_search(kNames, name) || absl::EndsWith(name, ".log") || absl::EndsWith(name, ".pid");
}

// Returns true if a file in `tree`, other than a log or a temporary one, may have been written after `since`.
bool MayHaveNewData(const fs::path& tree, absl::Time since) {
  std::error_code error;
  for (fs::recursive_directory_iterator entry(tree, error), end; !error && entry != end; entry.increment(error)) {
    struct stat about = {};
    if (IsLogOrTemporary(entry->path())) {
      entry.disable_recursion_pending();
    } else if (lstat(entry->path().c_str(), &about) < 0 ||
               (S_ISREG(about.st_mode) && absl::TimeFromTimespec(about.st_ctim) > since)) {
      return true;
    }
  }
  return static_cast<bool>(error);
}

absl::Status TreeInWebapps(const std::string& target) {
  return absl::FailedPreconditionError(
      absl::StrCat(target,
                   " is in webapps, where the server would also deploy every earlier release that is kept. Either roll "
                   "the directory out as a configuration, or move it out of webapps. If you move it, point a context "
                   "file at a symbolic link to the directory"));
}

// Returns 0 if there is no such file.
uint64_t InodeAt(int directory, const std::string& name) {
  struct stat about = {};
  return fstatat(directory, name.c_str(), &about, AT_SYMLINK_NOFOLLOW) == 0 ? about.st_ino : 0;
}

// Spring Boot's launch script reads its settings from this file beside the real jar.
fs::path LaunchSettingsOf(int directory, const fs::path& jar) {
  return DescriptorPath(directory) / jar.filename().replace_extension(".conf");
}

// Gives the file `name` the launch settings of `previous`, if that has any.
absl::Status LinkLaunchSettings(int directory, const fs::path& previous, const std::string& name) {
  const fs::path settings = LaunchSettingsOf(directory, previous);
  if (!IsJarPath(previous.string()) || InodeAt(directory, settings.filename()) == 0) return absl::OkStatus();
  std::error_code no_link;
  fs::path text = fs::read_symlink(settings, no_link);
  if (no_link) text = settings.filename();
  if (symlink(text.c_str(), LaunchSettingsOf(directory, name).c_str()) == 0 || errno == EEXIST) return absl::OkStatus();
  return DiskProblem("link the settings of", previous, errno);
}

}  // namespace

bool IsLinkedRelease(v1::ReleaseKind kind, const std::string& target) {
  std::error_code error;
  return kind == v1::RELEASE_KIND_TREE ||
         (kind == v1::RELEASE_KIND_FILE && !IsWarPath(target) && fs::is_symlink(target, error));
}

LinkedRelease::LinkedRelease(const std::string& target, bool is_tree, std::string sha256, StagerPlaces places,
                             GuardedDirectory parent, KeptDirectory kept)
    : target_(target),
      is_tree_(is_tree),
      sha256_(std::move(sha256)),
      places_(std::move(places)),
      parent_(std::move(parent)),
      kept_(std::move(kept)),
      digests_(kept_.At("digests")) {
  for (const Record& record : ReadRecords()) {
    struct stat about = {};
    if (lstat(record.real_path.c_str(), &about) == 0) digests_.Retain(about);
  }
}

absl::StatusOr<std::unique_ptr<LinkedRelease>> LinkedRelease::Open(const std::string& target, v1::ReleaseKind kind,
                                                                   const std::string& sha256,
                                                                   const StagerPlaces& places) {
  absl::StatusOr<GuardedDirectory> parent = OpenGuardedDirectory(fs::path(target).parent_path());
  if (!parent.ok()) return parent.status();
  absl::StatusOr<KeptDirectory> kept = KeptDirectory::Open(target, parent->fd.get(), places.releases, /*create=*/true);
  if (!kept.ok()) return kept.status();
  std::unique_ptr<LinkedRelease> release(
      new LinkedRelease(target, kind == v1::RELEASE_KIND_TREE, sha256, places, *std::move(parent), *std::move(kept)));
  if (absl::Status read = release->ReadLink(); !read.ok()) return read;
  return release;
}

absl::Status LinkedRelease::Lock() {
  const absl::Status locked = kept_.Lock();
  return locked.ok() ? ReadLink() : locked;
}

bool LinkedRelease::HasRightType(int fd) const {
  struct stat about = {};
  return fstat(fd, &about) == 0 && (is_tree_ ? S_ISDIR(about.st_mode) : S_ISREG(about.st_mode));
}

absl::Status LinkedRelease::ReadLink() {
  deployed_ = UniqueFd();
  const std::string target = target_;
  const fs::path link = DescriptorPath(parent_.fd.get()) / target_.filename();
  if (lstat(link.c_str(), &about_link_) < 0) {
    return errno == ENOENT && is_tree_ ? absl::OkStatus() : DiskProblem("examine", target, errno);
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
    return absl::FailedPreconditionError(absl::StrCat(target, " is not a link to a ", is_tree_ ? "directory" : "file",
                                                      ", but the archive was pushed as a ", is_tree_ ? "tree" : "file",
                                                      "; give another --target, or push it with another --kind"));
  }
  deployed_ = *std::move(opened);
  return absl::OkStatus();
}

std::string LinkedRelease::RecordPath(const std::string& sha256) const { return kept_.At(sha256 + kRecordSuffix); }

std::optional<LinkedRelease::Record> LinkedRelease::ReadRecord(const std::string& sha256) const {
  const std::string text = ReadSmallFile(RecordPath(sha256), kMaxRecordBytes).value_or("");
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  Record record{.sha256 = sha256};
  struct stat about = {};
  if (lines.size() != 5 || !absl::SimpleAtoi(lines[3], &record.installed_at_us) ||
      !absl::SimpleAtoi(lines[0], &record.inode))
    return std::nullopt;
  if (stat(RecordPath(sha256).c_str(), &about) < 0) return std::nullopt;
  record.real_path = lines[1];
  record.link_text = lines[2];
  record.deployed_at = absl::TimeFromTimespec(about.st_mtim);
  return record;
}

std::vector<LinkedRelease::Record> LinkedRelease::ReadRecords() const {
  std::vector<Record> records;
  for (const fs::path& entry : PathsIn(kept_.At(""))) {
    if (entry.extension() != kRecordSuffix || !IsSha256Hex(entry.stem().string())) continue;
    if (std::optional<Record> record = ReadRecord(entry.stem())) records.push_back(*std::move(record));
  }
  absl::c_sort(records, [](const Record& one, const Record& other) { return one.deployed_at > other.deployed_at; });
  return records;
}

absl::Status LinkedRelease::WriteRecord(const Record& record) const {
  const std::string text = absl::StrCat(record.inode, "\n", record.real_path.string(), "\n", record.link_text, "\n",
                                        record.installed_at_us, "\n");
  if (absl::c_count(text, '\n') != 4) {
    return absl::FailedPreconditionError(
        absl::StrCat(target_.string(), " points to a path with a line break; rename it"));
  }
  return kept_.WithRealPaths(ReplaceFile(RecordPath(record.sha256), text));
}

absl::StatusOr<std::string> LinkedRelease::HashInPlace() {
  if (!deployed_.ok()) return std::string();
  if (!is_tree_) return digests_.HashOf(deployed_.get(), target_);
  const std::string real_path = RealPathOf(deployed_.get());
  for (const Record& record : ReadRecords()) {
    if (record.real_path == real_path) return record.sha256;
  }
  return Sha256Hex(real_path);
}

bool LinkedRelease::IsStaged() {
  const std::optional<Record> record = ReadRecord(sha256_);
  if (!record.has_value()) return false;
  const absl::StatusOr<GuardedDirectory> directory = OpenGuardedDirectory(record->real_path.parent_path());
  if (!directory.ok()) return false;
  const absl::StatusOr<UniqueFd> release = OpenGuardedFile(*directory, record->real_path);
  if (!release.ok() || !HasRightType(release->get())) return false;
  return is_tree_ || digests_.HashOf(release->get(), record->real_path).value_or("") == sha256_;
}

absl::Status LinkedRelease::KeepInPlace(const std::string& in_place) {
  if (in_place.empty()) return absl::OkStatus();
  const std::string real_path = RealPathOf(deployed_.get());
  const std::optional<Record> known = ReadRecord(in_place);
  if (!known.has_value() || known->real_path != real_path) return WriteRecord({in_place, 0, real_path, link_text_});
  // Only the time is renewed, which needs no space on a full disk.
  if (utimensat(AT_FDCWD, RecordPath(in_place).c_str(), nullptr, 0) == 0) return absl::OkStatus();
  return DiskProblem("update a record in", kept_.path(), errno);
}

absl::StatusOr<UniqueFd> LinkedRelease::OpenReleaseDirectory() const {
  const std::string of_link = RealPathOf(parent_.fd.get());
  const std::string path = deployed_.ok() ? fs::path(RealPathOf(deployed_.get())).parent_path().string() : of_link;
  if (is_tree_ && fs::path(path).filename() == "webapps") return TreeInWebapps(target_);
  // Opening a guarded directory follows only the links that nobody but root can replace.
  const absl::StatusOr<GuardedDirectory> named =
      OpenGuardedDirectory(is_tree_ ? target_ / ".." : (of_link / fs::path(link_text_)).parent_path());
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

std::string LinkedRelease::UnusedName(int directory) const {
  const std::string stem = is_tree_ ? target_.filename() : target_.stem();
  const std::string suffix = is_tree_ ? "" : target_.extension().string();
  const std::string base = absl::StrCat(stem, "-", sha256_.substr(0, kDigitsInName));
  std::string name = base + suffix;
  for (int number = 2; InodeAt(directory, name) != 0; ++number) name = absl::StrCat(base, "-", number, suffix);
  return name;
}

absl::StatusOr<std::string> LinkedRelease::BuildTree(int archive, int work, int directory) const {
  const absl::StatusOr<UniqueFd> unpacked = OpenPrivateDirectory(work, kWorkItem, 0755);
  if (!unpacked.ok()) return unpacked.status();
  const absl::StatusOr<std::string> top = places_.unpack(archive, unpacked->get());
  if (!top.ok()) {
    return absl::Status(top.status().code(),
                        absl::StrCat("unpacking in ", RealPathOf(directory), " failed: ", top.status().message()));
  }
  const UniqueFd tree(openat(unpacked->get(), top->c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!tree.ok()) return DiskProblem("open", "the unpacked tree", errno);
  if (deployed_.ok()) {
    if (absl::Status copied = CopySiteLinks(deployed_.get(), tree.get()); !copied.ok()) return copied;
  }
  if (absl::Status set = InheritPermissions(tree.get(), deployed_.get(), directory); !set.ok()) return set;
  return *top == "." ? kWorkItem : absl::StrCat(kWorkItem, "/", *top);
}

absl::StatusOr<std::string> LinkedRelease::BuildFile(int archive, int work) const {
  std::error_code error;
  fs::copy_file(DescriptorPath(archive), fs::path(DescriptorPath(work)) / kWorkItem, error);
  if (error) return DiskProblem("copy the release to", RealPathOf(work), error.value());
  const UniqueFd file(openat(work, kWorkItem, O_RDONLY | O_CLOEXEC));
  if (absl::Status set = InheritPermissions(file.get(), deployed_.get(), work); !set.ok()) return set;
  return kWorkItem;
}

absl::Status LinkedRelease::Install(int archive, int directory) {
  return InWorkDirectory(directory, kept_, [&](int work) {
    const absl::StatusOr<std::string> built = is_tree_ ? BuildTree(archive, work, directory) : BuildFile(archive, work);
    if (!built.ok()) return built.status();
    const std::string name = UnusedName(directory);
    const std::string path = fs::path(RealPathOf(directory)) / name;
    if (absl::Status linked = LinkLaunchSettings(directory, RealPathOf(deployed_.get()), name); !linked.ok()) {
      return linked;
    }
    if (syncfs(work) < 0) return DiskProblem("sync", path, errno);
    // The record comes first: without its release it is ignored, but a release without it would never be removed.
    const bool is_beside_link = RealPathOf(directory) == RealPathOf(parent_.fd.get());
    absl::Status recorded = WriteRecord(
        {sha256_, InodeAt(work, *built), path, is_beside_link ? name : path, absl::ToUnixMicros(absl::Now())});
    if (!recorded.ok()) return recorded;
    const bool is_named = renameat(work, built->c_str(), directory, name.c_str()) == 0 && fsync(directory) == 0;
    return is_named ? absl::OkStatus() : DiskProblem("create", path, errno);
  });
}

absl::Status LinkedRelease::Remove(const Record& record) const {
  const absl::StatusOr<GuardedDirectory> directory = OpenGuardedDirectory(record.real_path.parent_path());
  const std::string name = record.real_path.filename();
  // A file that somebody has overwritten through the link has a second record, under its new digest.
  const auto has_same_path = [&record](const Record& other) { return other.real_path == record.real_path; };
  const bool has_data = is_tree_ && MayHaveNewData(record.real_path, absl::FromUnixMicros(record.installed_at_us));
  if (record.inode != 0 && directory.ok() && InodeAt(directory->fd.get(), name) == record.inode &&
      absl::c_count_if(ReadRecords(), has_same_path) == 1 && !has_data) {
    // The rename ensures that a release under its own name is always complete.
    absl::Status removed = InWorkDirectory(directory->fd.get(), kept_, [&](int work) {
      const bool moved = renameat(directory->fd.get(), name.c_str(), work, kWorkItem) == 0 && fsync(work) == 0;
      return moved ? absl::OkStatus() : DiskProblem("remove", record.real_path, errno);
    });
    if (!removed.ok()) return removed;
    const fs::path settings = LaunchSettingsOf(directory->fd.get(), name);
    if (std::error_code error; !is_tree_ && fs::is_symlink(settings, error)) unlink(settings.c_str());
  }
  return kept_.WithRealPaths(RemoveFile(RecordPath(record.sha256)));
}

absl::Status LinkedRelease::Prune(const std::string& in_place, std::size_t keep) {
  absl::Status status;
  std::size_t others = 0;
  for (const Record& record : ReadRecords()) {
    if (record.inode == 0 || record.sha256 == sha256_ || record.sha256 == in_place) continue;
    if (++others > keep) status.Update(Remove(record));
  }
  for (const fs::path& entry : PathsIn(kept_.At(""))) {
    if (entry.extension() == ".part") status.Update(kept_.WithRealPaths(RemoveFile(entry)));
  }
  return status;
}

absl::Status LinkedRelease::Drop() {
  const std::optional<Record> record = ReadRecord(sha256_);
  return record.has_value() ? Remove(*record) : absl::OkStatus();
}

absl::Status LinkedRelease::Prepare(const std::string& in_place) {
  const std::optional<Record> record = ReadRecord(sha256_);
  if (!record.has_value() || !IsStaged()) {
    return absl::FailedPreconditionError(absl::StrCat(sha256_, " has not been fetched to this node, or was removed"));
  }
  if (absl::Status kept = KeepInPlace(in_place); !kept.ok()) return kept;
  // The site's text may pass through another link, which leads elsewhere by now.
  std::error_code error;
  const bool text_holds = fs::canonical(target_.parent_path() / record->link_text, error) == record->real_path;
  const std::string text = text_holds ? record->link_text : record->real_path.string();
  Abandon();
  const std::string next = kept_.At(kNextLink);
  const bool is_ready = symlink(text.c_str(), next.c_str()) == 0 &&
                        (!deployed_.ok() || lchown(next.c_str(), about_link_.st_uid, about_link_.st_gid) == 0) &&
                        CopyContext(parent_.fd.get(), next) && fsync(kept_.fd()) == 0;
  return is_ready ? absl::OkStatus() : DiskProblem("create a link in", kept_.path(), errno);
}

void LinkedRelease::Abandon() { unlinkat(kept_.fd(), kNextLink, 0); }

absl::Status LinkedRelease::Put(const std::string& /*in_place*/) {
  const int parent = parent_.fd.get();
  const bool switched = renameat(kept_.fd(), kNextLink, parent, target_.filename().c_str()) == 0 && fsync(parent) == 0;
  return switched ? absl::OkStatus() : DiskProblem("replace", target_, errno);
}

}  // namespace jettyfleet
