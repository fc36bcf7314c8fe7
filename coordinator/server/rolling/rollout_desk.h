// Rollouts: what has to be known of archives before an operation begins, and what it needs of them until it ends.
#ifndef JETTYFLEET_COORDINATOR_SERVER_ROLLING_ROLLOUT_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_ROLLING_ROLLOUT_DESK_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/claim/rollout_queue.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/rollout/catch_up.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/archive/archive_desk.h"
#include "coordinator/server/desk.h"
#include "coordinator/server/rolling/operation_desk.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. Names and contents of archives are asked for on the archive thread. The
// operations themselves are the OperationDesk's.
class RolloutDesk : public Desk {
 public:
  // The rights of the person in a spec's `who`. They depend on the targets, which only the archives' kinds determine.
  struct Rights {
    std::function<bool(const v1::DrillSpec&)> may_start;
    std::function<absl::Status(const v1::DrillSpec&)> judge_targets;
  };

  RolloutDesk(const Desk& desk, Agents& agents, OperationDesk& operations, ArchiveDesk& archives,
              const ClusterClaims& claims, Rights rights)
      : Desk(desk),
        agents_(agents),
        operations_(operations),
        archives_(archives),
        claims_(claims),
        rights_(std::move(rights)),
        queue_(clock_.WallNow()) {}

  using Resolved = std::function<void(absl::Status, v1::DrillSpec)>;
  // Fills in digest and size; with a `holder`, they are kept under that name. `resolved` is called on the core.
  void Resolve(v1::DrillSpec spec, const std::string& holder, Resolved resolved);

  // Both: `spec` names a known cluster; `done` is called once on the core, and what it answers with lives until then.
  // NOT_FOUND: the coordinator keeps no such archive.
  void Plan(v1::DrillSpec spec, bool compare_archives, v1::PlanRolloutResponse* response, Done done);
  // As OperationDesk::Start. The archive cannot be removed from before this answers until the operation has ended.
  void Start(v1::StartRolloutRequest request, v1::StartRolloutResponse* response, Done done);

  // Begins the rollout that goes on with one that paused at a failure. FAILED_PRECONDITION, in one line: it did not
  // pause, went on before, or something changes the cluster now.
  absl::Status GoOn(const v1::ResumeOperationRequest& request, const std::string& who, std::string* operation_id);

  // Begins the rollout that takes another one back, with all that it went on with, under `*operation_id` where that is
  // not empty. FAILED_PRECONDITION, in one line: there is nothing to go back to (RESULT_CODE_NOTHING_TO_ROLL_BACK), or
  // something changes the cluster now.
  absl::Status Rollback(const v1::RollbackRolloutRequest& request, const std::string& who, std::string* operation_id);

  // Does the same for a person's request, which is refused without `force` if the rollback would remove a version that
  // is marked with --cannot-go-back. `done` is called once on the core.
  void RollbackIfAllowed(const v1::RollbackRolloutRequest& request, const std::string& who, std::string* operation_id,
                         Done done);

  // Begins the operation that brings a node up to date; `done` is called once on the core, when it has begun or not.
  void CatchUp(const std::string& cluster, const HeldBackNode& node, Done done);
  // Does the same, but lets the node keep files that no rollout has deployed, which a site puts there with its own
  // tools.
  void CatchUpOrKeepFiles(const std::string& cluster, const HeldBackNode& node, Done done);
  // Calls `done` with OK if the node has the release. If it has another, this starts to replace it, and says so in a
  // FailedPrecondition error.
  void VerifyOrReplace(const std::string& cluster, const HeldBackNode& release, Done done);

  // Begins rollbacks that were due when the coordinator died. After the operations were taken up.
  absl::Status Resume();

  // For every operation that begins, is taken up or has ended: its archive is kept meanwhile, and a rollback begins
  // after a rollout that failed and wants it.
  void OnOperation(const Operation& operation);

 private:
  // Checks blackouts, and that no other rollout comes first. The request's spec has been resolved.
  absl::Status Admit(const v1::StartRolloutRequest& request, v1::StartRolloutResponse* response);
  // Calls `done` on the core thread with the spec of a catch-up, completed from the stored archives.
  void ResolveCatchUp(const std::string& cluster, const HeldBackNode& node,
                      std::function<void(const v1::DrillSpec&)> done);
  // Adds the nodes to a continuation that were left out of its earlier parts, and have caught up with the old release.
  void AddNodesThatCaughtUp(const Operation& rollout, v1::DrillSpec* continuation) const;
  void FollowUp(const Operation& ended);
  void RecordRecentlyDeployedRelease(const Operation& operation);
  // Gives a rollback's configurations the version that they go back to; none where nodes had them by themselves.
  void NameConfigurations(v1::DrillSpec* back) const;
  // FAILED_PRECONDITION: the rollout went on as another, which `command` is to name instead.
  absl::Status CheckNewest(const Operation& rollout, const char* command) const;
  // Returns the rollouts that `rollout` continues, the newest first.
  absl::StatusOr<std::vector<Operation>> EarlierPartsOf(const Operation& rollout) const;
  // Where none is named: every node with an instance is to be visited, so the resource that has the most.
  void ChooseForTask(v1::DrillSpec* spec) const;
  // Fills in the folder of each configuration that has no target.
  absl::Status Place(const std::vector<absl::StatusOr<v1::ArchiveEntry>>& entries, v1::DrillSpec* spec) const;
  // As ChooseResource, by what the journal has of the cluster's rollouts.
  absl::Status JudgeOwner(v1::DrillSpec* spec) const;
  // Where no version probe tells: the version of what the CIB says that the node has, if that archive is still kept.
  void NameReleases(const ClusterView& view, v1::PlanRolloutResponse* response, std::function<void()> then);

  Agents& agents_;
  OperationDesk& operations_;
  ArchiveDesk& archives_;
  const ClusterClaims& claims_;
  const Rights rights_;
  RolloutQueue queue_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ROLLING_ROLLOUT_DESK_H_
