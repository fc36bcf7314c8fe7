#include "agent/archive/linked_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/act/outcome.h"
#include "agent/archive/linked_release.h"
#include "agent/archive/staging_area.h"
#include "agent/guarded/file_attributes.h"
#include "common/archive/release_kind.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

namespace fs = std::filesystem;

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

// Returns true if the unit runs `jar` as a program or with -jar, so that no other jar beside it is loaded by a
// wildcard.
bool IsKnownToStartOnly(const absl::StatusOr<UnitState>& unit, const fs::path& jar) {
  if (!unit.ok()) return false;
  const std::vector<std::string>& command = unit->exec_start;
  for (std::size_t index = 0; index < command.size(); ++index) {
    const bool is_main = index == 0 || command[index - 1] == "-jar";
    if (is_main && (fs::path(unit->working_directory) / command[index]).lexically_normal() == jar) return true;
  }
  return false;
}

class LinkedFile final : public LinkedRelease {
 public:
  LinkedFile(const PartRequest& request, const StagerPlaces& places, LinkPlace place)
      : LinkedRelease(request, places, std::move(place)), digests_(kept_.At("digests")) {
    for (const LinkRecord& record : KeptAndRetiredRecords()) {
      struct stat about = {};
      if (lstat(PresentPath(record).c_str(), &about) == 0) digests_.Retain(about);
    }
  }

  absl::StatusOr<std::string> HashInPlace() override { return digests_.HashOf(deployed_.get(), target_); }

  absl::StatusOr<Availability> Verify(const v1::StageArchive& act) override {
    if (!act.only_compare()) {
      const absl::StatusOr<std::string> in_place = HashInPlace();
      if (!in_place.ok()) return in_place.status();
      // On a full disk, a rollback leaves this to the switch, which may use the reserve.
      if (absl::Status kept = KeepInPlace(*in_place); !kept.ok() && !IsForKeptRelease(act)) return kept;
    }
    if (!act.only_compare()) RecoverRecord(act);
    if (OpenIntact(request_.sha256).ok()) return Availability::kReady;
    if (absl::Status allowed = OpenReleaseDirectory().status(); !allowed.ok() && !IsForKeptRelease(act)) return allowed;
    return act.only_compare() ? Availability::kReady : Availability::kMissing;
  }

  absl::Status Install(PartFile& archive) override {
    const absl::StatusOr<std::unique_ptr<WorkDirectory>> created = CreateWorkDirectory();
    if (!created.ok()) return created.status();
    const WorkDirectory& work = **created;
    const fs::path item = fs::path(DescriptorPath(work.fd())) / WorkDirectory::kItem;
    std::error_code error;
    fs::copy_file(DescriptorPath(archive.fd()), item, error);
    if (error) return DiskProblem("copy the release to", RealPathOf(work.fd()), error.value());
    if (absl::Status locked = Lock(); !locked.ok()) return locked;
    const UniqueFd file(open(item.c_str(), O_RDONLY | O_CLOEXEC));
    if (absl::Status copied = CopyAttributesTo(file.get()); !copied.ok()) return copied;
    const LinkRecord record = NewRecord(work.parent(), InodeAt(work.fd(), WorkDirectory::kItem));
    const std::string name = record.real_path.filename();
    const absl::Status linked = LinkLaunchSettings(work.parent(), RealPathOf(deployed_.get()), name);
    if (!linked.ok()) return linked;
    const absl::Status published =
        Publish(work, WorkDirectory::kItem, MayBeLoadedByWildcard(record) ? name + kParkedSuffix : name, record);
    if (published.ok()) digests_.Know(file.get(), request_.sha256);
    return published;
  }

  v1::ActionResult FinishStaging(const v1::StageArchive& /*act*/) override {
    const absl::Status locked = Lock();
    const absl::StatusOr<std::string> in_place = locked.ok() ? HashInPlace() : locked;
    if (!in_place.ok()) return Failed(in_place.status());
    v1::ActionResult done = Done();
    done.mutable_archive()->set_in_place_sha256(*in_place);
    return done;
  }

  absl::Status Remove(const std::string& sha256) override {
    const std::optional<LinkRecord> record = ReadLinkRecord(kept_, sha256);
    if (!record.has_value()) return absl::OkStatus();
    NoteRetirement(*record);
    return ChangeLinkRecordSuffix(kept_, sha256, kKeptRecord, kRetiredRecord);
  }

  std::vector<std::string> FinishRemovals(const RemovalScope& scope) override {
    std::vector<std::string> lines;
    for (const LinkRecord& record : ReadLinkRecords(kept_, kRetiredRecord)) {
      if (!IsInScope(record, scope) || absl::Now() > scope.deadline) continue;
      const absl::Status removed = RemoveRetired(record, &lines);
      if (!removed.ok()) lines.push_back(absl::StrCat("an earlier release was not removed: ", removed.message()));
    }
    return lines;
  }

  absl::Status Prepare(const std::string& in_place) override {
    const std::optional<LinkRecord> record = ReadLinkRecord(kept_, request_.sha256);
    const UniqueFd file = OpenIntact(request_.sha256);
    if (!record.has_value() || !file.ok()) {
      return absl::FailedPreconditionError(
          absl::StrCat(request_.sha256, " has not been fetched to this node, or was removed"));
    }
    struct stat about = {};
    const bool is_own = fstat(file.get(), &about) == 0 && about.st_ino == record->inode && about.st_nlink == 1;
    if (is_own || IsAdministratorsAlone(record->real_path.parent_path())) {
      if (absl::Status copied = CopyAttributesTo(file.get()); !copied.ok()) return copied;
      digests_.Know(file.get(), request_.sha256);
    }
    if (absl::Status kept = KeepInPlace(in_place); !kept.ok()) return kept;
    return PrepareLink(*record);
  }

  absl::Status Put(const std::string& /*in_place*/) override {
    const std::optional<LinkRecord> record = ReadLinkRecord(kept_, request_.sha256);
    if (!record.has_value()) return absl::NotFoundError(absl::StrCat(request_.sha256, " is not kept on this node"));
    if (absl::Status renamed = Rename(*record, record->real_path); !renamed.ok()) return renamed;
    // When an interrupted switch is completed, the link may be in place already.
    if (absl::Status put = PutLink(); !put.ok() && !absl::IsNotFound(put)) return put;
    if (absl::Status read = ReadLink(); !read.ok()) return read;
    return IsAtomic() ? absl::OkStatus() : ParkOtherReleases();
  }

  // The other releases are parked unless the unit is known not to load them.
  bool IsAtomic() override {
    if (!is_atomic_.has_value()) {
      const std::optional<LinkRecord> record = ReadLinkRecord(kept_, request_.sha256);
      is_atomic_ = !record.has_value() || !MayBeLoadedByWildcard(*record) ||
                   IsKnownToStartOnly(places_.read_unit(request_.place.unit()), target_);
    }
    return *is_atomic_;
  }

 private:
  std::vector<LinkRecord> KeptAndRetiredRecords() const {
    std::vector<LinkRecord> records = ReadLinkRecords(kept_);
    for (LinkRecord& record : ReadLinkRecords(kept_, kRetiredRecord)) records.push_back(std::move(record));
    return records;
  }

  static fs::path PresentPath(const LinkRecord& record) {
    const fs::path parked = record.real_path.string() + kParkedSuffix;
    std::error_code error;
    return !fs::exists(record.real_path, error) && fs::exists(parked, error) ? parked : record.real_path;
  }

  bool MayBeLoadedByWildcard(const LinkRecord& record) const {
    return IsJarPath(record.real_path.string()) && record.real_path.parent_path() == RealPathOf(parent_.fd.get());
  }

  // The result is closed if the release is not kept, or has other content.
  UniqueFd OpenIntact(const std::string& sha256) {
    const std::optional<LinkRecord> record = ReadLinkRecord(kept_, sha256);
    return record.has_value() ? OpenIntact(*record) : UniqueFd();
  }
  UniqueFd OpenIntact(const LinkRecord& record) {
    UniqueFd file = OpenRelease(PresentPath(record));
    if (!file.ok() || digests_.HashOf(file.get(), record.real_path).value_or("") != record.sha256) return UniqueFd();
    return file;
  }

  // Makes the requested release known again if it is still on the disk.
  void RecoverRecord(const v1::StageArchive& act) {
    const std::string& sha256 = request_.sha256;
    if (!ReadLinkRecord(kept_, sha256).has_value() && ReadLinkRecord(kept_, sha256, kRetiredRecord).has_value()) {
      // If this fails, the release is fetched again.
      ChangeLinkRecordSuffix(kept_, sha256, kRetiredRecord, kKeptRecord).IgnoreError();
    }
    if (IsForKeptRelease(act)) RecoverLinkRecord([this](const LinkRecord& record) { return OpenIntact(record).ok(); });
  }

  // After an error the record stays, so that a later switch tries again.
  absl::Status RemoveRetired(const LinkRecord& record, std::vector<std::string>* lines) {
    const fs::path path = PresentPath(record);
    const absl::StatusOr<GuardedDirectory> directory = OpenGuardedDirectory(path.parent_path());
    if (record.inode == 0 || !directory.ok() || InodeAt(directory->fd.get(), path.filename()) != record.inode) {
      return RemoveLinkRecord(kept_, record.sha256, kRetiredRecord);
    }
    if (const std::string user = FindUser(path); !user.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(path.string(), " is used by ", user));
    }
    if (!OpenIntact(record).ok()) {
      std::error_code gone;
      lines->push_back(absl::StrCat(path.string(), " (", BytesText(fs::file_size(path, gone)),
                                    ") stays, because somebody has changed it; to remove it: rm ",
                                    ShellWord(path.string())));
      return RemoveLinkRecord(kept_, record.sha256, kRetiredRecord);
    }
    if (unlinkat(directory->fd.get(), path.filename().c_str(), 0) < 0) return DiskProblem("remove", path, errno);
    const fs::path settings = LaunchSettingsOf(directory->fd.get(), record.real_path);
    if (std::error_code error; fs::is_symlink(settings, error)) unlink(settings.c_str());
    return RemoveLinkRecord(kept_, record.sha256, kRetiredRecord);
  }

  absl::Status CopyAttributesTo(int file) const {
    const absl::StatusOr<FileAttributes> attributes = ReadFileAttributes(deployed_.get());
    if (!attributes.ok()) return DiskProblem("read the owner and mode of", target_, EIO);
    // Another user could point the link at a program that has privileges.
    const int error =
        SetFileAttributes(file, IsAdministratorsAlone(target_) ? *attributes : WithoutPrivileges(*attributes));
    return error == 0 ? absl::OkStatus() : DiskProblem("set the owner and mode of", RealPathOf(file), error);
  }

  // Renames a release that lies beside the link. No file is replaced.
  absl::Status Rename(const LinkRecord& record, const fs::path& to) {
    const fs::path from = PresentPath(record);
    if (from == to) return absl::OkStatus();
    const UniqueFd file = OpenIntact(record);
    const int directory = parent_.fd.get();
    if (InodeAt(directory, to.filename()) != 0) return DiskProblem("create", to, EEXIST);
    if (renameat(directory, from.filename().c_str(), directory, to.filename().c_str()) < 0 || fsync(directory) < 0) {
      return DiskProblem("rename", from, errno);
    }
    if (file.ok()) digests_.Know(file.get(), record.sha256);
    return absl::OkStatus();
  }

  absl::Status ParkOtherReleases() {
    const std::string deployed = RealPathOf(deployed_.get());
    for (const LinkRecord& record : KeptAndRetiredRecords()) {
      const bool is_exposed =
          MayBeLoadedByWildcard(record) && InodeAt(parent_.fd.get(), record.real_path.filename()) != 0;
      if (!is_exposed || record.sha256 == request_.sha256 || record.real_path == deployed) continue;
      if (const std::string user = FindUser(record.real_path); !user.empty()) {
        remarks_.push_back(absl::StrCat(record.real_path.string(), " keeps its name, because it is used by ", user,
                                        "; if the class path has a wildcard for that directory, move the file away"));
        continue;
      }
      if (absl::Status parked = Rename(record, record.real_path.string() + kParkedSuffix); !parked.ok()) return parked;
    }
    return absl::OkStatus();
  }

  ContentMemory digests_;
  std::optional<bool> is_atomic_;
};

}  // namespace

bool IsLinkedFile(const std::string& target) {
  std::error_code error;
  return !IsWarPath(target) && fs::is_symlink(target, error);
}

absl::StatusOr<std::unique_ptr<ReleasePart>> OpenLinkedFile(const PartRequest& request, const StagerPlaces& places) {
  absl::StatusOr<LinkPlace> place = LinkPlace::Open(request.target, places);
  if (!place.ok()) return place.status();
  auto file = std::make_unique<LinkedFile>(request, places, *std::move(place));
  if (absl::Status read = file->ReadLink(); !read.ok()) return read;
  return std::unique_ptr<ReleasePart>(std::move(file));
}

}  // namespace jettyfleet
