// Tells one start from another: the host's by its boot id, the agent's by a durable count.
#ifndef JETTYFLEET_AGENT_RESTART_SEQUENCE_H_
#define JETTYFLEET_AGENT_RESTART_SEQUENCE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace jettyfleet {

// Adds one to the number in DIR/restart-sequence and returns it. A file that is missing, or holds no number, counts as
// 0.
absl::StatusOr<uint64_t> NextRestartSequence(const std::string& dir);

// This boot's, as the kernel tells it; `unknown` where it does not.
std::string BootId(const std::string& unknown = "");

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_RESTART_SEQUENCE_H_
