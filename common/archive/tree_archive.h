// Reads a tar or zip as a directory tree that is safe to unpack. The client and the nodes apply the same rules.
#ifndef JETTYFLEET_COMMON_ARCHIVE_TREE_ARCHIVE_H_
#define JETTYFLEET_COMMON_ARCHIVE_TREE_ARCHIVE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "common/archive/archive_reader.h"

namespace jettyfleet {

struct UnpackLimits {
  uint64_t max_bytes = uint64_t{16} << 30;
  std::size_t max_members = 200'000;
  std::size_t max_bytes_of_names = 32 << 20;
  std::size_t max_depth = 64;
};

// Receives the members of a tree. Each path is relative, has no "." or "..", and leads through directories that were
// added before it. A file or directory may be added again, and the later one counts. This class discards everything.
class TreeSink {
 public:
  virtual ~TreeSink() = default;
  virtual absl::Status Add(const ArchiveMember& /*member*/) { return absl::OkStatus(); }
  // The content belongs to the file that was added last.
  virtual absl::Status Append(absl::string_view /*content*/) { return absl::OkStatus(); }
  virtual absl::Status AppendHole(uint64_t /*bytes*/) { return absl::OkStatus(); }
  virtual absl::Status FinishFile(const ArchiveMember& /*member*/) { return absl::OkStatus(); }
};

struct TreeShape {
  // This directory of the archive is the tree. It is empty if the whole archive is.
  std::string top;
  // These files and directories lie beside `top`, and are not deployed.
  std::vector<std::string> left_out;
};

// Reads the whole archive. Returns the sink's first error, or InvalidArgument with the cause if the archive is damaged,
// exceeds a limit, or has a special file, or a path or link that leaves the tree. What the sink has received must then
// be discarded.
absl::StatusOr<TreeShape> ReadTreeArchive(ArchiveReader& reader, TreeSink& sink, const UnpackLimits& limits = {});

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_ARCHIVE_TREE_ARCHIVE_H_
