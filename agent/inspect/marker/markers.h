// Marker files, which prove whether two hosts write to one and the same directory: each leaves its own under a name
// that was never used, the others look for it by that name.
#ifndef JETTYFLEET_AGENT_INSPECT_MARKER_MARKERS_H_
#define JETTYFLEET_AGENT_INSPECT_MARKER_MARKERS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "agent/inspect/unit/unit_reader.h"
#include "agent/inspect/unit/unit_state.h"
#include "proto/inspection.pb.h"
#include "proto/marker_record.pb.h"

namespace jettyfleet {

// Of the agent that the program was started for.
struct MarkerOptions {
  std::string state_dir;
  std::string node;
  // argv, with an absolute program, of what calls SweepMarkers; a transient timer runs it.
  std::vector<std::string> sweep_command;
  OpenBus open_bus = sd_bus_open_system;
};

// A resource with the paths that InspectPaths found for it. Not owned.
struct MarkedUnit {
  const UnitState* unit = nullptr;
  v1::ResourceInspection* inspection = nullptr;
  // These paths of the inspection get no marker, and no error for the lack of one.
  std::set<std::string> exempt_paths = {};
};

inline constexpr absl::Duration kLongestMarkerLife = absl::Hours(1);

// Leaves `marker` in every path that is there, and sets `marked` of those that have it; where it could not be left,
// `writable_error` says why. In this order: a durable record in the state directory, a timer that sweeps when `life`
// (at most kLongestMarkerLife) is over, the files. Not OK: none was left, the message says why in one line.
absl::Status PlaceMarkers(const MarkerOptions& options, const std::string& marker, absl::Duration life,
                          const std::vector<MarkedUnit>& units);

// Opens each marker by its name in each path, as the unit sees it. Answers in the order asked, resource by resource and
// path by path.
std::vector<v1::MarkerSighting> LookForMarkers(const MarkerOptions& options, const v1::LookForMarkers& asked);

// Removes the files that the record of `marker` names, then the record and the timer. OK where there is no record: then
// this host has left none. Otherwise what could not be removed stays recorded, for the sweep.
absl::Status RemoveMarkers(const MarkerOptions& options, const std::string& marker);

struct MarkerSweep {
  // Not OK: something is left for a later sweep; the first reason in one line.
  absl::Status status;
  std::vector<std::string> removed;  // markers
};

// Every recorded marker whose life is over at `now`. For the agent's start, its later sweeps, and the timer.
MarkerSweep SweepMarkers(const MarkerOptions& options, absl::Time now);

// The markers that this host has left: one small file for each, written before the marker and removed after it.

// "jettyfleet-marker-" and 1 to 80 of a-z, 0-9 and "-": such a name cannot lead out of a directory.
bool IsMarkerName(const std::string& name);

// STATE_DIR/markers/. Holds nothing in memory: every process sees what the others did. Any thread.
class MarkerStore {
 public:
  explicit MarkerStore(const std::string& state_dir);

  // Durable once OK. AlreadyExists: that marker is recorded already, so its name is not new. ResourceExhausted: 100
  // are, or the disk is full.
  absl::Status Add(v1::MarkerRecord record) const;

  // NotFound: no such record. DataLoss: damaged; the message names the file and says what to do.
  absl::StatusOr<v1::MarkerRecord> Read(const std::string& marker) const;

  // Those recorded, in the order of their names; empty where there is no such directory.
  absl::StatusOr<std::vector<std::string>> List() const;

  // OK too where there is none. Needs no space.
  absl::Status Remove(const std::string& marker) const;

 private:
  std::string PathOf(const std::string& marker) const;

  const std::string directory_;
};

// The end of a marker that outlives the agent: a transient systemd timer that sweeps.

// Runs `command` (argv, an absolute program) at `ends_at` by the wall clock or `life` from now, whichever comes first:
// the one survives a reload of systemd, the other a clock that is set back. Not OK: there is no timer.
absl::Status ArmSweepTimer(const OpenBus& open, const std::string& marker, absl::Time ends_at, absl::Duration life,
                           const std::vector<std::string>& command);

// Best effort: a timer that is left finds nothing to sweep.
absl::Status DisarmSweepTimer(const OpenBus& open, const std::string& marker);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_MARKER_MARKERS_H_
