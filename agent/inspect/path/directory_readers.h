// Finds out whether a process is in the middle of listing a directory.
#ifndef JETTYFLEET_AGENT_INSPECT_PATH_DIRECTORY_READERS_H_
#define JETTYFLEET_AGENT_INSPECT_PATH_DIRECTORY_READERS_H_

#include <cstdint>
#include <vector>

#include "absl/time/time.h"

namespace jettyfleet {

// Returns when none of the processes has the directory open that the descriptor `directory` refers to, and after
// `limit` at the latest. A process that has ended or cannot be inspected is not waited for.
void WaitForDirectoryReaders(int directory, const std::vector<uint32_t>& pids, absl::Duration limit);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_PATH_DIRECTORY_READERS_H_
