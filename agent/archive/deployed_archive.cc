#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/archive/staging_area.h"
#include "common/archive/archive_content.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostRemembered = 256;
// Until when a later change is sure to show in a file's times.
constexpr absl::Duration kTimesSettle = absl::Seconds(2);

}  // namespace

absl::StatusOr<DeployedArchive> DeployedArchive::Open(const std::string& target) {
  const std::string parent = target.substr(0, target.rfind('/'));
  absl::StatusOr<GuardedDirectory> directory = OpenGuardedDirectory(parent);
  if (absl::IsNotFound(directory.status())) {
    return absl::NotFoundError(absl::StrCat("there is no directory ", parent, " to deploy an archive in"));
  }
  if (!directory.ok()) return directory.status();
  DeployedArchive archive(target, *std::move(directory));
  if (absl::Status looked = archive.Look(); !looked.ok()) return looked;
  return archive;
}

absl::Status DeployedArchive::Look() {
  kind_ = Kind::kNothing;
  file_ = UniqueFd();
  const std::string name = target_.substr(target_.rfind('/') + 1);
  if (fstatat(directory(), name.c_str(), &about_link_, AT_SYMLINK_NOFOLLOW) < 0) {
    if (errno == ENOENT) return absl::OkStatus();
    return absl::UnavailableError(absl::StrCat("cannot access ", target_, ": ", std::strerror(errno)));
  }
  const bool link = S_ISLNK(about_link_.st_mode);
  absl::StatusOr<UniqueFd> opened = OpenGuardedFile(directory_, target_);
  if (absl::IsNotFound(opened.status())) {
    return absl::FailedPreconditionError(link ? absl::StrCat(target_, " is a broken link; repair it first")
                                              : absl::StrCat(target_, " is being changed; try again"));
  }
  if (!opened.ok()) return absl::FailedPreconditionError(opened.status().message());
  if (fstat(opened->get(), &about_) < 0 || !S_ISREG(about_.st_mode)) {
    return absl::FailedPreconditionError(
        absl::StrCat(target_,
                     " is neither a file nor a link to one; give the path of an archive, or push the release "
                     "with --kind tree to have it unpacked"));
  }
  kind_ = link ? Kind::kLink : Kind::kFile;
  file_ = *std::move(opened);
  return absl::OkStatus();
}

bool DeployedArchive::Is(const struct stat& other) const {
  return kind_ != Kind::kNothing && about_.st_dev == other.st_dev && about_.st_ino == other.st_ino;
}

absl::StatusOr<FileAttributes> DeployedArchive::WantedAttributes() const {
  const absl::StatusOr<FileAttributes> found = ReadFileAttributes(kind_ == Kind::kNothing ? directory() : fd());
  if (!found.ok()) return found;
  if (kind_ == Kind::kNothing) return AttributesOfNewEntry(*found, 0644, /*is_directory=*/false);
  // Another user could put a program that has privileges in the archive's place.
  return IsAdministratorsAlone(target_) ? *found : WithoutPrivileges(*found);
}

ContentMemory::ContentMemory(std::string path)
    : cache_(std::move(path), /*rehash=*/false, absl::Now(), kMostRemembered) {}

absl::StatusOr<std::string> ContentMemory::HashOf(int fd, const std::string& name) {
  struct stat before;
  struct stat after;
  if (fstat(fd, &before) < 0) return absl::UnavailableError(absl::StrCat("cannot read ", name, ": ", strerror(errno)));
  if (const std::optional<std::string> known = cache_.Find(DigestCache::KeyOf(before)); known.has_value()) {
    return absl::BytesToHexString(*known);
  }
  const absl::Time began = absl::Now();
  const absl::StatusOr<Sha256> hash = HashDescriptor(fd, name, static_cast<uint64_t>(before.st_size));
  if (!hash.ok()) return hash.status();
  const std::string sha256 = hash->HexSoFar();
  const bool same = fstat(fd, &after) == 0 && DigestCache::KeyOf(before) == DigestCache::KeyOf(after);
  if (same && static_cast<uint64_t>(before.st_size) >= kWorthIt) {
    cache_.Keep(DigestCache::KeyOf(before), absl::HexStringToBytes(sha256), began);
    // At once: whoever is ended for being slow has not read in vain. What is lost costs time, nothing else.
    cache_.Save().IgnoreError();
  }
  return sha256;
}

void ContentMemory::Know(int fd, const std::string& sha256) {
  struct stat about;
  if (fstat(fd, &about) < 0 || static_cast<uint64_t>(about.st_size) < kWorthIt) return;
  const absl::Time changed = std::max(absl::TimeFromTimespec(about.st_mtim), absl::TimeFromTimespec(about.st_ctim));
  // Nobody else has changed it in the same moment.
  cache_.Keep(DigestCache::KeyOf(about), absl::HexStringToBytes(sha256), changed + kTimesSettle);
  cache_.Save().IgnoreError();
}

void ContentMemory::Retain(const struct stat& about) { cache_.Find(DigestCache::KeyOf(about)); }

}  // namespace jettyfleet
