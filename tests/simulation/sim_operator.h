// Gives the simulated coordinator the commands that an operator types, and begins what the real coordinator begins by
// itself after an operation. It chooses and builds operations with the product's own functions.
#ifndef JETTYFLEET_TESTS_SIMULATION_SIM_OPERATOR_H_
#define JETTYFLEET_TESTS_SIMULATION_SIM_OPERATOR_H_

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "proto/fleet.pb.h"
#include "tests/simulation/sim_world.h"

namespace jettyfleet {

// This is the digest of version 3, which corrects the release of a failed rollout.
inline constexpr char kSimCorrected[] = "7777777777777777777777777777777777777777777777777777777777777777";

// Returns the digest of a version, which is a number from 2 on.
std::string SimDigestOf(const std::string& version);

class SimOperator {
 public:
  // The world has to outlive the operator. `on_failure` is used for every deployment.
  SimOperator(SimWorld* world, v1::OnFailure on_failure) : world_(world), on_failure_(on_failure) {}

  // Runs a command line without the leading "jettyfleet", and notes the answer in the history. It knows `abort`,
  // `drill`, `restore`, `deploy`, `rollback`, `patch`, `restart`, `node out|back`, `route drain|restore|apply` and
  // `rollout start|resume|rollback`. A command that begins an operation returns at once.
  absl::Status Run(const std::string& command);

  // Begins the rollback that is due after the latest operation, or its next try.
  void BeginFollowingOperation();

  // Returns what `status` prints after "next:", or "".
  std::string NextCommand();

 private:
  using Words = std::vector<std::string>;

  absl::Status Dispatch(const Words& words);
  absl::Status RunRolloutCommand(const Words& words);
  absl::Status RunOnNodes(SimSetup::Rollout work, const Words& words);
  absl::Status ContinueDeployment(const Words& words);
  absl::Status Deploy(const std::string& archive, const std::string& node);
  absl::Status CarryOut(const ReleaseRequest& request);
  absl::Status RunRollbackCommand(const Words& words);
  absl::Status Resume(const std::string& id, const std::string& version);
  absl::Status RollBack(std::string id, bool force);
  absl::Status ReturnNode(const Words& words);
  absl::Status BeginChange(std::unique_ptr<ChangeRun> run);
  absl::Status Begin(v1::DrillSpec spec);
  v1::DrillSpec SpecFor(v1::Scenario scenario, SimSetup::Rollout rollout, const Words& nodes) const;
  v1::ListOperationsResponse ListOperations() const;

  SimWorld* const world_;
  const v1::OnFailure on_failure_;
  int commands_ = 0;
  std::set<std::string> followed_;
  v1::RestoreResponse restored_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_SIM_OPERATOR_H_
