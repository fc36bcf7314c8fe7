// Reads the members of a tar or zip one after another, with libarchive.
#ifndef JETTYFLEET_COMMON_ARCHIVE_ARCHIVE_READER_H_
#define JETTYFLEET_COMMON_ARCHIVE_ARCHIVE_READER_H_

#include <locale.h>
#include <sys/types.h>

#include <cstdint>
#include <ctime>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"

struct archive;

namespace jettyfleet {

struct ArchiveMember {
  enum class Type { kFile, kDirectory, kSymbolicLink, kHardLink, kSpecial };

  Type type = Type::kFile;
  // The path is as the archive has it, or empty if its encoding is invalid.
  std::string path;
  // A link of either type leads here.
  std::string link;
  mode_t mode = 0;
  uint64_t size = 0;
  std::time_t modified = 0;
};

// A tar may be compressed with gzip, xz, bzip2 or zstd. A zip is read by its central directory, so it may have a
// launch script in front, and is not recognized if its end is missing. Errors are InvalidArgument, and do not name the
// archive. The thread that creates a reader must also use and destroy it.
class ArchiveReader {
 public:
  // The reader starts at the beginning of `fd`, and neither owns it nor restores its offset.
  explicit ArchiveReader(int fd);
  ~ArchiveReader();
  ArchiveReader(const ArchiveReader&) = delete;
  ArchiveReader& operator=(const ArchiveReader&) = delete;

  // Calls `visit` for each member, and stops at the first error. It can be called once.
  absl::Status ForEachMember(absl::FunctionRef<absl::Status(const ArchiveMember&)> visit);

  // Passes the content of the member that is being visited to `take`, piece by piece. The length of a hole goes to
  // `skip` instead. Content that differs in size from the member's header is an error.
  absl::Status ReadContent(absl::FunctionRef<absl::Status(absl::string_view)> take,
                           absl::FunctionRef<absl::Status(uint64_t)> skip);

  // The format is known once a member has been visited.
  bool is_zip() const;

 private:
  absl::Status Error() const;

  const int fd_;
  const locale_t utf8_;
  const locale_t previous_locale_;
  struct archive* const archive_;
  // This is the size of the member that is being visited.
  uint64_t size_ = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_ARCHIVE_ARCHIVE_READER_H_
