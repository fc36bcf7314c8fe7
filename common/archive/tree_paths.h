// Says what a path in a deployed tree is likely to hold, by its name alone.
#ifndef JETTYFLEET_COMMON_ARCHIVE_TREE_PATHS_H_
#define JETTYFLEET_COMMON_ARCHIVE_TREE_PATHS_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace jettyfleet {

// Returns true for compiled code, which an application does not write and a site does not edit.
bool IsCompiledCode(absl::string_view path);

// A check creates such a file in an application's directories, to see whether nodes share them.
bool IsMarkerFile(absl::string_view name);

// Returns true if `path`, which is relative to the top of a tree, is or lies in a log, a temporary file or a compiled
// page.
bool IsLogOrTemporaryPath(absl::string_view path);

// Returns true if `path` is `directory` or lies below it. Neither has a slash at its end.
bool IsAtOrBelow(absl::string_view path, absl::string_view directory);

// Returns the absolute `path` relative to `tree`, or nullopt unless it lies below it. Both may have needless slashes.
std::optional<std::string> PathInTree(const std::string& path, const std::string& tree);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_ARCHIVE_TREE_PATHS_H_
