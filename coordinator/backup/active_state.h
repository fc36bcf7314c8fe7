// Asks systemd for the state of a unit on the coordinator's host.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_ACTIVE_STATE_H_
#define JETTYFLEET_COORDINATOR_BACKUP_ACTIVE_STATE_H_

#include <string>

#include "absl/status/statusor.h"

namespace jettyfleet {

// Returns the unit's ActiveState, such as "failed". It is "inactive" on a host without systemd. The call blocks, and
// returns Unavailable if systemd cannot be asked. Any thread may call it.
absl::StatusOr<std::string> ReadActiveState(const std::string& unit);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_ACTIVE_STATE_H_
