#include "coordinator/releases/release_status.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/hints.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/releases/deployments.h"
#include "coordinator/releases/differences.h"
#include "coordinator/releases/history.h"
#include "coordinator/releases/node_release.h"

namespace jettyfleet {
namespace {

bool HasNodeWithFailedRelease(const ClusterView& view, const std::string& resource) {
  return absl::c_any_of(view.quarantined, [&resource](const v1::QuarantinedNode& quarantine) {
    return quarantine.resource() == resource && quarantine.has_new_release();
  });
}

// Returns true if a stopped deployment has left its release on some nodes only, or on any after a failed rollback.
bool HasLeftWork(const ClusterView& view, const v1::ResourceDescription& resource, const v1::Deployment& deployment) {
  const std::set<std::string> nodes = NodesWithAllowedRelease(view, resource);
  return absl::c_any_of(deployment.parts(), [&](const v1::RolloutPart& part) {
    const std::size_t updated = absl::c_count_if(nodes, [&](const std::string& node) {
      return PartOnNode(view, resource.name(), part.target(), node).sha256 == part.sha256();
    });
    const bool has_failed_both_ways = deployment.has_rollback() && deployment.state() != v1::OPERATION_STATE_PASSED;
    return updated > 0 && (updated < nodes.size() || has_failed_both_ways);
  });
}

// Returns the latest deployment that has neither passed nor been rolled back, unless a later one has passed.
const v1::Deployment* FindOpenDeployment(const ClusterView& view, const std::string& resource) {
  for (auto deployment = view.deployments.rbegin(); deployment != view.deployments.rend(); ++deployment) {
    if (deployment->resource() != resource || IsRolledBack(*deployment)) continue;
    const bool is_complete = deployment->state() == v1::OPERATION_STATE_PASSED && !deployment->has_rollback();
    return is_complete ? nullptr : &*deployment;
  }
  return nullptr;
}

// Sets since, by and previous. A deployment that did not pass has never been the release of all nodes.
void AddLatestChange(const ClusterView& view, v1::ReleaseStatus* status) {
  for (const v1::Deployment& deployment : view.deployments) {
    if (deployment.resource() != status->resource() || deployment.state() != v1::OPERATION_STATE_PASSED) continue;
    const bool is_undone = IsRolledBack(deployment);
    const google::protobuf::Timestamp& at = is_undone ? deployment.rollback().ended_at() : deployment.ended_at();
    if (FromProto(at) <= FromProto(status->since())) continue;
    *status->mutable_since() = at;
    status->set_by(is_undone ? deployment.rollback().who() : deployment.who());
    status->clear_previous();
    if (is_undone) {
      status->add_previous(deployment.versions().after());
    } else {
      *status->mutable_previous() = deployment.versions().before();
    }
  }
  // A deployment that found its release on all nodes has made it the wanted one, and nothing is known of how it came.
  const auto& entries = HistoryOf(view, status->resource()).entries();
  if (entries.empty() || entries.rbegin()->is_return() ||
      FromProto(entries.rbegin()->since()) <= FromProto(status->since())) {
    return;
  }
  *status->mutable_since() = entries.rbegin()->since();
  status->clear_by();
  status->clear_previous();
}

v1::ReleaseStatus StatusOfResource(const ClusterView& view, const v1::ResourceDescription& resource,
                                   const v1::Deployment& latest, bool is_operation_paused) {
  v1::ReleaseStatus status;
  status.set_resource(resource.name());
  *status.mutable_deployment() = latest;
  status.set_is_replaced_by_site(!IsUnderWay(latest.state()) && !IsUnderWay(latest.rollback().state()) &&
                                 IsReplacedBySite(view, resource));
  if (!status.is_replaced_by_site()) AddLatestChange(view, &status);
  const v1::Deployment* const open = FindOpenDeployment(view, resource.name());
  if (open != nullptr && IsUnderWay(open->rollback().state())) {
    *status.mutable_deployment() = *open;
    status.set_state(v1::ReleaseStatus::STATE_ROLLING_BACK);
  } else if (IsUnderWay(latest.state())) {
    status.set_state(is_operation_paused ? v1::ReleaseStatus::STATE_PAUSED : v1::ReleaseStatus::STATE_ROLLING_OUT);
  } else if (open != nullptr &&
             (HasNodeWithFailedRelease(view, resource.name()) || HasLeftWork(view, resource, *open))) {
    *status.mutable_deployment() = *open;
    const bool is_paused = open->can_resume() && !open->has_rollback();
    status.set_state(is_paused ? v1::ReleaseStatus::STATE_PAUSED : v1::ReleaseStatus::STATE_UNFINISHED);
  } else if (IsRolledBack(latest)) {
    // An earlier deployment may have been rolled back after it.
    for (const v1::Deployment& other : view.deployments) {
      const bool is_later =
          FromProto(other.rollback().ended_at()) > FromProto(status.deployment().rollback().ended_at());
      if (other.resource() == resource.name() && IsRolledBack(other) && is_later) *status.mutable_deployment() = other;
    }
    status.set_state(v1::ReleaseStatus::STATE_ROLLED_BACK);
  } else {
    status.set_state(open == nullptr ? v1::ReleaseStatus::STATE_DEPLOYED : v1::ReleaseStatus::STATE_STOPPED);
  }
  return status;
}

v1::NextStep StepToReturn(const ClusterView& view, const std::string& host) {
  return MakeStep(absl::StrCat("jettyfleet node back ", host, " --cluster ", view.cluster),
                  "returns it to the cluster");
}

// Returns a node that is out by hand and may have the deployment's release, or "". No rollback can reach such a node.
std::string AbsentNodeWithRelease(const ClusterView& view, const v1::Deployment& deployment) {
  const v1::ResourceDescription* const resource = FindResource(view, deployment.resource());
  const bool has_left_work = resource != nullptr && HasLeftWork(view, *resource, deployment);
  for (const auto& [node, host] : view.nodes) {
    // If the deployment has left nothing on the other nodes, only this quarantine keeps it open.
    const v1::QuarantinedNode* const quarantine = FindAnyQuarantine(view, node, deployment.resource());
    const bool keeps_it_open = !has_left_work && quarantine != nullptr && quarantine->has_new_release();
    const bool has_release = absl::c_any_of(deployment.parts(), [&, &node = node](const v1::RolloutPart& part) {
      return PartOnNode(view, deployment.resource(), part.target(), node).recorded == part.sha256();
    });
    // A later operation may have removed the node's mark, which shows when the rollback is refused.
    if ((has_release || keeps_it_open || deployment.has_rollback()) && IsWithAPerson(view, node)) return node;
  }
  return "";
}

}  // namespace

const v1::Deployment* CurrentDeployment(const ClusterView& view, const std::string& resource) {
  for (const v1::ReleaseStatus& status : ReleaseStatusesOf(view, /*is_operation_paused=*/false)) {
    if (status.resource() != resource) continue;
    return FindBy(view.deployments, &v1::Deployment::operation_id, status.deployment().operation_id());
  }
  return nullptr;
}

std::vector<v1::ReleaseStatus> ReleaseStatusesOf(const ClusterView& view, bool is_operation_paused) {
  std::vector<v1::ReleaseStatus> statuses;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    const v1::Deployment* latest = nullptr;
    for (const v1::Deployment& deployment : view.deployments) {
      if (deployment.resource() == resource.name()) latest = &deployment;
    }
    if (latest != nullptr) statuses.push_back(StatusOfResource(view, resource, *latest, is_operation_paused));
  }
  return statuses;
}

v1::NextStep ChooseNextStep(const ClusterView& view, const v1::ClusterStatus& status) {
  if (!status.running_operation().empty()) return {};
  for (const v1::ReleaseStatus& release : status.releases()) {
    if (release.state() != v1::ReleaseStatus::STATE_PAUSED && release.state() != v1::ReleaseStatus::STATE_UNFINISHED)
      continue;
    const std::string absent = AbsentNodeWithRelease(view, release.deployment());
    if (!absent.empty()) return StepToReturn(view, absent);
    return StepToEndDeployment(view, release.deployment(), HasNodeWithFailedRelease(view, release.resource()));
  }
  for (const v1::QuarantinedNode& quarantine : view.quarantined) {
    if (quarantine.next_command().empty() || IsWithAPerson(view, quarantine.node())) continue;
    const std::string resource = view.description.resources_size() > 1 ? quarantine.resource() : "";
    if (quarantine.next_command() == RestartCommand(view.cluster, resource, quarantine.node()))
      return MakeStep(quarantine.next_command(), "restarts and tests the node; repair it first");
    const bool is_test = quarantine.next_command() == StepToReturn(view, quarantine.node()).command();
    return MakeStep(quarantine.next_command(),
                    is_test ? "tests the node again; repair it first" : "replaces the failed release");
  }
  for (const auto& [host, record] : view.hosts_out) {
    if (IsWithAPerson(view, host)) return StepToReturn(view, host);
  }
  return {};
}

}  // namespace jettyfleet
