#include "coordinator/backup/archive_copy.h"

#include <fcntl.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <limits>
#include <memory>
#include <set>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/archive/archive_content.h"
#include "common/file.h"
#include "common/sha256.h"
#include "common/unique_fd.h"
#include "coordinator/archive/archive_table.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxRemovalRecordBytes = 4096;

// Root must not follow the links that the coordinator's user can put into its state directory.
class AsOwnerOf {
 public:
  explicit AsOwnerOf(const std::string& directory) {
    struct stat about = {};
    if (geteuid() != 0 || stat(directory.c_str(), &about) != 0) return;
    setfsgid(about.st_gid);
    setfsuid(about.st_uid);
  }
  ~AsOwnerOf() {
    setfsuid(geteuid());
    setfsgid(getegid());
  }
  AsOwnerOf(const AsOwnerOf&) = delete;
  AsOwnerOf& operator=(const AsOwnerOf&) = delete;
};

template <typename Work>
auto DoAsOwner(const std::string& directory, Work work) {
  const AsOwnerOf owner(directory);
  return work();
}

std::string IndexIn(const std::string& directory) { return directory + "/archives/index.json"; }

std::string ContentIn(const std::string& directory, const std::string& sha256) {
  return absl::StrCat(directory, "/archives/content/", sha256);
}

absl::StatusOr<std::unique_ptr<ArchiveTable>> OpenTargetIndex(const std::string& to) {
  const AsOwnerOf owner(to);
  for (const char* const folder : {"/archives/content", "/archives/removed"}) {
    if (absl::Status made = MakeDirectory(to + folder); !made.ok()) return made;
  }
  absl::StatusOr<std::unique_ptr<ArchiveTable>> table = ArchiveTable::Open(IndexIn(to));
  if (!absl::IsDataLoss(table.status())) return table;
  if (std::rename(IndexIn(to).c_str(), (IndexIn(to) + ".damaged").c_str()) != 0) return table;
  return ArchiveTable::Open(IndexIn(to));
}

// Returns DataLoss if `source` does not have that digest.
absl::Status WriteVerified(int source, const std::string& sha256, const std::string& path) {
  const std::string partial = path + ".new";
  const UniqueFd target(open(partial.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!target.ok()) return absl::ErrnoToStatus(errno, partial);
  Sha256 digest;
  int error = 0;
  absl::Status status =
      ReadPieces(source, sha256, std::numeric_limits<std::size_t>::max(), [&](absl::string_view piece) {
        digest.Add(piece);
        if (error == 0) error = WriteAll(target.get(), piece);
      });
  // A file that cannot be read to its end is as good as damaged.
  if (!status.ok()) status = absl::DataLossError(status.message());
  if (error == 0 && fsync(target.get()) != 0) error = errno;
  if (error != 0) status = absl::ErrnoToStatus(error, partial);
  if (status.ok() && digest.HexSoFar() != sha256) status = absl::DataLossError(sha256);
  if (status.ok() && std::rename(partial.c_str(), path.c_str()) != 0) status = absl::ErrnoToStatus(errno, path);
  if (status.ok()) return SyncDirectoryOf(path);
  unlink(partial.c_str());
  return status;
}

bool HasIntactContent(const std::string& directory, const v1::ArchiveEntry& entry) {
  uint64_t size = 0;
  const std::string path = ContentIn(directory, entry.sha256());
  const absl::StatusOr<UniqueFd> file = DoAsOwner(directory, [&] { return OpenRegularFile(path, &size); });
  if (!file.ok() || size != entry.size()) return false;
  const absl::StatusOr<Sha256> hash = HashDescriptor(file->get(), path, size);
  return hash.ok() && hash->HexSoFar() == entry.sha256();
}

bool LinkIntactContent(const ArchiveCopy& copy, const v1::ArchiveEntry& entry) {
  const std::string path = ContentIn(copy.to, entry.sha256());
  std::set<uint64_t> tried_inodes;
  for (auto backup = copy.earlier.rbegin(); backup != copy.earlier.rend(); ++backup) {
    const std::string source = ContentIn(*backup, entry.sha256());
    if (!tried_inodes.insert(VersionOf(source).inode).second) continue;
    if (DoAsOwner(copy.to, [&] { return link(source.c_str(), path.c_str()); }) != 0) continue;
    if (HasIntactContent(copy.to, entry)) return true;
    DoAsOwner(copy.to, [&] { return unlink(path.c_str()); });
  }
  return false;
}

// Returns false if there is no intact content with that digest.
absl::StatusOr<bool> CopyContent(const ArchiveCopy& copy, const v1::ArchiveEntry& entry) {
  if (HasIntactContent(copy.to, entry) || LinkIntactContent(copy, entry)) return true;
  std::vector<std::string> sources = {copy.from};
  sources.insert(sources.end(), copy.earlier.rbegin(), copy.earlier.rend());
  for (const std::string& from : sources) {
    uint64_t size = 0;
    const auto source = DoAsOwner(from, [&] { return OpenRegularFile(ContentIn(from, entry.sha256()), &size); });
    if (!source.ok() || size != entry.size()) continue;
    if (absl::Status room = copy.make_room(size); !room.ok()) return room;
    const std::string path = ContentIn(copy.to, entry.sha256());
    const absl::Status written = DoAsOwner(copy.to, [&] { return WriteVerified(source->get(), entry.sha256(), path); });
    if (written.ok()) return true;
    if (!absl::IsDataLoss(written)) return written;
  }
  return false;
}

// A pipeline may remove a version while the backup runs.
bool WasRemovedMeanwhile(const std::string& from, const v1::ArchiveEntry& entry) {
  const AsOwnerOf owner(from);
  const absl::StatusOr<std::unique_ptr<ArchiveTable>> table = ArchiveTable::Open(IndexIn(from));
  if (!table.ok() || !VersionOf(absl::StrCat(from, "/archives/removed/", entry.name(), "@", entry.version())).there) {
    return false;
  }
  const v1::ArchiveEntry* const present = (*table)->Find(entry.name(), entry.version());
  return present == nullptr || present->sha256() != entry.sha256();
}

// These records keep a removed version from getting other content.
absl::Status CopyRemovalRecords(const ArchiveCopy& copy, std::vector<std::string>* missing) {
  const std::string directory = copy.from + "/archives/removed";
  std::error_code error;
  for (const std::filesystem::path& path : DoAsOwner(copy.from, [&] { return PathsIn(directory, &error); })) {
    const auto record = DoAsOwner(copy.from, [&] { return ReadSmallFile(path, kMaxRemovalRecordBytes); });
    // A file that is being replaced has another name a moment later.
    if (absl::IsNotFound(record.status())) continue;
    if (!record.ok()) {
      missing->push_back(absl::StrCat("the record of a removed version: ", record.status().message()));
      continue;
    }
    const std::string target = absl::StrCat(copy.to, "/archives/removed/", path.filename().string());
    const AsOwnerOf owner(copy.to);
    if (VersionOf(target).there) continue;
    if (absl::Status written = ReplaceFile(target, *record); !written.ok()) return written;
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    missing->push_back(absl::StrCat("the records of removed versions: ", directory, ": ", error.message()));
  }
  return absl::OkStatus();
}

// A file system that is full may still have hard links.
bool CanLink(const std::string& file, const std::string& directory) {
  const std::string probe = directory + "/.link-test";
  const bool can_link = link(file.c_str(), probe.c_str()) == 0 || errno == ENOSPC || errno == EEXIST;
  unlink(probe.c_str());
  return can_link;
}

}  // namespace

absl::StatusOr<v1::ArchiveIndex> ReadArchiveIndex(const std::string& directory) {
  const auto table = DoAsOwner(directory, [&] { return ArchiveTable::Open(IndexIn(directory)); });
  if (!table.ok()) return table.status();
  return (*table)->index();
}

uint64_t ContentBytesToWrite(const v1::ArchiveIndex& index, const std::string& directory,
                             const std::vector<std::string>& earlier) {
  const bool can_link = !earlier.empty() && CanLink(IndexIn(earlier.back()), directory);
  std::set<std::string> counted;
  uint64_t bytes = 0;
  for (const v1::ArchiveEntry& entry : index.entries()) {
    const bool is_linked = can_link && VersionOf(ContentIn(earlier.back(), entry.sha256())).there;
    if (!is_linked && counted.insert(entry.sha256()).second) bytes += entry.size();
  }
  return bytes;
}

absl::StatusOr<CopiedArchives> CopyArchives(const ArchiveCopy& copy) {
  const absl::StatusOr<std::unique_ptr<ArchiveTable>> target = OpenTargetIndex(copy.to);
  if (!target.ok()) return target.status();
  CopiedArchives copied;
  for (const v1::ArchiveEntry& entry : copy.index.entries()) {
    const std::string name = absl::StrCat("archive ", entry.name(), ":", entry.version());
    // The version may have had other content once, if it was pushed with --reuse-version.
    absl::Status bound = DoAsOwner(copy.to, [&] { return (*target)->CheckBinding(entry, /*reuse_version=*/true); });
    absl::StatusOr<bool> has_content = false;
    if (bound.ok()) {
      has_content = CopyContent(copy, entry);
      if (!has_content.ok()) return has_content.status();
      if (!*has_content && WasRemovedMeanwhile(copy.from, entry)) continue;
      if (!*has_content) {
        copied.missing.push_back(absl::StrCat(name, ": its file is missing or damaged; push it again, or run ",
                                              "'jettyfleet archive remove ", entry.name(), " ", entry.version(), "'"));
      }
      bound = DoAsOwner(copy.to, [&] { return (*target)->Bind(entry, /*reuse_version=*/true); });
    }
    if (absl::IsAlreadyExists(bound)) {
      copied.missing.push_back(absl::StrCat(name, ": it conflicts with a version that was pushed later, which stays"));
      continue;
    }
    if (!bound.ok()) return bound;
    if (*has_content) ++copied.versions;
  }
  if (absl::Status recorded = CopyRemovalRecords(copy, &copied.missing); !recorded.ok()) return recorded;
  return copied;
}

}  // namespace jettyfleet
