#include "coordinator/rolling/rollout/rollback.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/archive/release_kind.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

// A node goes back to what it has served before, and need not be watched for as long as something new.
constexpr absl::Duration kLongestBakeBack = absl::Seconds(10);
// Clients feel each second before the first node leaves.
constexpr absl::Duration kLongestBaselineBack = absl::Seconds(1);

// Adds the node to the rollback if any of its parts has changed.
void AddNodeToRollback(const std::string& node, const std::vector<v1::PartRelease>& parts, v1::DrillSpec* rollback) {
  if (!HasChanged(parts)) return;
  if (!absl::c_linear_search(rollback->nodes(), node)) rollback->add_nodes(node);
  for (const v1::PartRelease& part : parts) {
    if (!part.before_sha256().empty())
      SetDigestToRestore(node, part.target(), part.before_sha256(), rollback->mutable_rollout());
  }
}

// The action that switches a release must include its first part. If only other parts have changed, this names the
// first part's present content, so that it stays.
void KeepUnchangedFirstPart(const v1::RolloutSpec& undone, v1::DrillSpec* rollback) {
  const v1::RolloutPart first = PartsOf(undone).front();
  for (const std::string& node : rollback->nodes()) {
    if (!ContentFor(*rollback, node, first.target()).empty() || first.sha256().empty()) continue;
    SetDigestToRestore(node, first.target(), first.sha256(), rollback->mutable_rollout());
  }
}

std::set<std::string> DigestsDeployedAfter(absl::Time time, const std::vector<v1::Deployment>& deployments) {
  std::set<std::string> digests;
  for (const v1::Deployment& deployment : deployments) {
    if (FromProto(deployment.ended_at()) <= time) continue;
    for (const v1::RolloutPart& part : deployment.parts()) digests.insert(part.sha256());
  }
  return digests;
}

// Returns the parts of a catch-up's report in which the node got what `rollout` has deployed, or one of the `newer`
// releases. None of those counts as the node's previous release.
std::vector<v1::PartRelease> PartsInstalledByCatchUp(const v1::RolloutSpec& rollout, const std::set<std::string>& newer,
                                                     const v1::RolloutSpec& catch_up, const v1::NodeRelease& release) {
  const std::vector<v1::RolloutPart> deployed = PartsOf(rollout);
  const std::vector<v1::RolloutPart> installed = PartsOf(catch_up);
  const std::vector<v1::PartRelease> reported = PartsOf(release, catch_up);
  std::vector<v1::PartRelease> parts;
  for (std::size_t i = 0; i < std::min(installed.size(), reported.size()); ++i) {
    const v1::RolloutPart* const wanted = FindBy(deployed, &v1::RolloutPart::target, installed[i].target());
    if (wanted == nullptr) continue;
    const auto is_undone = [&](const std::string& sha256) {
      return sha256 == wanted->sha256() || newer.contains(sha256);
    };
    if (!is_undone(installed[i].sha256())) continue;
    v1::PartRelease& part = parts.emplace_back(reported[i]);
    part.set_target(wanted->target());
    if (is_undone(part.before_sha256())) part.clear_before_sha256();
  }
  return parts;
}

// Returns what all of `nodes` go back to at `target`, or "" if that differs between them.
std::string CommonContentToRestore(const v1::DrillSpec& rollback, const std::vector<std::string>& nodes,
                                   const std::string& target) {
  std::set<std::string> contents;
  for (const std::string& node : nodes) contents.insert(ContentFor(rollback, node, target));
  return contents.size() == 1 ? *contents.begin() : "";
}

// A node that has missed several deployments has an older previous release than `peers`, and one that has missed a
// rollback has none. It keeps its own only if theirs is not `stored`, because it cannot fetch that. A part that
// the catch-up has left alone has no digest.
void UsePreviousReleaseOfPeers(const v1::DrillSpec& rollback, const std::vector<std::string>& peers,
                               const std::set<std::string>& stored, std::vector<v1::PartRelease>* parts) {
  for (v1::PartRelease& part : *parts) {
    const std::string previous = CommonContentToRestore(rollback, peers, part.target());
    if (part.sha256().empty()) continue;
    if (part.sha256() == previous) {
      part.clear_before_sha256();
    } else if (part.before_sha256().empty() || stored.contains(previous)) {
      part.set_before_sha256(previous);
    }
  }
}

// If the deployment has taken over an existing lease on the node's server, the node was in quarantine before.
bool WasInQuarantine(const Operation& rollout, const std::string& node) {
  return rollout.HasSent(v1::ActionIssued::ROLE_TAKE_OVER, node);
}

// Returns what another node had of that part of the release, if that differs from `own`.
std::string ContentOfPeers(const Operation& rollout, std::size_t part, const std::string& own) {
  for (const std::string& peer : NodesToStage(rollout)) {
    std::string content = InPlaceWhenStaged(rollout, peer, part);
    if (!own.empty() && !content.empty() && content != own && !WasInQuarantine(rollout, peer)) return content;
  }
  return own;
}

bool WasBroken(const Operation& rollout, const std::string& node) {
  return absl::c_any_of(rollout.visits, [&node](const NodeRun& run) { return run.node == node && run.was_broken(); });
}

// Returns what all nodes that were serving had of that part of the release, or `own` if they did not agree.
std::string ContentOfServingNodes(const Operation& rollout, std::size_t part, const std::string& own) {
  std::set<std::string> contents;
  for (const std::string& peer : NodesToStage(rollout)) {
    if (!WasBroken(rollout, peer)) contents.insert(InPlaceWhenStaged(rollout, peer, part));
  }
  contents.erase("");
  return !own.empty() && contents.size() == 1 ? *contents.begin() : own;
}

// A node that was in quarantine or down goes back to the release of its peers, and not to the one that it had failed
// with.
std::vector<v1::PartRelease> PartsToRestore(const Operation& rollout, const std::string& node) {
  std::vector<v1::PartRelease> parts = PartChangesOnNode(rollout, node);
  for (std::size_t index = 0; index < parts.size(); ++index) {
    const std::string own = parts[index].before_sha256();
    if (WasInQuarantine(rollout, node)) {
      parts[index].set_before_sha256(ContentOfPeers(rollout, index, own));
    } else if (WasBroken(rollout, node)) {
      parts[index].set_before_sha256(ContentOfServingNodes(rollout, index, own));
    }
  }
  return parts;
}

// Of every node that `part` changed. What it had before the oldest part that changed it counts.
void TakeBack(const Operation& part, v1::DrillSpec* spec) {
  // A node that lost its lease during an unanswered switch starts over, so it has no visit until its next turn.
  for (const std::string& node : part.nodes) {
    const bool has_visit = absl::c_any_of(part.visits, [&node](const NodeRun& run) { return run.node == node; });
    if (!has_visit && MayHaveChanged(part, node)) AddNodeToRollback(node, PartsToRestore(part, node), spec);
  }
  for (auto visit = part.visits.rbegin(); visit != part.visits.rend(); ++visit) {
    if (MayHaveChanged(part, visit->node)) AddNodeToRollback(visit->node, PartsToRestore(part, visit->node), spec);
  }
}

}  // namespace

absl::StatusOr<v1::DrillSpec> RollbackOf(const Operation& rollout, const std::vector<Operation>& earlier) {
  if (!rollout.policy.changes_release()) {
    return absl::FailedPreconditionError(
        absl::StrCat("operation ", rollout.id, " deployed no release: there is nothing to roll back to"));
  }
  if (rollout.policy.release == Policy::Release::kSameAsServingNodes) {
    return absl::FailedPreconditionError(
        absl::StrCat("operation ", rollout.id, " only brought one node up to date: there is nothing to roll back to"));
  }
  if (rollout.policy.release == Policy::Release::kPrevious) {
    return absl::FailedPreconditionError(
        absl::StrCat(rollout.id, " is itself the rollback of ", rollout.spec.rollout().rolls_back(),
                     ", and a rollback is never undone; to deploy that release again, use 'jettyfleet rollout start'"));
  }
  if (!rollout.end.has_value()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "rollout ", rollout.id, " has not ended; wait for it to finish, or abort it first (jettyfleet rollout abort ",
        rollout.id, " --why REASON)"));
  }
  v1::DrillSpec spec = rollout.spec;
  v1::RolloutSpec* const back = spec.mutable_rollout();
  back->set_rolls_back(rollout.id);
  back->set_on_failure(v1::ON_FAILURE_STOP);
  back->clear_canary_nodes();
  back->clear_canary_count();
  back->clear_pause_after_canaries();
  back->clear_back_to();
  back->clear_suspect_nodes();
  back->clear_continues();
  std::vector<v1::RolloutPart> parts = PartsOf(*back);
  for (v1::RolloutPart& part : parts) {
    part.clear_version();
    part.clear_sha256();
    part.clear_size();
  }
  SetParts(parts, back);
  *back->mutable_bake() = ToProto(std::min(FromProto(back->bake()), kLongestBakeBack));
  *spec.mutable_baseline() = ToProto(std::min(FromProto(spec.baseline()), kLongestBaselineBack));
  spec.clear_nodes();
  back->clear_on_failure_is_default();
  // The test says nothing about a node if the release that it gets is not known to pass it.
  const bool is_tested = DidPreviousReleasePassSmokeTest(earlier.empty() ? rollout : earlier.back());
  back->set_smoke_test(is_tested ? v1::SMOKE_TEST_MODE_NO_TRIAL : v1::SMOKE_TEST_MODE_OFF);
  // What it goes back to was good before: it is compared with nothing that is being taken back.
  spec.mutable_budget()->set_slower_percent(0);
  TakeBack(rollout, &spec);
  for (const Operation& part : earlier) TakeBack(part, &spec);
  if (spec.nodes().empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "rollout ", rollout.id, " did not change the archive on any node: there is nothing to roll back to"));
  }
  KeepUnchangedFirstPart(rollout.spec.rollout(), &spec);
  return spec;
}

std::optional<v1::DrillSpec> AutomaticRollbackOf(const Operation& rollout, const std::vector<Operation>& earlier) {
  if (ConsequenceOf(rollout).next() != v1::Consequence::NEXT_ROLLBACK || !rollout.end.has_value() ||
      rollout.end->state() != v1::OPERATION_STATE_FAILED) {
    return std::nullopt;
  }
  absl::StatusOr<v1::DrillSpec> spec = RollbackOf(rollout, earlier);
  if (!spec.ok()) return std::nullopt;
  spec->mutable_rollout()->set_is_automatic(true);
  return *std::move(spec);
}

absl::Status CannotGoBackError(const std::string& release) {
  return RefusalError(
      v1::RESULT_CODE_CANNOT_GO_BACK,
      absl::StrCat(release,
                   " was pushed with --cannot-go-back, so the earlier release may not work with the database any "
                   "more; deploy a corrected version, or restore the database and add --force"));
}

void AddCaughtUp(const Operation& rollout, const v1::ListOperationsResponse& later,
                 const std::vector<v1::Deployment>& deployments, const std::set<std::string>& stored,
                 v1::DrillSpec* back) {
  const std::set<std::string> newer = DigestsDeployedAfter(rollout.ended_at, deployments);
  const std::vector<std::string> changed(back->nodes().begin(), back->nodes().end());
  std::vector<std::string> nodes;
  std::map<std::string, std::vector<v1::PartRelease>> unchanged;
  // The newest is last, and what a node had before it caught up for the last time counts.
  for (auto one = later.operations().rbegin(); one != later.operations().rend(); ++one) {
    if (FromProto(one->began_at()) < rollout.ended_at) break;
    if (!one->spec().rollout().catches_up() || one->state() != v1::OPERATION_STATE_PASSED || one->nodes_size() != 1)
      continue;
    const v1::NodeReport& node = one->nodes(0);
    if (std::count(back->nodes().begin(), back->nodes().end(), node.node()) > 0) continue;
    // A node that the rollout could have changed, but did not, keeps a newer release.
    const bool was_serving = absl::c_linear_search(rollout.instance_nodes, node.node());
    std::vector<v1::PartRelease> before = PartsInstalledByCatchUp(
        rollout.spec.rollout(), was_serving ? std::set<std::string>() : newer, one->spec().rollout(), node.release());
    if (!HasChanged(before)) {
      if (!before.empty()) unchanged.emplace(node.node(), before);
      continue;
    }
    unchanged.erase(node.node());
    UsePreviousReleaseOfPeers(*back, changed, stored, &before);
    if (!HasChanged(before)) continue;
    AddNodeToRollback(node.node(), before, back);
    nodes.push_back(node.node());
  }
  for (auto& [node, parts] : unchanged) {
    UsePreviousReleaseOfPeers(*back, changed, stored, &parts);
    if (!HasChanged(parts)) continue;
    AddNodeToRollback(node, parts, back);
    nodes.push_back(node);
  }
  KeepUnchangedFirstPart(rollout.spec.rollout(), back);
  // They came to it last, so they go first.
  nodes.insert(nodes.end(), changed.begin(), changed.end());
  back->mutable_nodes()->Assign(nodes.begin(), nodes.end());
}

void LeaveOutNodesThatFailedRollback(const Operation& rollout, const ClusterView& view, v1::DrillSpec* back) {
  const v1::Deployment* const deployment = FindBy(view.deployments, &v1::Deployment::operation_id, rollout.id);
  if (deployment == nullptr || !deployment->has_failed()) return;
  std::vector<std::string> nodes(back->nodes().begin(), back->nodes().end());
  std::erase_if(nodes, [&](const std::string& node) {
    return absl::c_linear_search(deployment->rollback().failed_nodes(), node) &&
           FindQuarantine(view, node, back->resource()) != nullptr;
  });
  if (!nodes.empty()) back->mutable_nodes()->Assign(nodes.begin(), nodes.end());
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

void NoteRelease(const Operation& ended, std::map<std::string, ClusterView::NewRelease>* releases) {
  const v1::RolloutSpec& rollout = ended.spec.rollout();
  if (!ended.end.has_value() || !ended.policy.changes_release() ||
      ended.policy.release == Policy::Release::kSameAsServingNodes)
    return;
  const std::string& resource = ended.spec.resource();
  if (ended.policy.release == Policy::Release::kPrevious) {
    releases->erase(resource);
    // Whatever else went wrong: what no node has any more is to blame for nothing.
    const bool is_gone = std::all_of(ended.nodes.begin(), ended.nodes.end(),
                                     [&ended](const std::string& node) { return IsInPlace(ended, node); });
    if (ended.end->state() == v1::OPERATION_STATE_PASSED || (is_gone && !ended.nodes.empty())) return;
    (*releases)[resource] = {rollout.rolls_back(), rollout.name(), ended.ended_at};
  } else if (RollbackOf(ended).ok() && !AutomaticRollbackOf(ended).has_value()) {
    ClusterView::NewRelease& release = (*releases)[resource] = {ended.id, ReleaseWords(rollout), ended.ended_at};
    for (const v1::RolloutPart& part : PartsOf(rollout)) {
      if (ReleaseKindOf(part) == v1::RELEASE_KIND_FILE) release.files[part.target()] = part.sha256();
    }
    for (const std::string& node : ended.nodes) {
      if (IsInPlace(ended, node)) release.nodes.insert(node);
    }
  }
}

}  // namespace jettyfleet
