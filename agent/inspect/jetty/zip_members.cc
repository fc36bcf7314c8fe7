#include "agent/inspect/jetty/zip_members.h"

#include <archive.h>
#include <archive_entry.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "common/file.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

// libarchive keeps the central directory in memory, and reads it before the first member.
constexpr uint64_t kMaxZipDirectoryBytes = 16 << 20;

struct ZipInput {
  int fd = -1;
  uint64_t bytes_left = kMaxZipDirectoryBytes;
  bool exceeded = false;
  std::array<char, 4096> block = {};
};

la_ssize_t ReadZipBlock(archive* zip, void* data, const void** block) {
  ZipInput& input = *static_cast<ZipInput*>(data);
  input.exceeded = input.bytes_left < input.block.size();
  if (input.exceeded) return ARCHIVE_FATAL;
  input.bytes_left -= input.block.size();
  *block = input.block.data();
  const ssize_t size = TEMP_FAILURE_RETRY(read(input.fd, input.block.data(), input.block.size()));
  if (size < 0) archive_set_error(zip, errno, "%s", std::strerror(errno));
  return size;
}

la_int64_t SeekInZip(archive* /*zip*/, void* data, la_int64_t offset, int whence) {
  const off_t position = lseek(static_cast<ZipInput*>(data)->fd, offset, whence);
  return position < 0 ? ARCHIVE_FATAL : position;
}

la_int64_t SkipInZip(archive* zip, void* data, la_int64_t bytes) {
  return SeekInZip(zip, data, bytes, SEEK_CUR) < 0 ? 0 : bytes;
}

absl::Status UnreadableZip(const std::string& what, archive* zip) {
  const char* const error = archive_error_string(zip);
  const absl::string_view cause = error == nullptr ? "it is damaged" : error;
  return absl::InvalidArgumentError(
      absl::StrCat(what, ": is not a readable archive: ", cause.substr(0, cause.find('\n'))));
}

absl::StatusOr<std::string> ReadCurrentMember(archive* zip, const std::string& what, std::size_t limit_bytes) {
  std::string content;
  std::array<char, 4096> block;
  while (content.size() <= limit_bytes) {
    const la_ssize_t size = archive_read_data(zip, block.data(), block.size());
    if (size < 0) return UnreadableZip(what, zip);
    if (size == 0) return content;
    content.append(block.data(), size);
  }
  return absl::InvalidArgumentError(absl::StrCat(what, ": is larger than ", limit_bytes, " bytes"));
}

}  // namespace

absl::StatusOr<std::map<std::string, std::string>> ReadZipMembers(const std::string& path,
                                                                  const std::set<std::string>& names,
                                                                  std::size_t limit_bytes) {
  uint64_t size = 0;
  const absl::StatusOr<UniqueFd> file = OpenRegularFile(path, &size);
  if (!file.ok()) return file.status();
  ZipInput input{.fd = file->get()};
  const std::unique_ptr<archive, decltype(&archive_read_free)> zip(archive_read_new(), archive_read_free);
  if (zip == nullptr) return absl::ResourceExhaustedError(absl::StrCat(path, ": not enough memory to read it"));
  // Like Java, this reader starts from the directory at the end, so a launch script in front does not matter.
  archive_read_support_format_zip_seekable(zip.get());
  // A wrong checksum is no reason to refuse a member that can be unpacked.
  archive_read_set_format_option(zip.get(), "zip", "ignorecrc32", "1");
  archive_read_set_seek_callback(zip.get(), SeekInZip);
  if (archive_read_open2(zip.get(), &input, nullptr, ReadZipBlock, SkipInZip, nullptr) != ARCHIVE_OK) {
    return UnreadableZip(path, zip.get());
  }
  std::map<std::string, std::string> members;
  while (members.size() < names.size()) {
    archive_entry* entry = nullptr;
    const int result = archive_read_next_header(zip.get(), &entry);
    if (input.exceeded)
      return absl::ResourceExhaustedError(absl::StrCat(path, ": the ZIP central directory is larger than 16 MiB"));
    input.bytes_left = kMaxZipDirectoryBytes + limit_bytes;
    if (result == ARCHIVE_EOF) break;
    // A name that the locale cannot represent causes a warning, and is then missing.
    if (result < ARCHIVE_WARN) return UnreadableZip(path, zip.get());
    const char* const name = archive_entry_pathname(entry);
    if (name == nullptr || !names.contains(name)) continue;
    absl::StatusOr<std::string> content =
        ReadCurrentMember(zip.get(), absl::StrCat(path, ", member ", name), limit_bytes);
    if (!content.ok()) return content.status();
    members[name] = *std::move(content);
  }
  return members;
}

}  // namespace jettyfleet
