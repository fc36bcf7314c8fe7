// What a host remembers of the task that a rollout has it do. It outlives every process, and the host's boots.
#ifndef JETTYFLEET_AGENT_ACT_MAINTAIN_RECORD_H_
#define JETTYFLEET_AGENT_ACT_MAINTAIN_RECORD_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "proto/agent_state.pb.h"

namespace jettyfleet {

class MaintenanceFiles {
 public:
  explicit MaintenanceFiles(std::string state_dir) : state_dir_(std::move(state_dir)) {}

  static constexpr char kRecordName[] = "maintenance.json";

  // NotFound: this host has never done a task. DataLoss: as ReadJsonFile.
  absl::StatusOr<v1::MaintenanceRecord> Read() const;
  absl::Status Write(v1::MaintenanceRecord record) const;

  // While this file is there neither Corosync nor Pacemaker starts on this host, whoever asks: their units have a
  // condition (deploy/cluster-hold.conf).
  std::string HoldPath() const { return state_dir_ + "/cluster-held"; }
  bool IsHeld() const;
  absl::Status Hold() const;
  absl::Status Release() const;

  // When a task last ended well here; InfinitePast: never.
  absl::Time PatchedAt() const;
  absl::Status NotePatched() const;

  // ResourceExhausted: the disk is too full for what a task has to write there.
  absl::Status TryRoom() const;
  // What was installed before the task. The file is no smaller than what the rest of the task has to write: once it is
  // forgotten there is room for that on a disk that the task has filled.
  absl::Status NotePackages(std::string listed) const;
  std::string PackagesBefore() const;
  void ForgetPackages() const;

 private:
  const std::string state_dir_;
};

bool IsOver(const v1::MaintenanceRecord& record);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_MAINTAIN_RECORD_H_
