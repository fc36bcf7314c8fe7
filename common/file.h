// Files, read bounded and written whole: small ones such as configuration, keys and lists, and those that a power cut
// leaves either as they were or as they shall be.
#ifndef JETTYFLEET_COMMON_FILE_H_
#define JETTYFLEET_COMMON_FILE_H_

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "common/unique_fd.h"

namespace jettyfleet {

// Messages are one line and begin with the path. NotFound, PermissionDenied, or FailedPrecondition (not a regular file,
// or any other error of the system); ResourceExhausted: larger than `limit_bytes`. Never blocks on a pipe or device.
absl::StatusOr<std::string> ReadSmallFile(const std::string& path, std::size_t limit_bytes);

// The same from an open descriptor to its end, which may be a pipe; `name` stands for it in messages. It stays open.
absl::StatusOr<std::string> ReadDescriptor(int fd, const std::string& name, std::size_t limit_bytes);

// The two halves of ReadSmallFile, with its errors, for a file that is not held whole.
absl::StatusOr<UniqueFd> OpenRegularFile(const std::string& path, uint64_t* size_bytes = nullptr);
absl::Status ReadPieces(int fd, const std::string& name, std::size_t limit_bytes,
                        absl::FunctionRef<void(absl::string_view)> take);

// All of `content`: 0, or an errno.
int WriteAll(int fd, absl::string_view content);

// Makes `path` with all of `content` and `mode`, durable, or leaves nothing behind. AlreadyExists: something is there,
// and is left alone. Others can never see it half written or with a wider mode.
absl::Status WriteNewFile(const std::string& path, absl::string_view content, mode_t mode);

// Paths of what is in `directory`, in no order, as far as it can be listed; `error` says why no further.
std::vector<std::filesystem::path> PathsIn(const std::string& directory, std::error_code* error = nullptr);

// Tells a file from what it was: whoever writes or replaces it makes another version.
struct FileVersion {
  bool there = false;
  uint64_t inode = 0;
  int64_t size_bytes = 0;
  int64_t changed_ns = 0;
  bool operator==(const FileVersion&) const = default;
};
FileVersion VersionOf(const std::string& path);

// Adds `text` at the end in one write, so that a reader sees all of it or nothing; durable. Makes the file, 0644, where
// there is none.
absl::Status AppendToFile(const std::string& path, absl::string_view text);

// Files that a power cut must not spoil.

// Writes beside, syncs, renames and syncs the directory. Mode 0600. Messages are one line and name the path.
// ResourceExhausted: the disk is full. Any error: what was there before is still there.
absl::Status ReplaceFile(const std::string& path, absl::string_view content);

// All of `content`, on the disk when it returns: 0, or an errno.
int WriteAndSync(int fd, absl::string_view content);

// After a rename, link or unlink of `path`: makes it durable.
absl::Status SyncDirectoryOf(const std::string& path);

// OK too when there is nothing. Needs no space.
absl::Status RemoveFile(const std::string& path);

// Makes `path` and what is above it, 0700. OK when it is there.
absl::Status MakeDirectory(const std::string& path);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_FILE_H_
