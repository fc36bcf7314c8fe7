#include "coordinator/releases/plan.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/archive/release_version.h"
#include "common/deployments.h"
#include "common/result_codes.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/releases/deployments.h"
#include "coordinator/releases/file_fit.h"
#include "coordinator/releases/history.h"
#include "coordinator/releases/node_release.h"
#include "coordinator/releases/release_status.h"
#include "coordinator/releases/rollback.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/rollout/suspect_release.h"

namespace jettyfleet {
namespace {

// Only an observation spares a node its visit. A record does not show that somebody has replaced the file.
bool ServesRelease(const std::string& node, const v1::DrillSpec& spec, bool trusts_record, const ClusterView& view) {
  const v1::ResourceDescription& resource = *FindResource(view, spec.resource());
  const auto runs_part = [&](const v1::RolloutPart& part) {
    const NodePart found = PartOnNode(view, resource.name(), part.target(), node);
    return found.Runs(part.sha256()) && found.recorded == part.sha256() && (trusts_record || found.fact != nullptr);
  };
  return absl::c_all_of(PartsOf(spec.rollout()), runs_part) && FindQuarantine(view, node, resource.name()) == nullptr &&
         TakesClients(view, DcView(view)->report.cluster(), resource, node, absl::InfinitePast());
}

void FindUpToDateNodes(const ClusterView& view, v1::DrillSpec* spec) {
  v1::RolloutSpec* const rollout = spec->mutable_rollout();
  rollout->clear_up_to_date_nodes();
  const v1::ResourceDescription* const resource = FindResource(view, spec->resource());
  const std::vector<v1::RolloutPart> parts = PartsOf(*rollout);
  // A release that has failed is tested again on every node.
  const auto has_failed = [&view](const v1::RolloutPart& part) { return HasFailedBefore(view, part.sha256()); };
  if (resource == nullptr || absl::c_any_of(parts, has_failed)) return;
  bool does_any_differ = false;
  for (const std::string& node : NodesWithInstance(view, *resource)) {
    if (!spec->nodes().empty() && !absl::c_linear_search(spec->nodes(), node)) continue;
    const bool is_up_to_date = ServesRelease(node, *spec, /*trusts_record=*/false, view);
    if (is_up_to_date) rollout->add_up_to_date_nodes(node);
    does_any_differ |= !is_up_to_date;
  }
  // A canary that the operator has named is watched before any other node changes.
  auto& up_to_date = *rollout->mutable_up_to_date_nodes();
  const auto is_canary = [rollout](const std::string& node) {
    return absl::c_linear_search(rollout->canary_nodes(), node);
  };
  if (does_any_differ)
    up_to_date.erase(std::remove_if(up_to_date.begin(), up_to_date.end(), is_canary), up_to_date.end());
  // No agent reports damage inside a tree, and deploying the tree again is how it is repaired.
  const auto is_tree = [](const v1::RolloutPart& part) { return part.kind() == v1::RELEASE_KIND_TREE; };
  if (!does_any_differ && absl::c_any_of(parts, is_tree) && !rollout->has_continues())
    rollout->clear_up_to_date_nodes();
}

void NoteReleasesOfIdleNodes(const ClusterView& view, v1::DrillSpec* spec) {
  spec->mutable_rollout()->clear_releases_of_idle_nodes();
  const v1::ResourceDescription* const resource = FindResource(view, spec->resource());
  if (resource == nullptr) return;
  const std::set<std::string> with_instance = NodesWithInstance(view, *resource);
  for (const std::string& node : NodesWithAllowedRelease(view, *resource)) {
    for (const v1::RolloutPart& part : PartsOf(spec->rollout())) {
      const NodePart has = PartOnNode(view, resource->name(), part.target(), node);
      if (with_instance.contains(node) || has.recorded.empty() || has.sha256 != has.recorded) continue;
      v1::NodeContent* const release = spec->mutable_rollout()->add_releases_of_idle_nodes();
      release->set_node(node);
      release->set_target(part.target());
      release->set_sha256(has.recorded);
    }
  }
}

absl::StatusOr<ReleasePlan> Plan(v1::DrillSpec spec, const ReleaseFacts& facts) {
  const bool has_release_in_place = absl::c_any_of(facts.view.nodes, [&](const auto& node) {
    return !PartOnNode(facts.view, spec.resource(), spec.rollout().target(), node.first).sha256.empty();
  });
  const absl::Status fits =
      CheckFileFitsTarget(spec.rollout(), HistoryOf(facts.view, spec.resource()), has_release_in_place);
  if (!fits.ok()) return fits;
  FindUpToDateNodes(facts.view, &spec);
  NoteReleasesOfIdleNodes(facts.view, &spec);
  return ReleasePlan{.spec = std::move(spec)};
}

// Adds the nodes to a continuation that were left out of its earlier parts, and have caught up with the old release.
void AddNodesThatCaughtUp(const Operation& first, const ClusterView& view, v1::DrillSpec* continuation) {
  const v1::ResourceDescription* const resource = FindResource(view, first.spec.resource());
  if (resource == nullptr || !first.spec.nodes().empty() || !first.policy.changes_release()) return;
  const v1::RolloutSpec& rollout = first.spec.rollout();
  for (const std::string& node : NodesWithInstance(view, *resource)) {
    const bool differs = PartOnNode(view, resource->name(), rollout.target(), node).sha256 != rollout.sha256();
    if (differs && first.IsAbsent(node) && !absl::c_linear_search(continuation->nodes(), node)) {
      continuation->add_nodes(node);
    }
  }
}

absl::Status CheckVersionToContinue(const Operation& rollout, const std::string& version) {
  const auto has_version = [&version](const v1::RolloutPart& part) { return IsSameVersion(part.version(), version); };
  if (version.empty() || absl::c_any_of(PartsOf(rollout.spec.rollout()), has_version)) return absl::OkStatus();
  return RefusalError(
      v1::RESULT_CODE_SUPERSEDED,
      absl::StrCat("the latest deployment, ", rollout.id, ", is of ", ReleaseWords(rollout.spec.rollout()),
                   " and not of version ", version, "; to continue it, give its version"));
}

// A task cures no node, so its gate would only wait for a quarantine to end.
absl::Status CheckTaskCanGoOn(const Operation& rollout, const ClusterView& view) {
  for (const v1::QuarantinedNode& node : view.quarantined) {
    if (rollout.policy.runs_task && !node.problem().empty() && !node.has_clients()) {
      return absl::FailedPreconditionError(DescribeQuarantine(node));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<ReleasePlan> Plan(const v1::ResumeOperationRequest& request, const ReleaseFacts& facts) {
  const absl::StatusOr<Operation> rollout = facts.read_operation(request.operation_id());
  if (!rollout.ok()) return rollout.status();
  if (absl::Status meant = CheckVersionToContinue(*rollout, request.version()); !meant.ok()) return meant;
  if (!rollout->end.has_value()) return ReleasePlan{.next = ReleasePlan::Next::kFollow, .operation_id = rollout->id};
  if (!request.version().empty() && rollout->end->state() == v1::OPERATION_STATE_PASSED) {
    return ReleasePlan{.next = ReleasePlan::Next::kNothing, .operation_id = rollout->id};
  }
  absl::StatusOr<v1::DrillSpec> spec = ContinuationOf(*rollout);
  if (!spec.ok()) return spec.status();
  for (const absl::Status& check :
       {CheckIsLatestPart(*rollout, PartCommand::kContinue, facts), CheckMayResume(*rollout, facts.view.deployments),
        CheckIsNotStillStarting(*rollout, facts.view), CheckTaskCanGoOn(*rollout, facts.view)}) {
    if (!check.ok()) return check;
  }
  const absl::StatusOr<Operation> first = facts.read_operation(spec->rollout().continues().first_id());
  if (first.ok()) AddNodesThatCaughtUp(*first, facts.view, &*spec);
  if (rollout->policy.changes_release()) FindUpToDateNodes(facts.view, &*spec);
  spec->mutable_rollout()->clear_releases_of_idle_nodes();
  spec->set_why(request.why());
  return ReleasePlan{.spec = *std::move(spec), .operation_id = NextPartId(rollout->id, rollout->spec)};
}

absl::StatusOr<ReleasePlan> Plan(const v1::RollbackRolloutRequest& request, const ReleaseFacts& facts) {
  absl::StatusOr<ReleasePlan> plan = PlanRollback(request, facts);
  if (plan.ok() && plan->next == ReleasePlan::Next::kStart && plan->spec.rollout().goes_back()) {
    FindUpToDateNodes(facts.view, &plan->spec);
  }
  return plan;
}

absl::StatusOr<ReleasePlan> Plan(const AutomaticRollback& request, const ReleaseFacts& facts) {
  return PlanAutomaticRollback(request.operation_id, facts);
}

}  // namespace

absl::StatusOr<ReleasePlan> PlanRelease(const ReleaseRequest& request, const ReleaseFacts& facts) {
  return std::visit([&facts](const auto& kind) { return Plan(kind, facts); }, request);
}

bool IsDeployedAlready(const v1::DrillSpec& deployment, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, deployment.resource());
  const v1::Deployment* const current = CurrentDeployment(view, deployment.resource());
  if (resource == nullptr || current == nullptr || IsUnderWay(current->state()) ||
      IsUnderWay(current->rollback().state())) {
    return false;
  }
  const auto has_left_work = [resource](const v1::ReleaseStatus& status) {
    return status.resource() == resource->name() && IsUnfinished(status);
  };
  const auto is_wanted = [&](const v1::RolloutPart& part) {
    const v1::ReleaseHistory::Entry* const wanted = WantedAt(HistoryOf(view, resource->name()), part.target());
    return wanted != nullptr && wanted->part().sha256() == part.sha256();
  };
  const std::set<std::string> nodes = NodesWithInstance(view, *resource);
  const auto serves_it = [&](const std::string& node) {
    return ServesRelease(node, deployment, /*trusts_record=*/true, view);
  };
  return !nodes.empty() && absl::c_all_of(nodes, serves_it) &&
         absl::c_all_of(PartsOf(deployment.rollout()), is_wanted) &&
         absl::c_none_of(ReleaseStatusesOf(view, /*is_operation_paused=*/false), has_left_work);
}

}  // namespace jettyfleet
