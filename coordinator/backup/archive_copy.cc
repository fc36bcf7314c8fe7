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

#include "absl/strings/str_cat.h"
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
  if (error == 0 && fsync(target.get()) != 0) error = errno;
  if (error != 0) status = absl::ErrnoToStatus(error, partial);
  if (status.ok() && digest.HexSoFar() != sha256) status = absl::DataLossError(sha256);
  if (status.ok() && std::rename(partial.c_str(), path.c_str()) != 0) status = absl::ErrnoToStatus(errno, path);
  if (status.ok()) return SyncDirectoryOf(path);
  unlink(partial.c_str());
  return status;
}

// Returns false if `from` has no intact content with that digest.
absl::StatusOr<bool> CopyContent(const std::string& from, const std::string& to, const std::string& earlier,
                                 const std::string& sha256) {
  const std::string path = ContentIn(to, sha256);
  const bool is_there = DoAsOwner(to, [&] {
    return VersionOf(path).there || (!earlier.empty() && link(ContentIn(earlier, sha256).c_str(), path.c_str()) == 0);
  });
  if (is_there) return true;
  const absl::StatusOr<UniqueFd> source = DoAsOwner(from, [&] { return OpenRegularFile(ContentIn(from, sha256)); });
  if (absl::IsNotFound(source.status())) return false;
  if (!source.ok()) return source.status();
  const absl::Status written = DoAsOwner(to, [&] { return WriteVerified(source->get(), sha256, path); });
  if (absl::IsDataLoss(written)) return false;
  if (!written.ok()) return written;
  return true;
}

// These records keep a removed version from getting other content.
absl::Status CopyRemovalRecords(const std::string& from, const std::string& to) {
  for (const std::filesystem::path& path : DoAsOwner(from, [&] { return PathsIn(from + "/archives/removed"); })) {
    const auto record = DoAsOwner(from, [&] { return ReadSmallFile(path, kMaxRemovalRecordBytes); });
    if (!record.ok()) continue;
    const std::string copy = absl::StrCat(to, "/archives/removed/", path.filename().string());
    absl::Status written = DoAsOwner(to, [&] { return WriteNewFile(copy, *record, 0600); });
    if (!written.ok() && !absl::IsAlreadyExists(written)) return written;
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<CopiedArchives> CopyArchives(const std::string& from, const std::string& to,
                                            const std::string& earlier) {
  const auto source = DoAsOwner(from, [&] { return ArchiveTable::Open(IndexIn(from)); });
  if (!source.ok()) return source.status();
  const absl::StatusOr<std::unique_ptr<ArchiveTable>> target = OpenTargetIndex(to);
  if (!target.ok()) return target.status();
  CopiedArchives copied;
  for (const v1::ArchiveEntry& entry : (*source)->index().entries()) {
    if (!DoAsOwner(to, [&] { return (*target)->CheckBinding(entry); }).ok()) continue;
    const absl::StatusOr<bool> has_content = CopyContent(from, to, earlier, entry.sha256());
    if (!has_content.ok()) return has_content.status();
    if (!*has_content) copied.without_content.push_back(absl::StrCat(entry.name(), ":", entry.version()));
    if (absl::Status bound = DoAsOwner(to, [&] { return (*target)->Bind(entry); }); !bound.ok()) return bound;
    ++copied.versions;
  }
  if (absl::Status recorded = CopyRemovalRecords(from, to); !recorded.ok()) return recorded;
  return copied;
}

}  // namespace jettyfleet
