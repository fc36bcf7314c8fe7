#include "common/archive/archive_reader.h"

#include <archive.h>
#include <archive_entry.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kBlockBytes = 256 << 10;

ArchiveMember MemberOf(archive_entry* entry) {
  ArchiveMember member;
  member.path = std::string(absl::NullSafeStringView(archive_entry_pathname(entry)));
  member.mode = archive_entry_perm(entry);
  member.size = static_cast<uint64_t>(std::max<la_int64_t>(archive_entry_size(entry), 0));
  member.modified = archive_entry_mtime(entry);
  const auto type = archive_entry_filetype(entry);
  if (archive_entry_hardlink(entry) != nullptr) {
    member.type = ArchiveMember::Type::kHardLink;
    member.link = archive_entry_hardlink(entry);
  } else if (type == AE_IFLNK) {
    member.type = ArchiveMember::Type::kSymbolicLink;
    member.link = std::string(absl::NullSafeStringView(archive_entry_symlink(entry)));
  } else if (type == AE_IFDIR) {
    member.type = ArchiveMember::Type::kDirectory;
  } else if (type != AE_IFREG) {
    member.type = ArchiveMember::Type::kSpecial;
  }
  return member;
}

}  // namespace

// libarchive converts names to the thread's locale, and the C locale has only ASCII.
ArchiveReader::ArchiveReader(int fd)
    : fd_(fd),
      utf8_(newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr)),
      previous_locale_(uselocale(utf8_)),
      archive_(archive_read_new()) {
  archive_read_support_format_tar(archive_);
  archive_read_support_format_zip_seekable(archive_);
  archive_read_support_filter_gzip(archive_);
  archive_read_support_filter_xz(archive_);
  archive_read_support_filter_bzip2(archive_);
  archive_read_support_filter_zstd(archive_);
}

ArchiveReader::~ArchiveReader() {
  archive_read_free(archive_);
  uselocale(previous_locale_);
  if (utf8_ != nullptr) freelocale(utf8_);
}

absl::Status ArchiveReader::Error() const {
  const absl::string_view cause = absl::StripAsciiWhitespace(absl::NullSafeStringView(archive_error_string(archive_)));
  return absl::InvalidArgumentError(absl::StrCat("it is truncated, damaged or in an unsupported format",
                                                 cause.empty() ? "" : absl::StrCat(" (", absl::CHexEscape(cause), ")"),
                                                 "; build or download it again"));
}

absl::Status ArchiveReader::ForEachMember(absl::FunctionRef<absl::Status(const ArchiveMember&)> visit) {
  if (lseek(fd_, 0, SEEK_SET) < 0 || archive_read_open_fd(archive_, fd_, kBlockBytes) != ARCHIVE_OK) return Error();
  for (;;) {
    archive_entry* entry = nullptr;
    const int read = archive_read_next_header(archive_, &entry);
    if (read == ARCHIVE_EOF) return absl::OkStatus();
    // Warnings are about attributes and encodings.
    if (read != ARCHIVE_OK && read != ARCHIVE_WARN) return Error();
    const ArchiveMember member = MemberOf(entry);
    size_ = member.size;
    if (absl::Status visited = visit(member); !visited.ok()) return visited;
  }
}

// Before libarchive 3.8.2, archive_read_data can lose a hole at the end of a file, so the blocks are read instead.
absl::Status ArchiveReader::ReadContent(absl::FunctionRef<absl::Status(absl::string_view)> take,
                                        absl::FunctionRef<absl::Status(uint64_t)> skip) {
  for (uint64_t position = 0;;) {
    const void* block = nullptr;
    std::size_t length = 0;
    la_int64_t offset = 0;
    const int read = archive_read_data_block(archive_, &block, &length, &offset);
    if (read == ARCHIVE_EOF) {
      if (position == size_) return absl::OkStatus();
      // A zip has no holes.
      return is_zip() ? Error() : skip(size_ - position);
    }
    if (read != ARCHIVE_OK) return Error();
    if (length == 0) continue;
    const uint64_t start = static_cast<uint64_t>(offset);
    if (start < position || start > size_ || length > size_ - start) return Error();
    absl::Status passed = start > position ? skip(start - position) : absl::OkStatus();
    if (passed.ok()) passed = take({static_cast<const char*>(block), length});
    if (!passed.ok()) return passed;
    position = start + length;
  }
}

bool ArchiveReader::is_zip() const {
  return (archive_format(archive_) & ARCHIVE_FORMAT_BASE_MASK) == ARCHIVE_FORMAT_ZIP;
}

}  // namespace jettyfleet
