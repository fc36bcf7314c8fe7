// One part of a release on this node: a file, a tree or a configuration. Staging, dropping, pruning and switching are
// the same for all of them (archive_acts.h), and this interface has what differs.
#ifndef JETTYFLEET_AGENT_ARCHIVE_RELEASE_PART_H_
#define JETTYFLEET_AGENT_ARCHIVE_RELEASE_PART_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "agent/archive/kept_directory.h"
#include "agent/archive/unpack.h"
#include "agent/inspect/unit/unit_reader.h"
#include "common/archive/part_file.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// systemd answers no request while it reloads its units, which Pacemaker, packages and configuration tools all cause.
// The stager waits for that, but for less than the coordinator allows for a switch (kSwitchTimeout).
inline constexpr absl::Duration kStagerSystemdTimeout = absl::Seconds(20);

// Returns Unavailable if systemd does not answer.
inline absl::StatusOr<UnitState> ReadUnitForStager(const std::string& unit) {
  UnitState state = ReadUnitOn(sd_bus_open_system, unit, kStagerSystemdTimeout);
  if (!state.facts.error().empty()) return absl::UnavailableError(state.facts.error());
  return state;
}

// Where the stager finds and keeps things, and what this node lets a coordinator change.
struct StagerPlaces {
  std::string state_dir = "/var/lib/jettyfleet-agent";
  std::string program;                           // this one
  std::string units = "/etc/systemd/system";     // drop-ins
  std::vector<std::string> configuration_below;  // agent.conf
  std::vector<std::string> archives_below;       // agent.conf
  std::string releases = "/var/lib/jettyfleet-releases";
  absl::StatusOr<std::string> (*unpack)(int archive, int directory) = UnpackWithoutRoot;
  absl::StatusOr<UnitState> (*read_unit)(const std::string& unit) = ReadUnitForStager;
};

// Names the release that is to be staged, dropped or put in place.
struct PartRequest {
  std::string target;
  v1::ReleaseKind kind = v1::RELEASE_KIND_FILE;
  std::string sha256;
  // The unit is empty if the action names none.
  v1::ConfigurationPlace place;
  v1::TreeRules tree_rules;
};

// Returns true if the node should have the release from an earlier time, as in a rollback. Such an action removes
// nothing, and has to work on a full disk.
inline bool IsForKeptRelease(const v1::StageArchive& act) { return act.size() == 0; }

// Says which removals an action may complete. Nobody knows for sure that nothing uses a release that has served, so
// such a release is removed while its node is drained.
struct RemovalScope {
  bool includes_served = false;
  absl::Time deadline = absl::InfiniteFuture();
};

// One action owns the object, and uses it on one thread. Messages are one line.
class ReleasePart {
 public:
  // A missing or damaged release is fetched if the coordinator still has it.
  enum class Availability { kReady, kMissing, kDamaged };

  virtual ~ReleasePart() = default;

  // Returns null if nothing has ever been staged for the target, and OpenPart was told to create nothing.
  virtual KeptDirectory* kept() = 0;
  // Takes the lock of the kept directory, and looks again at what is in place.
  virtual absl::Status Lock() = 0;
  // Reads the digest from the disk. It is empty if nothing is there.
  virtual absl::StatusOr<std::string> HashInPlace() = 0;

  // Staging calls these three in order, and Install only if the release is not ready. With `only_compare` they change
  // no release. Verify is called with the lock held, and the other two without.
  virtual absl::StatusOr<Availability> Verify(const v1::StageArchive& act) = 0;
  virtual absl::Status Install(PartFile& archive) = 0;
  virtual v1::ActionResult FinishStaging(const v1::StageArchive& act) = 0;

  // A tree that an earlier version has unpacked has no record. Staging fetches the archives that the first function
  // names, and passes them to the second, without the lock.
  virtual std::vector<std::string> ReleasesWithoutRecord(const v1::StageArchive& /*act*/) { return {}; }
  virtual absl::Status RecordRelease(const std::string& /*sha256*/, PartFile& /*archive*/) { return absl::OkStatus(); }

  // These three need the lock. The list has the digests of what jettyfleet may remove, which is neither the requested
  // release nor the one in place. The one that was used last comes first.
  virtual absl::StatusOr<std::vector<std::string>> OtherReleases() = 0;
  // A release that lies outside the kept directory is only retired, and FinishRemovals removes it.
  virtual absl::Status Remove(const std::string& sha256) = 0;
  // Completes the removals that were begun by this action or an earlier one. Each line names something that stays.
  virtual std::vector<std::string> FinishRemovals(const RemovalScope& /*scope*/) { return {}; }

  // A switch calls the rest with the lock held.
  virtual absl::Status CheckAllowed() { return absl::OkStatus(); }
  // Does everything up to Put, and keeps what is in place.
  virtual absl::Status Prepare(const std::string& in_place) = 0;
  virtual void Abandon() = 0;
  // After Prepare, returns the names of the files and directories from which Jetty may have deployed an application.
  virtual std::vector<std::string> NamesForJetty() const { return {}; }
  // May be repeated after it was interrupted.
  virtual absl::Status Put(const std::string& in_place) = 0;
  // Returns true if Put takes one rename, so that a power cut leaves the old release or the new one.
  virtual bool IsAtomic() { return true; }

  // The action's answer gets these lines.
  const std::vector<std::string>& remarks() const { return remarks_; }

 protected:
  std::vector<std::string> remarks_;
};

// Returns FailedPrecondition or NotFound if the target cannot be reached.
absl::StatusOr<std::unique_ptr<ReleasePart>> OpenPart(const PartRequest& request, const StagerPlaces& places,
                                                      const WriteCall& write, bool create);

// Returns the parts of a switch in their order.
std::vector<PartRequest> PartsOfSwitch(const v1::SwitchArchive& act);

// Returns the refusal of a release that cannot be fetched, and that this node does not have.
v1::ActionResult NoLongerKept(const v1::StageArchive& act);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_RELEASE_PART_H_
