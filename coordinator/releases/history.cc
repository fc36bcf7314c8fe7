#include "coordinator/releases/history.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/model/release_content.h"

namespace jettyfleet {
namespace {

using Entry = v1::ReleaseHistory::Entry;

v1::ReleaseHistory* FindOrAddHistory(const std::string& resource, v1::ClusterHolds* record) {
  for (v1::ReleaseHistory& history : *record->mutable_histories()) {
    if (history.resource() == resource) return &history;
  }
  v1::ReleaseHistory* const added = record->add_histories();
  added->set_resource(resource);
  return added;
}

// Does nothing if the release is the wanted one already, and keeps the name of one that has served before.
void MakeWanted(Entry entry, v1::ReleaseHistory* history) {
  const std::string target = entry.part().target();
  const Entry* const wanted = WantedAt(*history, target);
  if (wanted != nullptr && wanted->part().sha256() == entry.part().sha256() &&
      (entry.part().name().empty() || !wanted->part().name().empty())) {
    return;
  }
  const Entry* const earlier = FindServed(*history, target, entry.part().sha256());
  if (earlier != nullptr && entry.part().name().empty()) *entry.mutable_part() = earlier->part();
  auto& entries = *history->mutable_entries();
  const auto is_at_target = [&target](const Entry& other) { return other.part().target() == target; };
  if (absl::c_count_if(entries, is_at_target) >= kLongestHistory) entries.erase(absl::c_find_if(entries, is_at_target));
  *entries.Add() = std::move(entry);
}

Entry UnnamedEntry(const v1::RolloutPart& part, const std::string& sha256, absl::Time since) {
  Entry entry;
  entry.mutable_part()->set_target(part.target());
  entry.mutable_part()->set_kind(part.kind());
  entry.mutable_part()->set_sha256(sha256);
  *entry.mutable_since() = ToProto(since);
  return entry;
}

// The site may have installed a release with its own tools since the last deployment.
void RecordSitesReleases(const Operation& deployment, const v1::ClusterHolds& record, v1::ReleaseHistory* history) {
  for (const v1::RolloutPart& part : PartsOf(deployment.spec.rollout())) {
    const std::string previous = PreviousRelease(deployment, part.target(), *history);
    const bool is_left_by_deployment = absl::c_any_of(record.deployments(), [&previous](const v1::Deployment& other) {
      return FindBy(other.parts(), &v1::RolloutPart::sha256, previous) != nullptr;
    });
    if (previous.empty() || (is_left_by_deployment && FindServed(*history, part.target(), previous) == nullptr))
      continue;
    Entry entry = UnnamedEntry(part, previous, deployment.began_at);
    entry.set_is_return(true);
    const auto& versions = deployment.spec.versions().before();
    if (versions.size() == 1 && part.target() == deployment.spec.rollout().target()) {
      entry.mutable_part()->set_version(versions[0]);
    }
    MakeWanted(std::move(entry), history);
  }
}

void RecordPassedDeployment(const Operation& deployment, v1::ReleaseHistory* history) {
  const v1::RolloutSpec& rollout = deployment.spec.rollout();
  for (v1::RolloutPart& part : PartsOf(rollout)) {
    Entry entry;
    *entry.mutable_part() = std::move(part);
    *entry.mutable_since() = ToProto(deployment.ended_at);
    entry.set_operation_id(deployment.id);
    entry.set_is_return(rollout.goes_back());
    entry.set_cannot_go_back(rollout.cannot_go_back());
    MakeWanted(std::move(entry), history);
  }
}

// A rollback changes the wanted release only if it undoes the deployment that has set it, or an earlier one.
void RecordFinishedRollback(const Operation& rollback, const v1::ClusterHolds& record, v1::ReleaseHistory* history) {
  const std::string& undone_id = rollback.spec.rollout().rolls_back();
  const v1::Deployment* const undone = FindBy(record.deployments(), &v1::Deployment::operation_id, undone_id);
  for (const v1::RolloutPart& part : PartsOf(rollback.spec.rollout())) {
    const Entry* const wanted = WantedAt(*history, part.target());
    const bool is_undone = wanted == nullptr || undone == nullptr || wanted->operation_id() == undone_id ||
                           FromProto(wanted->since()) > FromProto(undone->ended_at());
    std::set<std::string> restored;
    for (const std::string& node : rollback.nodes) restored.insert(ContentFor(rollback.spec, node, part.target()));
    restored.erase("");
    if (!is_undone || restored.empty()) continue;
    Entry entry = UnnamedEntry(part, restored.size() == 1 ? *restored.begin() : "", rollback.ended_at);
    entry.set_operation_id(rollback.id);
    entry.set_is_return(true);
    MakeWanted(std::move(entry), history);
  }
}

}  // namespace

const v1::ReleaseHistory& HistoryOf(const ClusterView& view, const std::string& resource) {
  const v1::ReleaseHistory* const history = FindBy(view.histories, &v1::ReleaseHistory::resource, resource);
  return history == nullptr ? v1::ReleaseHistory::default_instance() : *history;
}

const Entry* WantedAt(const v1::ReleaseHistory& history, const std::string& target, absl::Time time) {
  for (auto entry = history.entries().rbegin(); entry != history.entries().rend(); ++entry) {
    if (entry->part().target() == target && FromProto(entry->since()) <= time) return &*entry;
  }
  return nullptr;
}

const Entry* FindServed(const v1::ReleaseHistory& history, const std::string& target, const std::string& sha256) {
  for (auto entry = history.entries().rbegin(); entry != history.entries().rend(); ++entry) {
    if (entry->part().target() == target && entry->part().sha256() == sha256 && !sha256.empty()) return &*entry;
  }
  return nullptr;
}

bool WasOutOfService(const Operation& deployment, const std::string& node) {
  const NodeRun* const run = FindBy(deployment.visits, &NodeRun::node, node);
  // A deployment takes over the lease on a node's server only if the node was in quarantine.
  return (run != nullptr && run->health == v1::NODE_HEALTH_SICK) ||
         deployment.HasSent(v1::ActionIssued::ROLE_TAKE_OVER, node);
}

std::string PreviousRelease(const Operation& deployment, const std::string& target, const v1::ReleaseHistory& history) {
  const std::vector<v1::RolloutPart> parts = PartsOf(deployment.spec.rollout());
  const auto part = std::ranges::find(parts, target, &v1::RolloutPart::target);
  std::set<std::string> of_all;
  std::set<std::string> of_serving;
  for (const std::string& node : NodesToStage(deployment)) {
    const std::string before = InPlaceWhenStaged(deployment, node, part - parts.begin());
    if (before.empty() || before == part->sha256()) continue;
    of_all.insert(before);
    if (!WasOutOfService(deployment, node)) of_serving.insert(before);
  }
  const Entry* const wanted = WantedAt(history, target, deployment.began_at);
  const bool was_replaced = wanted != nullptr && wanted->part().sha256() != part->sha256();
  if (was_replaced && (of_all.empty() || of_all.contains(wanted->part().sha256()))) return wanted->part().sha256();
  const std::set<std::string>& candidates = of_serving.empty() ? of_all : of_serving;
  return candidates.size() == 1 ? *candidates.begin() : "";
}

bool HasReachedAllNodes(const Operation& deployment) {
  return absl::c_all_of(deployment.instance_nodes, [&](const std::string& node) {
    return absl::c_linear_search(deployment.nodes, node) || HadReleaseWhenStaged(deployment, node);
  });
}

void RecordInHistory(const Operation& operation, v1::ClusterHolds* record) {
  v1::ReleaseHistory* const history = FindOrAddHistory(operation.spec.resource(), record);
  const bool has_passed = operation.end->state() == v1::OPERATION_STATE_PASSED;
  if (operation.policy.release == Policy::Release::kPrevious) {
    const auto is_restored = [&operation](const std::string& node) { return IsInPlace(operation, node); };
    if (!has_passed && (operation.nodes.empty() || !absl::c_all_of(operation.nodes, is_restored))) return;
    RecordFinishedRollback(operation, *record, history);
  } else {
    const Entry* const wanted = WantedAt(*history, operation.spec.rollout().target());
    // What a repair has found on some nodes has not been the cluster's release.
    const bool is_repair = wanted != nullptr && wanted->part().sha256() == operation.spec.rollout().sha256() &&
                           absl::c_any_of(operation.instance_nodes, [&operation](const std::string& node) {
                             return HadReleaseWhenStaged(operation, node);
                           });
    if (!is_repair && !operation.spec.rollout().has_continues()) RecordSitesReleases(operation, *record, history);
    if (has_passed && HasReachedAllNodes(operation)) RecordPassedDeployment(operation, history);
  }
  history->clear_aborted_id();
}

void AdoptHistories(const v1::ClusterHolds& replayed, v1::ClusterHolds* record) {
  record->set_has_histories(true);
  record->clear_histories();
  for (v1::Deployment& deployment : *record->mutable_deployments()) {
    const v1::Deployment* const same =
        FindBy(replayed.deployments(), &v1::Deployment::operation_id, deployment.operation_id());
    if (same != nullptr) {
      deployment.set_is_partial(same->is_partial());
      deployment.set_cannot_go_back(same->cannot_go_back());
      if (deployment.has_rollback())
        *deployment.mutable_rollback()->mutable_restored_nodes() = same->rollback().restored_nodes();
    }
    // The journal keeps operations for a limited time, and a release may serve for longer.
    const bool is_in_effect = deployment.state() == v1::OPERATION_STATE_PASSED && !deployment.has_rollback();
    if (same != nullptr || !is_in_effect) continue;
    for (const v1::RolloutPart& part : deployment.parts()) {
      Entry entry;
      *entry.mutable_part() = part;
      *entry.mutable_since() = deployment.ended_at();
      entry.set_operation_id(deployment.operation_id());
      MakeWanted(std::move(entry), FindOrAddHistory(deployment.resource(), record));
    }
  }
  for (const v1::ReleaseHistory& later : replayed.histories()) {
    v1::ReleaseHistory* const history = FindOrAddHistory(later.resource(), record);
    for (const Entry& entry : later.entries()) MakeWanted(entry, history);
    history->set_aborted_id(later.aborted_id());
    absl::c_stable_sort(*history->mutable_entries(), [](const Entry& one, const Entry& other) {
      return FromProto(one.since()) < FromProto(other.since());
    });
  }
}

void RecordEarlyStop(const Operation& deployment, v1::ClusterHolds* record) {
  FindOrAddHistory(deployment.spec.resource(), record)->set_aborted_id(deployment.id);
}

}  // namespace jettyfleet
