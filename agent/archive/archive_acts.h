// The three acts on an archive's place, as jettyfleet-stager carries them out.
#ifndef JETTYFLEET_AGENT_ARCHIVE_ARCHIVE_ACTS_H_
#define JETTYFLEET_AGENT_ARCHIVE_ARCHIVE_ACTS_H_

#include <systemd/sd-bus.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/archive/fetcher.h"
#include "agent/archive/pending_switch.h"
#include "agent/archive/release_part.h"
#include "agent/inspect/unit/unit_state.h"
#include "common/archive/part_file.h"
#include "common/clock.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// All of them block, check their fields, and may be repeated. REFUSED: nothing was changed, save that damaged or
// old releases were removed. What they answer about digests was read back from the disk. Only if a switch of the
// target was interrupted does staging answer with that switch's digest, because the unit will start with it.

// For whom an archive is staged. An older agent says neither.
struct StagedFor {
  std::string operation;
  std::string node;
};

// Where the content is staged, or in place, nothing is moved.
v1::ActionResult StageArchive(const v1::StageArchive& act, Fetcher& fetcher, WriteCall write,
                              const StagedFor& staged_for, const StagerPlaces& places);
v1::ActionResult DropStaged(const v1::DropStaged& act, const StagerPlaces& places);
// Looks at the unit and at `clock` right before the first rename. Where there are several, what a power cut leaves of
// them is done before the unit starts (pending_switch.h). An interrupted switch of the unit or of a target is ended
// first, also by a request that is late. If that fails, only a request for all its targets can replace it, and any
// other fails without saying what is in place.
v1::ActionResult SwitchArchive(const v1::SwitchArchive& act, const UnitStateReader& unit_state, const Clock& clock,
                               const WriteCall& write, const StagerPlaces& places = {},
                               absl::Status (*reload)() = ReloadUnits);

// Adds a bounded number of lines to the answer, as printable text and without repeating any.
void AddRemarks(const std::vector<std::string>& lines, v1::ActionResult* result);

// What systemd says of one unit, right now.

// ActiveState of `unit` (without ".service"), such as "active" or "inactive". Blocks for as long as systemd takes to
// answer, and kStagerSystemdTimeout at most for each request. Unavailable: it did not answer. NotFound: systemd has no
// such unit. `open` connects to the bus.
absl::StatusOr<std::string> ReadUnitState(const std::string& unit,
                                          const std::function<int(sd_bus**)>& open = sd_bus_open_system);

// What Jetty has made of an archive, and would go on serving beside the next one.

// Removes what `unit`, which is stopped, has unpacked and compiled of `archives`, which are names, below `work` in its
// base: pages are compiled again only where they are newer than what was compiled, which those of reproducible builds
// never are. It is done with the rights of the unit's user, whose files they are. Unavailable: something is left.
absl::Status RemoveMadeFiles(const UnitState& unit, const std::vector<std::string>& archives);

// Returns true if Jetty has named `folder` after the whole name of `archive`. Pure.
bool IsMadeOf(const std::string& folder, const std::string& archive);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_ARCHIVE_ACTS_H_
