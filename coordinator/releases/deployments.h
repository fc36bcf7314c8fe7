// Keeps a summary of a cluster's latest deployments, and derives from it how an unfinished one is ended.
#ifndef JETTYFLEET_COORDINATOR_RELEASES_DEPLOYMENTS_H_
#define JETTYFLEET_COORDINATOR_RELEASES_DEPLOYMENTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/fleet.pb.h"
#include "proto/holds.pb.h"

namespace jettyfleet {

// Updates the summary of the deployment that the operation is, continues or rolls back, and the resource's history.
void RecordDeployment(const Operation& operation, v1::ClusterHolds* record);

// Refuses to resume a deployment after a rollback of it, or after another deployment to its resource. Its nodes no
// longer have what its continuation assumes. `deployments` are the cluster's latest, the newest last.
absl::Status CheckMayResume(const Operation& rollout, const std::vector<v1::Deployment>& deployments);

// Fails while the node whose long first start has paused the rollout has not come up.
absl::Status CheckIsNotStillStarting(const Operation& rollout, const ClusterView& view);

// Refuses to roll back a deployment that stopped halfway, if another one has passed since. The command is most
// likely an old one, and would undo the later deployment too.
absl::Status CheckIsNotReplaced(const Operation& rollout, const std::vector<v1::Deployment>& deployments);

// Refuses a rollout that would replace the release of one that was requested after it.
absl::Status CheckIsNotSuperseded(const v1::DrillSpec& spec, const std::vector<v1::Deployment>& deployments,
                                  absl::Time now);

// Returns the ID of the latest deployment if it was aborted a moment ago and has no rollback yet, or else "". Scripts,
// and `rollback` before 0.4, abort a deployment with one request and roll it back with the next.
std::string FindJustAbortedDeployment(const std::vector<v1::Deployment>& deployments, absl::Time now);

// Returns the latest deployment of the hold's release, or null if that release is not in question.
const v1::Deployment* DeploymentOf(const v1::NodeHold& hold, const v1::ClusterHolds& record);

// Returns true if a failed deployment has made the hold, and another attempt with its release has passed on other nodes
// and is still in effect.
bool HasReleasePassedSince(const v1::NodeHold& hold, const v1::ClusterHolds& record);

bool IsUnderWay(v1::OperationState state);
bool IsRolledBack(const v1::Deployment& deployment);
// Returns true if the deployment has passed on all nodes, and no rollback of it has begun.
bool IsComplete(const v1::Deployment& deployment);

v1::NextStep MakeStep(std::string command, std::string effect);

// Returns the shortest command that undoes the deployment if it is run now.
std::string CommandToRollBack(const ClusterView& view, const v1::Deployment& deployment);

// Returns the command that leaves the cluster with one good release after the deployment has stopped. It is empty while
// the deployment or its rollback runs. `has_failed_node` says that its release keeps a node in quarantine.
v1::NextStep StepToEndDeployment(const ClusterView& view, const v1::Deployment& deployment, bool has_failed_node);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_RELEASES_DEPLOYMENTS_H_
