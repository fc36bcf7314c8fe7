#include "coordinator/releases/rollback.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/archive/release_kind.h"
#include "common/hints.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/releases/deployments.h"
#include "coordinator/releases/earlier_release.h"
#include "coordinator/releases/history.h"
#include "coordinator/releases/node_release.h"
#include "coordinator/releases/release_names.h"
#include "coordinator/releases/release_status.h"
#include "coordinator/releases/rollback_targets.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

using Entry = v1::ReleaseHistory::Entry;

// A node goes back to what it has served before, and need not be watched for as long as something new.
constexpr absl::Duration kLongestBakeBack = absl::Seconds(10);
// Open requests get twice the drain's deadline.
constexpr absl::Duration kShortestDrainDeadlineBack = absl::Seconds(4);

absl::Status NothingToRollBack(absl::string_view why) {
  return RefusalError(v1::RESULT_CODE_NOTHING_TO_ROLL_BACK, std::string(why));
}

// Refuses to return `target` to the release `sha256` if a marked release has been on some node since that one served.
// If it is not in the history, it is taken to have served until `otherwise_since`.
absl::Status CheckMayGoBack(const std::string& resource, const std::string& target, const std::string& sha256,
                            absl::Time otherwise_since, const ReleaseFacts& facts) {
  const v1::ReleaseHistory& history = HistoryOf(facts.view, resource);
  const Entry* const served = FindServed(history, target, sha256);
  const absl::Time since = served == nullptr ? otherwise_since : FromProto(served->since());
  const auto check = [&](const v1::RolloutPart& part, bool was_marked) {
    const bool is_marked = was_marked || facts.store.marked.contains(part.sha256());
    if (part.target() != target || part.sha256() == sha256 || !is_marked) return absl::OkStatus();
    return CannotGoBackError(absl::StrCat(part.name(), " ", part.version()));
  };
  absl::Status allowed;
  for (const Entry& entry : history.entries()) {
    if (!entry.is_return() && FromProto(entry.since()) > since)
      allowed.Update(check(entry.part(), entry.cannot_go_back()));
  }
  // A deployment that has not passed may have migrated the database all the same.
  for (const v1::Deployment& deployment : facts.view.deployments) {
    const bool is_since = IsUnderWay(deployment.state()) || FromProto(deployment.ended_at()) > since;
    if (deployment.resource() != resource || !is_since || IsRolledBack(deployment) || deployment.goes_back()) continue;
    for (const v1::RolloutPart& part : deployment.parts()) allowed.Update(check(part, deployment.cannot_go_back()));
  }
  return allowed;
}

absl::Status CheckMayUndo(const DeploymentParts& parts, const ReleaseFacts& facts) {
  const Operation& first = parts.back();
  const v1::RolloutSpec& rollout = first.spec.rollout();
  for (const v1::RolloutPart& part : PartsOf(rollout)) {
    if (facts.store.marked.contains(part.sha256()))
      return CannotGoBackError(absl::StrCat(part.name(), " ", part.version()));
  }
  absl::Status allowed = rollout.cannot_go_back() ? CannotGoBackError(ReleaseWords(rollout)) : absl::OkStatus();
  for (const v1::RolloutPart& part : PartsOf(rollout)) {
    const std::string previous = PreviousRelease(first, part.target(), HistoryOf(facts.view, first.spec.resource()));
    allowed.Update(CheckMayGoBack(first.spec.resource(), part.target(), previous, first.began_at, facts));
  }
  return allowed;
}

absl::Status CheckIsDeployment(const Operation& rollout) {
  if (!rollout.policy.changes_release()) {
    return NothingToRollBack(
        absl::StrCat("operation ", rollout.id, " deployed no release: there is nothing to roll back to"));
  }
  if (rollout.policy.release == Policy::Release::kSameAsServingNodes) {
    return NothingToRollBack(
        absl::StrCat("operation ", rollout.id, " only brought one node up to date: there is nothing to roll back to"));
  }
  if (rollout.policy.release == Policy::Release::kPrevious) {
    return NothingToRollBack(
        absl::StrCat(rollout.id, " is itself the rollback of ", rollout.spec.rollout().rolls_back(),
                     ", and a rollback is never undone; to deploy that release again, use 'jettyfleet deploy'"));
  }
  return absl::OkStatus();
}

// If the earlier parts can no longer be read, the nodes of the later ones are still rolled back.
absl::StatusOr<DeploymentParts> ReadDeployment(const std::string& id, const ReleaseFacts& facts) {
  absl::StatusOr<Operation> part = facts.read_operation(id);
  if (!part.ok()) return part.status();
  if (absl::Status is_deployment = CheckIsDeployment(*part); !is_deployment.ok()) return is_deployment;
  DeploymentParts parts;
  while (part.ok()) {
    parts.push_back(*std::move(part));
    if (!parts.back().spec.rollout().has_continues()) break;
    part = facts.read_operation(parts.back().spec.rollout().continues().id());
  }
  return parts;
}

// The deployment's own drains have shown how long requests take with the previous release. Those that take much longer
// now hang on the release that is being removed, and each second of waiting for them keeps it on the other nodes.
void ShortenDrainOfRollback(const DeploymentParts& parts, v1::DrillSpec* rollback) {
  if (HasDrainTimes(*rollback) || FromProto(rollback->drain_deadline()) > kDefaultDrainDeadline) return;
  absl::Duration longest = kShortestDrainDeadlineBack;
  for (const Operation& part : parts) {
    for (const NodeRun& run : part.visits) longest = std::max(longest, FromProto(run.report.drain()));
  }
  *rollback->mutable_drain_deadline() = ToProto(std::min(FromProto(rollback->drain_deadline()), longest));
}

// Returns a rollback with the options of the deployment, and without nodes.
v1::DrillSpec OptionsOfRollback(const DeploymentParts& parts) {
  v1::DrillSpec spec = parts.front().spec;
  v1::RolloutSpec* const back = spec.mutable_rollout();
  back->set_rolls_back(parts.front().id);
  back->set_on_failure(v1::ON_FAILURE_STOP);
  back->clear_canary_nodes();
  back->clear_canary_count();
  back->clear_pause_after_canaries();
  back->clear_back_to();
  back->clear_suspect_nodes();
  back->clear_up_to_date_nodes();
  back->clear_releases_of_idle_nodes();
  back->clear_continues();
  back->clear_on_failure_is_default();
  std::vector<v1::RolloutPart> release = PartsOf(*back);
  for (v1::RolloutPart& part : release) {
    part.clear_version();
    part.clear_sha256();
    part.clear_size();
  }
  SetParts(release, back);
  *back->mutable_bake() = ToProto(std::min(FromProto(back->bake()), kLongestBakeBack));
  // Clients would get the faulty release for each second of a baseline, and a rollback has no budget to judge by it.
  *spec.mutable_baseline() = ToProto(absl::ZeroDuration());
  ShortenDrainOfRollback(parts, &spec);
  spec.clear_nodes();
  // The test says nothing about a node if the release that it gets is not known to pass it.
  back->set_smoke_test(DidPreviousReleasePassSmokeTest(parts.back()) ? v1::SMOKE_TEST_MODE_NO_TRIAL
                                                                     : v1::SMOKE_TEST_MODE_OFF);
  // The release that is being removed is no standard for the response times of the previous one.
  spec.mutable_budget()->set_slower_percent(0);
  return spec;
}

// Gives each configuration the version that it goes back to. One that the nodes had by themselves has none.
void NameConfigurations(const ClusterView& view, v1::DrillSpec* rollback) {
  std::vector<v1::RolloutPart> parts = PartsOf(rollback->rollout());
  for (v1::RolloutPart& part : parts) {
    for (const std::string& node : rollback->nodes()) {
      const NodePart restored{.sha256 = ContentFor(*rollback, node, part.target())};
      if (!IsConfigurationPart(part) || restored.sha256.empty()) continue;
      part.set_version(ReleaseNames().VersionOfPart(view, rollback->resource(), restored));
      if (part.version().empty()) break;
    }
  }
  SetParts(parts, rollback->mutable_rollout());
}

absl::StatusOr<v1::DrillSpec> BuildRollback(const DeploymentParts& parts, RollbackScope scope,
                                            const ReleaseFacts& facts) {
  v1::DrillSpec spec = OptionsOfRollback(parts);
  if (absl::Status chosen = ChooseRollbackTargets(parts, scope, facts, &spec); !chosen.ok()) return chosen;
  if (spec.nodes().empty()) {
    return NothingToRollBack(absl::StrCat("rollout ", parts.front().id,
                                          " has left no node with another release: there is nothing to roll back to"));
  }
  NameConfigurations(facts.view, &spec);
  return spec;
}

absl::StatusOr<ReleasePlan> PlanUndo(const std::string& id, const v1::RollbackRolloutRequest& request,
                                     const ReleaseFacts& facts) {
  const absl::StatusOr<DeploymentParts> parts = ReadDeployment(id, facts);
  if (!parts.ok()) return parts.status();
  const Operation& rollout = parts->front();
  const bool may_stop_it = !request.resource().empty();
  if (!rollout.end.has_value() && !may_stop_it) {
    return absl::FailedPreconditionError(absl::StrCat(
        "rollout ", id, " has not ended; to stop it and roll it back, run '", RollbackByIdCommand(id), "'"));
  }
  if (absl::Status latest = CheckIsLatestPart(rollout, PartCommand::kRollback, facts); !latest.ok()) return latest;
  const v1::Deployment* const summary = FindBy(facts.view.deployments, &v1::Deployment::operation_id, id);
  if (summary != nullptr && IsRolledBack(*summary)) {
    return NothingToRollBack(absl::StrCat("there is nothing to roll back to: ", id, " has already been rolled back by ",
                                          summary->rollback().id()));
  }
  if (!request.force()) {
    absl::Status allowed = CheckIsNotReplaced(rollout, facts.view.deployments);
    allowed.Update(CheckMayUndo(*parts, facts));
    if (!allowed.ok()) return allowed;
  }
  if (!rollout.end.has_value()) {
    return ReleasePlan{.next = ReleasePlan::Next::kStopFirst, .spec = OptionsOfRollback(*parts), .operation_id = id};
  }
  absl::StatusOr<v1::DrillSpec> spec =
      BuildRollback(*parts, request.force() ? RollbackScope::kAllNodes : RollbackScope::kDeployedNodes, facts);
  if (!spec.ok()) return spec.status();
  LowerUnreachableMinServing(facts.view, &*spec);
  if (request.skip_smoke_test()) spec->mutable_rollout()->set_smoke_test(v1::SMOKE_TEST_MODE_OFF);
  spec->set_why(request.why());
  return ReleasePlan{.spec = *std::move(spec)};
}

v1::DrillSpec DeploymentOfEarlierRelease(const Entry& earlier, const v1::RollbackRolloutRequest& request,
                                         const ReleaseFacts& facts) {
  v1::DrillSpec spec;
  spec.set_cluster(facts.view.cluster);
  spec.set_resource(request.resource());
  spec.set_scenario(v1::SCENARIO_ROLLOUT);
  spec.set_why(request.why().empty() ? absl::StrCat("rollback to ", earlier.part().version()) : request.why());
  if (request.has_requested_at()) *spec.mutable_requested_at() = request.requested_at();
  // The release that runs now may be the cause of an alert, and may fail the trial of the smoke test.
  spec.set_despite_alerts(true);
  v1::RolloutSpec* const rollout = spec.mutable_rollout();
  SetParts({earlier.part()}, rollout);
  rollout->set_size(facts.store.sizes.at(rollout->sha256()));
  rollout->set_cannot_go_back(earlier.cannot_go_back() || facts.store.marked.contains(rollout->sha256()));
  rollout->set_smoke_test(request.skip_smoke_test() ? v1::SMOKE_TEST_MODE_OFF : v1::SMOKE_TEST_MODE_NO_TRIAL);
  rollout->set_without_canaries(true);
  rollout->set_goes_back(true);
  return spec;
}

// Nodes may have kept a release that the store does not have. They get it by undoing the deployment that replaced it.
absl::StatusOr<ReleasePlan> PlanReturnToKeptRelease(const Entry& earlier, const v1::RollbackRolloutRequest& request,
                                                    const ReleaseFacts& facts) {
  const auto& entries = HistoryOf(facts.view, request.resource()).entries();
  bool is_later = false;
  for (const Entry& entry : entries) {
    if (is_later && entry.part().target() == earlier.part().target() && !entry.part().name().empty()) {
      return PlanUndo(entry.operation_id(), request, facts);
    }
    is_later |= &entry == &earlier;
  }
  return absl::NotFoundError(absl::StrCat("the coordinator no longer has ", request.to(), "; deploy its file"));
}

absl::StatusOr<ReleasePlan> PlanReturnToEarlierRelease(const v1::Deployment& current,
                                                       const v1::RollbackRolloutRequest& request,
                                                       const ReleaseFacts& facts) {
  const absl::StatusOr<const Entry*> earlier =
      FindEarlierRelease(HistoryOf(facts.view, request.resource()), current.parts(0).target(), request.to());
  if (!earlier.ok()) return earlier.status();
  const v1::RolloutPart& part = (*earlier)->part();
  v1::DrillSpec wanted;
  wanted.set_resource(request.resource());
  SetParts({part}, wanted.mutable_rollout());
  if (IsDeployedAlready(wanted, facts.view)) return ReleasePlan{.next = ReleasePlan::Next::kNothing};
  const bool is_running = IsUnderWay(current.state());
  if (is_running && current.goes_back() && current.parts(0).sha256() == part.sha256()) {
    return ReleasePlan{.next = ReleasePlan::Next::kFollow, .operation_id = current.operation_id()};
  }
  if (!request.force()) {
    const absl::Status allowed =
        CheckMayGoBack(request.resource(), part.target(), part.sha256(), absl::InfinitePast(), facts);
    if (!allowed.ok()) return allowed;
  }
  absl::StatusOr<ReleasePlan> plan = !part.name().empty() && facts.store.sizes.contains(part.sha256())
                                         ? ReleasePlan{.spec = DeploymentOfEarlierRelease(**earlier, request, facts)}
                                         : PlanReturnToKeptRelease(**earlier, request, facts);
  if (!plan.ok() || !is_running) return plan;
  plan->next = ReleasePlan::Next::kStopFirst;
  plan->operation_id = current.operation_id();
  return plan;
}

// Returns true if `to` names the release that the deployment has replaced.
bool NamesPreviousRelease(const std::string& to, const v1::Deployment& deployment, const ReleaseFacts& facts) {
  const absl::StatusOr<DeploymentParts> parts = ReadDeployment(deployment.operation_id(), facts);
  if (!parts.ok()) return false;
  const v1::ReleaseHistory& history = HistoryOf(facts.view, deployment.resource());
  v1::RolloutPart previous;
  previous.set_target(deployment.parts(0).target());
  previous.set_sha256(PreviousRelease(parts->back(), previous.target(), history));
  if (const auto named = FindEarlierRelease(history, previous.target(), to); named.ok()) {
    // With NAME:VERSION, the operator asks for that part alone.
    return (*named)->part().sha256() == previous.sha256() &&
           (deployment.parts_size() == 1 || !absl::StrContains(to, ':'));
  }
  if (deployment.versions().before_size() == 1) previous.set_version(deployment.versions().before(0));
  return IsNameOfRelease(to, previous);
}

// Returns true if somebody has asked for the rollback of a deployment that came after `open`.
bool WasLaterOneRolledBackOnRequest(const v1::Deployment& open, const ClusterView& view) {
  for (auto later = view.deployments.rbegin(); later != view.deployments.rend() && &*later != &open; ++later) {
    if (later->resource() != open.resource()) continue;
    return IsRolledBack(*later) &&
           !absl::StartsWith(later->rollback().id(), FollowingRollbackId(later->operation_id()));
  }
  return false;
}

// Returns true if a node that the rollback does not visit has another release than the one that it restores.
bool LeavesOtherRelease(const v1::DrillSpec& rollback, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, rollback.resource());
  if (resource == nullptr) return false;
  const std::string& target = rollback.rollout().target();
  const std::string restored = ContentFor(rollback, rollback.nodes(0), target);
  return absl::c_any_of(NodesWithInstance(view, *resource), [&](const std::string& node) {
    const NodePart has = PartOnNode(view, resource->name(), target, node);
    return !absl::c_linear_search(rollback.nodes(), node) && has.fact != nullptr && !has.Runs(restored);
  });
}

absl::StatusOr<ReleasePlan> PlanRollbackOfResource(const v1::RollbackRolloutRequest& request,
                                                   const ReleaseFacts& facts) {
  const v1::Deployment* const current = CurrentDeployment(facts.view, request.resource());
  if (current == nullptr) {
    return NothingToRollBack(absl::StrCat("there is nothing to roll back to: jettyfleet has not deployed to ",
                                          request.resource(), " of cluster ", facts.view.cluster));
  }
  const bool has_gone_back = IsRolledBack(*current) || current->goes_back();
  if (!request.to().empty() && (has_gone_back || !NamesPreviousRelease(request.to(), *current, facts))) {
    return PlanReturnToEarlierRelease(*current, request, facts);
  }
  if (IsUnderWay(current->rollback().state())) {
    return ReleasePlan{.next = ReleasePlan::Next::kFollow, .operation_id = current->rollback().id()};
  }
  if (current->goes_back() && IsUnderWay(current->state())) {
    return ReleasePlan{.next = ReleasePlan::Next::kFollow, .operation_id = current->operation_id()};
  }
  // A repeated command must not go back a second time.
  constexpr char kHowToGoFurther[] = "; to roll back further, name a version or checksum with --to";
  if (has_gone_back) {
    return NothingToRollBack(absl::StrCat("the latest deployment has already been rolled back", kHowToGoFurther));
  }
  if (request.to().empty() && WasLaterOneRolledBackOnRequest(*current, facts.view)) {
    return NothingToRollBack(
        absl::StrCat("the latest deployment has already been rolled back; to undo the unfinished "
                     "one before it, run '",
                     RollbackByIdCommand(current->operation_id()), "'"));
  }
  const std::string& aborted = HistoryOf(facts.view, request.resource()).aborted_id();
  if (request.to().empty() && !aborted.empty() && current->state() == v1::OPERATION_STATE_PASSED) {
    return NothingToRollBack(
        absl::StrCat("the latest deployment, ", aborted, ", stopped before it had changed a node", kHowToGoFurther));
  }
  absl::StatusOr<ReleasePlan> undo = PlanUndo(current->operation_id(), request, facts);
  // A version that is named is meant for all nodes, also for those that the deployment has not changed.
  if (!request.to().empty() && undo.ok() && undo->next == ReleasePlan::Next::kStart &&
      LeavesOtherRelease(undo->spec, facts.view)) {
    if (auto everywhere = PlanReturnToEarlierRelease(*current, request, facts); everywhere.ok()) return everywhere;
  }
  return undo;
}

}  // namespace

absl::Status CannotGoBackError(const std::string& release) {
  return RefusalError(
      v1::RESULT_CODE_CANNOT_GO_BACK,
      absl::StrCat(release,
                   " was pushed with --cannot-go-back, so the earlier release may not work with the database any "
                   "more; deploy a corrected version, or restore the database and add --force"));
}

absl::StatusOr<ReleasePlan> PlanRollback(const v1::RollbackRolloutRequest& request, const ReleaseFacts& facts) {
  return request.resource().empty() ? PlanUndo(request.operation_id(), request, facts)
                                    : PlanRollbackOfResource(request, facts);
}

absl::StatusOr<ReleasePlan> PlanAutomaticRollback(const std::string& operation_id, const ReleaseFacts& facts) {
  const ReleasePlan nothing{.next = ReleasePlan::Next::kNothing};
  const absl::StatusOr<DeploymentParts> parts = ReadDeployment(operation_id, facts);
  if (!parts.ok())
    return absl::IsFailedPrecondition(parts.status()) ? absl::StatusOr<ReleasePlan>(nothing) : parts.status();
  const Operation& rollout = parts->front();
  if (ConsequenceOf(rollout).next() != v1::Consequence::NEXT_ROLLBACK || !rollout.end.has_value() ||
      rollout.end->state() != v1::OPERATION_STATE_FAILED) {
    return nothing;
  }
  absl::StatusOr<v1::DrillSpec> spec = BuildRollback(*parts, RollbackScope::kChangedNodes, facts);
  if (!spec.ok()) return nothing;
  spec->mutable_rollout()->set_is_automatic(true);
  spec->set_why(absl::StrCat("rollout ", rollout.id, " failed: ", rollout.end->reason()));
  return ReleasePlan{.spec = *std::move(spec), .operation_id = FollowingRollbackId(rollout.id)};
}

absl::Status CheckIsLatestPart(const Operation& rollout, PartCommand command, const ReleaseFacts& facts) {
  const std::string next = NextPartId(rollout.id, rollout.spec);
  if (!facts.read_operation(next).ok()) return absl::OkStatus();
  const std::string hint = command == PartCommand::kRollback ? RollbackByIdCommand(next)
                                                             : ContinueCommand(rollout.spec, next, HintUse::kNow);
  return absl::FailedPreconditionError(
      absl::StrCat("rollout ", rollout.id, " continued as ", next, "; use '", hint, "'"));
}

void LowerUnreachableMinServing(const ClusterView& view, v1::DrillSpec* back) {
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const resource = FindResource(view, back->resource());
  if (dc == nullptr || resource == nullptr) return;
  const v1::ClusterFact& cluster = dc->report.cluster();
  const uint32_t available = absl::c_count_if(cluster.nodes(), [&](const v1::ClusterNodeFact& node) {
    return !IsAway(cluster, node.name()) &&
           (HoldsInstance(cluster, *resource, node.name()) || absl::c_linear_search(back->nodes(), node.name()));
  });
  if (available < 2) return;
  back->set_min_serving(std::min(back->min_serving(), std::max(resource->min_serving(), available - 1)));
}

}  // namespace jettyfleet
