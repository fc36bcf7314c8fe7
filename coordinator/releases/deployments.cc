#include "coordinator/releases/deployments.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/hints.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/releases/history.h"
#include "coordinator/releases/node_release.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

// Nodes keep their last three releases, so no rollback reaches further back than this.
constexpr int kMaxDeployments = 20;

v1::Deployment* FindDeployment(const std::string& id, v1::ClusterHolds* record) {
  for (v1::Deployment& deployment : *record->mutable_deployments()) {
    if (deployment.operation_id() == id) return &deployment;
  }
  return nullptr;
}

v1::OperationState StateOf(const Operation& operation) {
  return operation.end.has_value() ? operation.end->state() : v1::OPERATION_STATE_RUNNING;
}

void RecordRollback(const Operation& rollback, v1::ClusterHolds* record) {
  v1::Deployment* const deployment = FindDeployment(rollback.spec.rollout().rolls_back(), record);
  if (deployment == nullptr) return;
  v1::RollbackSummary* const summary = deployment->mutable_rollback();
  summary->set_id(rollback.id);
  summary->set_state(StateOf(rollback));
  summary->set_who(rollback.spec.who());
  if (rollback.end.has_value()) *summary->mutable_ended_at() = ToProto(rollback.ended_at);
  summary->set_reason(rollback.end.value_or(v1::OperationEnded()).reason());
  summary->set_code(rollback.end.value_or(v1::OperationEnded()).code());
  // A node that has failed in an earlier rollback is still broken if this one is refused or leaves it out.
  for (const std::string& node : ConsequenceOf(rollback).failed_nodes()) {
    if (!absl::c_linear_search(summary->failed_nodes(), node)) summary->add_failed_nodes(node);
  }
  for (const NodeRun& run : rollback.visits) {
    const bool is_restored = IsInPlace(rollback, run.node) && run.HasReached(v1::NODE_STEP_LB_READY);
    if (is_restored && !absl::c_linear_search(summary->restored_nodes(), run.node))
      summary->add_restored_nodes(run.node);
  }
}

// A release that jettyfleet did not deploy may have no version, but the nodes have reported its digest.
void NameReplacedByDigest(const Operation& operation, v1::VersionChange* versions) {
  constexpr std::size_t kShownDigits = 8;
  for (const std::string& node : operation.nodes) {
    const std::string sha256 = ReleaseOf(operation, node, "").before_sha256();
    const std::string name = absl::StrCat("sha256 ", sha256.substr(0, kShownDigits));
    if (!sha256.empty() && !absl::c_linear_search(versions->before(), name)) versions->add_before(name);
  }
}

bool FollowsIncompleteDeployment(const Operation& operation, const v1::ClusterHolds& record) {
  for (auto other = record.deployments().rbegin(); other != record.deployments().rend(); ++other) {
    if (other->operation_id() == operation.id || other->resource() != operation.spec.resource()) continue;
    if (!IsRolledBack(*other)) return !IsComplete(*other);
  }
  return false;
}

// Returns true if the operation has only given the wanted release to some nodes that had lost it.
bool IsRepairOfWantedRelease(const Operation& operation, const v1::ClusterHolds& record) {
  const auto had_it = [&operation](const std::string& node) { return HadReleaseWhenStaged(operation, node); };
  if (operation.spec.rollout().has_continues() || absl::c_none_of(operation.instance_nodes, had_it)) return false;
  const v1::ReleaseHistory* const history =
      FindBy(record.histories(), &v1::ReleaseHistory::resource, operation.spec.resource());
  const auto is_wanted = [history](const v1::RolloutPart& part) {
    const v1::ReleaseHistory::Entry* const wanted = WantedAt(*history, part.target());
    return wanted != nullptr && wanted->part().sha256() == part.sha256();
  };
  return history != nullptr && absl::c_all_of(PartsOf(operation.spec.rollout()), is_wanted) &&
         !FollowsIncompleteDeployment(operation, record);
}

void RecordEnd(const Operation& operation, v1::Deployment* deployment, v1::ClusterHolds* record) {
  const bool has_changed_a_node = absl::c_any_of(
      operation.nodes, [&operation](const std::string& node) { return MayHaveChanged(operation, node); });
  // A first part that has changed nothing is not in effect, and is always the newest entry.
  const v1::OperationState state = operation.end->state();
  // A deployment that found all nodes up to date ends an earlier one that has stopped.
  const bool completes_another = state == v1::OPERATION_STATE_PASSED && FollowsIncompleteDeployment(operation, *record);
  // After a repair, `rollback` still means the deployment that has brought the release.
  if (state == v1::OPERATION_STATE_PASSED && !operation.spec.rollout().goes_back() &&
      IsRepairOfWantedRelease(operation, *record)) {
    return record->mutable_deployments()->RemoveLast();
  }
  if (!has_changed_a_node && !operation.spec.rollout().has_continues() && !completes_another) {
    // The nodes may have got the release from the site, or from a deployment that a restored backup lacks.
    if (state == v1::OPERATION_STATE_PASSED) RecordInHistory(operation, record);
    if (state == v1::OPERATION_STATE_ABORTED || state == v1::OPERATION_STATE_FAILED) RecordEarlyStop(operation, record);
    return record->mutable_deployments()->RemoveLast();
  }
  deployment->set_is_partial(state == v1::OPERATION_STATE_PASSED && !HasReachedAllNodes(operation));
  *deployment->mutable_ended_at() = ToProto(operation.ended_at);
  deployment->set_reason(operation.end->reason());
  if (deployment->versions().before().empty()) NameReplacedByDigest(operation, deployment->mutable_versions());
  const v1::Blame blame = ConsequenceOf(operation).blame();
  deployment->set_has_failed(state != v1::OPERATION_STATE_PASSED &&
                             (deployment->has_failed() || blame == v1::BLAME_CHANGE));
  deployment->set_has_failed_smoke_test(blame == v1::BLAME_CHANGE &&
                                        operation.stop->cause() == v1::StopRequested::CAUSE_SMOKE_TEST);
  const std::vector<std::string> pages = WorkingFrontPages(operation, /*node=*/"", deployment->resource());
  if (deployment->has_failed()) deployment->mutable_front_pages()->Assign(pages.begin(), pages.end());
  deployment->set_had_unexplained_errors(operation.end->code() == v1::RESULT_CODE_UNEXPLAINED_ERRORS);
  deployment->set_can_resume(ContinuationOf(operation).ok());
  RecordInHistory(operation, record);
  const v1::ReleaseHistory& history =
      *FindBy(record->histories(), &v1::ReleaseHistory::resource, deployment->resource());
  const bool has_replaced_a_release =
      absl::c_any_of(operation.nodes,
                     [&operation](const std::string& node) {
                       return MayHaveChanged(operation, node) && HasChanged(PartChangesOnNode(operation, node));
                     }) ||
      !PreviousRelease(operation, operation.spec.rollout().target(), history).empty();
  if (has_replaced_a_release && !deployment->cannot_go_back()) deployment->set_can_roll_back(true);
}

// Returns true if the resource's unit runs on some node, and has not answered there yet, or says that it is not ready.
bool IsAnyInstanceStarting(const ClusterView& view, const std::string& name) {
  const v1::ResourceDescription* const resource = FindResource(view, name);
  return resource != nullptr && absl::c_any_of(view.nodes, [resource](const auto& node) {
           const HostView& host = node.second;
           const v1::HttpFact* const http = HttpOf(host, *resource);
           return UnitOf(host, *resource) != nullptr && UnitActive(host, *resource) != v1::ANSWER_NO &&
                  (http == nullptr || http->status() == 0 || SaysNotReady(*http));
         });
}

v1::NextStep StepToDeploy(const ClusterView& view, const v1::Deployment& deployment, bool needs_fix,
                          std::string effect) {
  std::vector<std::string> archives;
  for (const v1::RolloutPart& part : deployment.parts()) {
    archives.push_back(absl::StrCat(part.name(), ":", needs_fix ? "VERSION" : part.version()));
  }
  if (needs_fix && archives.size() == 1) archives = {"FILE"};
  return MakeStep(DeployCommand(view.cluster, archives), needs_fix ? "deploys a corrected version" : std::move(effect));
}

// Commands need the resource's name only if the cluster has several.
std::string ResourceToName(const ClusterView& view, const v1::Deployment& deployment) {
  return view.description.resources_size() > 1 ? deployment.resource() : "";
}

v1::NextStep StepToContinue(const ClusterView& view, const v1::Deployment& deployment) {
  const std::string resource = ResourceToName(view, deployment);
  return MakeStep(
      absl::StrCat(ContinueDeploymentCommand(view.cluster), resource.empty() ? "" : " --resource ", resource),
      "updates the remaining nodes");
}

bool DoesAnyNodeServe(const v1::Deployment& deployment, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, deployment.resource());
  if (resource == nullptr) return false;
  for (const std::string& node : CountPeers(view, *resource, {}).serving) {
    for (const v1::RolloutPart& part : deployment.parts()) {
      if (PartOnNode(view, resource->name(), part.target(), node).sha256 == part.sha256()) return true;
    }
  }
  return false;
}

// Returns the advice while a node is in quarantine that has failed in the deployment's rollback, and otherwise nullopt.
// Repeating that rollback would only break further nodes.
std::optional<v1::NextStep> StepAfterFailedRollback(const ClusterView& view, const v1::Deployment& deployment) {
  for (const v1::QuarantinedNode& quarantine : view.quarantined) {
    if (!absl::c_linear_search(deployment.rollback().failed_nodes(), quarantine.node())) continue;
    if (quarantine.resource() != deployment.resource() || !HasFailed(quarantine)) continue;
    if (DoesAnyNodeServe(deployment, view)) {
      return StepToDeploy(view, deployment, deployment.has_failed(),
                          "installs the release that the serving nodes have");
    }
    // A test alone would not help, because an application that has failed to start stays so.
    return MakeStep(RestartCommand(view.cluster, ResourceToName(view, deployment), quarantine.node()),
                    "restarts and tests the node, which has the release of the serving nodes; repair it first");
  }
  return std::nullopt;
}

bool HasEndedAfter(const Operation& rollout, const v1::Deployment& deployment) {
  return deployment.resource() == rollout.spec.resource() && deployment.operation_id() != rollout.id &&
         FromProto(deployment.ended_at()) > rollout.ended_at;
}

}  // namespace

void RecordDeployment(const Operation& operation, v1::ClusterHolds* record) {
  const v1::RolloutSpec& rollout = operation.spec.rollout();
  if (!operation.policy.changes_release() || operation.spec.who() == kAutomaticRepairAuthor) return;
  if (!rollout.rolls_back().empty()) {
    RecordRollback(operation, record);
    if (operation.end.has_value()) RecordInHistory(operation, record);
    return;
  }
  v1::Deployment* deployment = FindDeployment(operation.id, record);
  if (deployment == nullptr) deployment = FindDeployment(rollout.continues().id(), record);
  if (deployment == nullptr) {
    if (record->deployments_size() >= kMaxDeployments) record->mutable_deployments()->DeleteSubrange(0, 1);
    deployment = record->add_deployments();
    deployment->set_resource(operation.spec.resource());
    deployment->set_who(operation.spec.who());
    deployment->set_goes_back(rollout.goes_back());
    deployment->set_cannot_go_back(rollout.cannot_go_back());
    *deployment->mutable_versions() = operation.spec.versions();
    if (operation.spec.has_requested_at()) *deployment->mutable_requested_at() = operation.spec.requested_at();
    for (v1::RolloutPart& part : PartsOf(rollout)) *deployment->add_parts() = std::move(part);
  }
  deployment->set_operation_id(operation.id);
  deployment->set_state(StateOf(operation));
  deployment->clear_rollback();
  if (operation.end.has_value()) RecordEnd(operation, deployment, record);
}

absl::Status CheckMayResume(const Operation& rollout, const std::vector<v1::Deployment>& deployments) {
  if (!rollout.policy.changes_release()) return absl::OkStatus();
  for (auto deployment = deployments.rbegin(); deployment != deployments.rend(); ++deployment) {
    const bool was_rolled_back = deployment->operation_id() == rollout.id && deployment->has_rollback() &&
                                 deployment->rollback().state() != v1::OPERATION_STATE_REFUSED;
    if (!was_rolled_back && !HasEndedAfter(rollout, *deployment)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("rollout ", rollout.id, " cannot be resumed, because ",
                     was_rolled_back ? deployment->rollback().id() : deployment->operation_id(),
                     " has changed the nodes' release since; to deploy its release, use 'jettyfleet deploy'"));
  }
  return absl::OkStatus();
}

absl::Status CheckIsNotStillStarting(const Operation& rollout, const ClusterView& view) {
  if (!rollout.stop.has_value() || rollout.stop->code() != v1::RESULT_CODE_STILL_STARTING) return absl::OkStatus();
  const v1::QuarantinedNode* const node = FindQuarantine(view, rollout.stop->node(), rollout.spec.resource());
  if (node == nullptr || node->cause() != v1::QUARANTINE_CAUSE_UNTESTED) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      node->node(),
      " is still starting, and resuming would restart it. Wait until 'jettyfleet status' shows it serving; ",
      "if the start hangs for good, run '", RollbackByIdCommand(rollout.id), "'"));
}

absl::Status CheckIsNotReplaced(const Operation& rollout, const std::vector<v1::Deployment>& deployments) {
  if (!rollout.end.has_value() || rollout.end->state() == v1::OPERATION_STATE_PASSED) return absl::OkStatus();
  for (auto later = deployments.rbegin(); later != deployments.rend(); ++later) {
    const bool is_in_effect = later->state() == v1::OPERATION_STATE_PASSED && !IsRolledBack(*later);
    const auto has_same_target = [&later](const v1::RolloutPart& part) {
      return FindBy(later->parts(), &v1::RolloutPart::target, part.target()) != nullptr;
    };
    if (!is_in_effect || !HasEndedAfter(rollout, *later) ||
        !absl::c_all_of(PartsOf(rollout.spec.rollout()), has_same_target)) {
      continue;
    }
    return absl::FailedPreconditionError(absl::StrCat(
        "rollout ", rollout.id, " did not pass, and ", later->operation_id(),
        " has replaced its release since; to undo that one, run '", RollbackByIdCommand(later->operation_id()),
        "', or add --force to go back to the release before ", rollout.id));
  }
  return absl::OkStatus();
}

absl::Status CheckIsNotSuperseded(const v1::DrillSpec& spec, const std::vector<v1::Deployment>& deployments,
                                  absl::Time now) {
  for (auto later = deployments.rbegin(); later != deployments.rend(); ++later) {
    // A time in the future is from before the clock was set back.
    const absl::Time requested_at = FromProto(later->requested_at());
    if (requested_at <= FromProto(spec.requested_at()) || requested_at > now) continue;
    if (later->resource() != spec.resource()) continue;
    if (later->state() != v1::OPERATION_STATE_PASSED && IsRolledBack(*later)) continue;
    for (const v1::RolloutPart& part : PartsOf(spec.rollout())) {
      const v1::RolloutPart* const newer = FindBy(later->parts(), &v1::RolloutPart::target, part.target());
      if (newer == nullptr || newer->sha256() == part.sha256()) continue;
      return RefusalError(v1::RESULT_CODE_SUPERSEDED,
                          absl::StrCat(newer->name(), " ", newer->version(), " was requested after ", part.name(), " ",
                                       part.version(), ", and its rollout ", later->operation_id(),
                                       " has started first; to deploy the older one anyway, repeat the command"));
    }
  }
  return absl::OkStatus();
}

std::string FindJustAbortedDeployment(const std::vector<v1::Deployment>& deployments, absl::Time now) {
  constexpr absl::Duration kRollbackFollowsWithin = absl::Seconds(5);
  if (deployments.empty()) return "";
  const v1::Deployment& latest = deployments.back();
  if (latest.state() != v1::OPERATION_STATE_ABORTED || latest.has_rollback()) return "";
  return absl::AbsDuration(now - FromProto(latest.ended_at())) < kRollbackFollowsWithin ? latest.operation_id() : "";
}

const v1::Deployment* DeploymentOf(const v1::NodeHold& hold, const v1::ClusterHolds& record) {
  const v1::Deployment* latest = nullptr;
  for (const v1::Deployment& deployment : record.deployments()) {
    const auto is_held = [&hold](const v1::RolloutPart& part) {
      return FindBy(hold.release(), &v1::RolloutPart::sha256, part.sha256()) != nullptr;
    };
    if (absl::c_all_of(deployment.parts(), is_held)) latest = &deployment;
  }
  return latest;
}

bool HasReleasePassedSince(const v1::NodeHold& hold, const v1::ClusterHolds& record) {
  const v1::Deployment* const origin = FindBy(record.deployments(), &v1::Deployment::operation_id, hold.operation_id());
  const v1::Deployment* const latest = DeploymentOf(hold, record);
  if (origin == nullptr || latest == nullptr || latest->state() != v1::OPERATION_STATE_PASSED) return false;
  const v1::ReleaseHistory* const history = FindBy(record.histories(), &v1::ReleaseHistory::resource, hold.resource());
  const auto is_replaced = [history, latest](const v1::RolloutPart& part) {
    const v1::ReleaseHistory::Entry* const wanted = history == nullptr ? nullptr : WantedAt(*history, part.target());
    return wanted != nullptr && wanted->part().sha256() != part.sha256() &&
           FromProto(wanted->since()) > FromProto(latest->ended_at());
  };
  return !latest->has_rollback() && FromProto(latest->ended_at()) > FromProto(origin->ended_at()) &&
         absl::c_none_of(latest->parts(), is_replaced);
}

bool IsUnderWay(v1::OperationState state) { return state == v1::OPERATION_STATE_RUNNING; }

bool IsRolledBack(const v1::Deployment& deployment) {
  return deployment.rollback().state() == v1::OPERATION_STATE_PASSED;
}

bool IsComplete(const v1::Deployment& deployment) {
  return deployment.state() == v1::OPERATION_STATE_PASSED && !deployment.is_partial() && !deployment.has_rollback();
}

v1::NextStep MakeStep(std::string command, std::string effect) {
  v1::NextStep step;
  step.set_command(std::move(command));
  step.set_effect(std::move(effect));
  return step;
}

std::string CommandToRollBack(const ClusterView& view, const v1::Deployment& deployment) {
  std::string latest;
  for (const v1::Deployment& other : view.deployments) {
    if (other.resource() == deployment.resource()) latest = other.operation_id();
  }
  // In these two cases a plain `rollback` is refused, because it is more likely a repeated command.
  const bool looks_repeated = deployment.goes_back() || !HistoryOf(view, deployment.resource()).aborted_id().empty();
  if (latest != deployment.operation_id() || looks_repeated) return RollbackByIdCommand(deployment.operation_id());
  return RollbackCommand(view.cluster, ResourceToName(view, deployment));
}

v1::NextStep StepToEndDeployment(const ClusterView& view, const v1::Deployment& deployment, bool has_failed_node) {
  if (IsUnderWay(deployment.state()) || IsUnderWay(deployment.rollback().state())) return {};
  if (std::optional<v1::NextStep> step = StepAfterFailedRollback(view, deployment)) return *std::move(step);
  const bool is_inconclusive =
      deployment.state() == v1::OPERATION_STATE_FAILED && !deployment.has_failed() && !deployment.has_rollback();
  if (is_inconclusive && deployment.can_resume() && !deployment.had_unexplained_errors()) {
    // A node that is still starting returns by itself, and both commands would stop it.
    if (has_failed_node && IsAnyInstanceStarting(view, deployment.resource())) return {};
    return StepToContinue(view, deployment);
  }
  if (!IsRolledBack(deployment) && (deployment.can_roll_back() || deployment.has_rollback())) {
    return MakeStep(CommandToRollBack(view, deployment) + (deployment.can_roll_back() ? "" : " --force"),
                    "rolls back to the previous release");
  }
  if (deployment.can_resume() && !has_failed_node) {
    return StepToContinue(view, deployment);
  }
  return StepToDeploy(view, deployment, has_failed_node || deployment.has_failed(), "updates the remaining nodes");
}

}  // namespace jettyfleet
