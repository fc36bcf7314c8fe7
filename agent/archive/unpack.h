// Unpacks the archive of a tree in a process that has no privileges and sees only its empty directory.
#ifndef JETTYFLEET_AGENT_ARCHIVE_UNPACK_H_
#define JETTYFLEET_AGENT_ARCHIVE_UNPACK_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace jettyfleet {

// Unpacks `archive` into the empty `directory` with the rights of this process. Nothing gets a setuid bit, or becomes
// writable for other users. Returns the name of the directory in it that is the tree, or "." for all of it.
// ResourceExhausted means that too few bytes or inodes would stay free.
absl::StatusOr<std::string> UnpackHere(int archive, int directory);

// Does the same through `jettyfleet-stager unpack`. No other user must be able to reach `directory`.
absl::StatusOr<std::string> UnpackWithoutRoot(int archive, int directory);

// Implements `jettyfleet-stager unpack`, and returns its exit code. The process must have one thread.
int RunUnpackCommand(const std::string& archive, const std::string& directory);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_UNPACK_H_
