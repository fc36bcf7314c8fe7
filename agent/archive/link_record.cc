#include "agent/archive/link_record.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/archive/archive_content.h"
#include "common/archive/part_file.h"
#include "common/file.h"
#include "common/sha256.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxLinkRecordBytes = 16 << 10;

absl::Status RenameRecordFile(const KeptDirectory& kept, const std::string& from, const std::string& to) {
  if (renameat(kept.fd(), from.c_str(), kept.fd(), to.c_str()) == 0 && fsync(kept.fd()) == 0) return absl::OkStatus();
  return DiskProblem("rename a record in", kept.path(), errno);
}

}  // namespace

std::optional<LinkRecord> ReadLinkRecord(const KeptDirectory& kept, const std::string& sha256, const char* suffix) {
  const std::string path = kept.At(sha256 + suffix);
  const std::string text = ReadSmallFile(path, kMaxLinkRecordBytes).value_or("");
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  LinkRecord record{.sha256 = sha256};
  struct stat about = {};
  if (lines.size() != 5 || !absl::SimpleAtoi(lines[0], &record.inode) ||
      !absl::SimpleAtoi(lines[3], &record.installed_at_us) || stat(path.c_str(), &about) < 0) {
    return std::nullopt;
  }
  record.real_path = lines[1];
  record.link_text = lines[2];
  record.used_at = absl::TimeFromTimespec(about.st_mtim);
  return record;
}

std::vector<LinkRecord> ReadLinkRecords(const KeptDirectory& kept, const char* suffix) {
  std::vector<LinkRecord> records;
  for (const std::filesystem::path& entry : PathsIn(kept.At(""))) {
    if (entry.extension() != suffix || !IsSha256Hex(entry.stem().string())) continue;
    if (std::optional<LinkRecord> record = ReadLinkRecord(kept, entry.stem(), suffix)) {
      records.push_back(*std::move(record));
    }
  }
  absl::c_sort(records, [](const LinkRecord& one, const LinkRecord& other) { return one.used_at > other.used_at; });
  return records;
}

absl::Status WriteLinkRecord(const KeptDirectory& kept, const LinkRecord& record) {
  const std::string text = absl::StrCat(record.inode, "\n", record.real_path.string(), "\n", record.link_text, "\n",
                                        record.installed_at_us, "\n");
  if (absl::c_count(text, '\n') != 4) {
    return absl::FailedPreconditionError(
        absl::StrCat("the path ", absl::CHexEscape(record.real_path.string()), " has a line break; rename it"));
  }
  return kept.WithRealPaths(ReplaceFile(kept.At(record.sha256 + kKeptRecord), text));
}

absl::Status RemoveLinkRecord(const KeptDirectory& kept, const std::string& sha256, const char* suffix) {
  return kept.WithRealPaths(RemoveFile(kept.At(sha256 + suffix)));
}

absl::Status MarkLinkRecordAsUsed(const KeptDirectory& kept, const std::string& sha256) {
  if (utimensat(kept.fd(), (sha256 + kKeptRecord).c_str(), nullptr, 0) == 0) return absl::OkStatus();
  return DiskProblem("update a record in", kept.path(), errno);
}

absl::Status RenameLinkRecordAfterPath(const KeptDirectory& kept, const LinkRecord& record, const char* suffix) {
  return RenameRecordFile(kept, record.sha256 + kKeptRecord, Sha256Hex(record.real_path.string()) + suffix);
}

absl::Status ChangeLinkRecordSuffix(const KeptDirectory& kept, const std::string& sha256, const char* from,
                                    const char* to) {
  return RenameRecordFile(kept, sha256 + from, sha256 + to);
}

}  // namespace jettyfleet
