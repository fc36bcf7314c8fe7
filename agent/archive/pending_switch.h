// A change of several files that may be interrupted: what is left of it is done before the unit starts again, whoever
// starts it.
#ifndef JETTYFLEET_AGENT_ARCHIVE_PENDING_SWITCH_H_
#define JETTYFLEET_AGENT_ARCHIVE_PENDING_SWITCH_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/archive/release_part.h"
#include "agent/configuration/deployed_configuration.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// STATE_DIR/switch/UNIT.json, durable, and with it a drop-in that has the unit need jettyfleet-settle.service, which
// runs `jettyfleet-stager settle`. Both outlive every process and a power cut. One thread.
class PendingSwitch {
 public:
  // `reload` has systemd read its units again.
  PendingSwitch(const StagerPlaces& places, std::string unit, absl::Status (*reload)());

  // Before the first file changes. On error nothing is armed.
  absl::Status Arm(const v1::SwitchArchive& act) const;
  // Once the last one has, or where nothing was changed.
  absl::Status Disarm() const;

 private:
  absl::Status RemoveDropIn() const;

  const std::string record_;
  const std::string drop_in_;
  absl::Status (*const reload_)();
};

// Returns the switches that were interrupted on this node, as their records describe them.
absl::StatusOr<std::vector<v1::SwitchArchive>> PendingSwitches(const StagerPlaces& places);

// Completes them all. An error: files are neither all old nor all new, and their unit must not start.
absl::Status Settle(const StagerPlaces& places, absl::Status (*reload)() = ReloadUnits);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_PENDING_SWITCH_H_
