#include "coordinator/releases/release_names.h"

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/archive/release_kind.h"
#include "common/archive/release_version.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/releases/history.h"
#include "coordinator/releases/release_events.h"
#include "coordinator/releases/release_status.h"
#include "coordinator/rolling/model/archive_place.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {

namespace {

// Returns what the node has at the targets to which jettyfleet has deployed.
std::vector<NodePart> DeployedPartsOnNode(const ClusterView& view, const v1::ResourceDescription& resource,
                                          const std::string& node) {
  std::vector<NodePart> parts;
  for (const std::string& target : TargetsOfResource(view, resource)) {
    NodePart part = PartOnNode(view, resource.name(), target, node);
    const v1::ReleaseHistory::Entry* const wanted = WantedAt(HistoryOf(view, resource.name()), target);
    const bool is_deployed = !part.recorded.empty() || (wanted != nullptr && !wanted->part().name().empty());
    if (is_deployed && !part.Identity().empty()) parts.push_back(std::move(part));
  }
  return parts;
}

const char* RemarkOnFiles(const NodePart& part) {
  if (part.fact == nullptr) return "";
  if (!part.fact->pending_sha256().empty()) return " (after an interrupted switch is completed)";
  if (part.fact->is_edited() && !part.fact->is_sites_own()) return " (edited)";
  return part.fact->changed_since_start() ? " (put in place after Jetty started)" : "";
}

}  // namespace

std::optional<v1::RolloutPart> ReleaseNames::Find(const ClusterView& view, const std::string& resource,
                                                  const std::string& sha256) const {
  if (sha256.empty()) return std::nullopt;
  for (auto deployment = view.deployments.rbegin(); deployment != view.deployments.rend(); ++deployment) {
    const v1::RolloutPart* const part = FindBy(deployment->parts(), &v1::RolloutPart::sha256, sha256);
    if (part != nullptr && !part->version().empty()) return *part;
  }
  const auto& entries = HistoryOf(view, resource).entries();
  for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
    if (entry->part().sha256() == sha256 && !entry->part().name().empty()) return entry->part();
  }
  const std::optional<v1::ArchiveEntry> stored = find_in_store_ == nullptr ? std::nullopt : find_in_store_(sha256);
  if (!stored.has_value()) return std::nullopt;
  v1::RolloutPart part;
  part.set_name(stored->name());
  part.set_version(stored->version());
  part.set_kind(ReleaseKindOf(*stored));
  return part;
}

void ReleaseNames::FillDeployedVersions(const ClusterView& view, v1::ClusterStatus* status) const {
  for (const v1::ResourceDescription& resource : status->description().resources()) {
    for (v1::HostStatus& node : *status->mutable_nodes()) {
      for (const NodePart& part : DeployedPartsOnNode(view, resource, node.host())) {
        const std::optional<v1::RolloutPart> release = Find(view, resource.name(), part.sha256);
        if (!release.has_value() || IsConfigurationPart(*release)) continue;
        // A resource may have several archives.
        std::string& versions = (*node.mutable_deployed_versions())[resource.name()];
        absl::StrAppend(&versions, versions.empty() ? "" : ", ", release->version());
      }
    }
  }
}

std::string ReleaseNames::NameOf(const ClusterView& view, const std::string& resource, const std::string& sha256,
                                 const std::string& version) const {
  constexpr std::size_t kShownDigits = 8;
  if (const std::optional<v1::RolloutPart> release = Find(view, resource, sha256)) {
    return absl::StrCat(release->name(), " ", release->version());
  }
  return version.empty() ? absl::StrCat("sha256 ", sha256.substr(0, kShownDigits)) : absl::StrCat("version ", version);
}

std::string ReleaseNames::NamePart(const ClusterView& view, const std::string& resource, const NodePart& part) const {
  if (part.sha256.empty()) return part.fact != nullptr && part.fact->is_missing() ? "no file" : "the site's own files";
  return NameOf(view, resource, part.sha256, /*version=*/"") + RemarkOnFiles(part);
}

std::string ReleaseNames::VersionOfPart(const ClusterView& view, const std::string& resource,
                                        const NodePart& part) const {
  return Find(view, resource, part.sha256).value_or(v1::RolloutPart()).version();
}

std::string ReleaseNames::NameReleaseOfNode(const ClusterView& view, const std::string& resource,
                                            const std::string& node) const {
  const std::string served = VersionOf(view, resource, node);
  const v1::ResourceDescription* const described = FindResource(view, resource);
  const std::vector<NodePart> parts =
      described == nullptr ? std::vector<NodePart>() : DeployedPartsOnNode(view, *described, node);
  if (parts.empty()) return served.empty() ? "an unknown release" : absl::StrCat("version ", served);
  std::vector<std::string> names;
  bool has_served_version = served.empty();
  bool has_only_configurations = true;
  for (const NodePart& part : parts) {
    const std::optional<v1::RolloutPart> release = Find(view, resource, part.sha256);
    // The health page names an unknown release, unless Jetty was started before that came.
    const bool is_named_by_page =
        !release.has_value() && parts.size() == 1 && !part.sha256.empty() && part.Runs(part.sha256) && !served.empty();
    names.push_back(is_named_by_page ? NameOf(view, resource, part.sha256, served) : NamePart(view, resource, part));
    has_served_version |= is_named_by_page || (release.has_value() && IsSameVersion(release->version(), served));
    has_only_configurations &= release.has_value() && IsConfigurationPart(*release);
  }
  std::string deployed = absl::StrJoin(names, " and ");
  if (has_served_version) return deployed;
  // The health page shows the application's version, which need not be that of its configuration.
  return has_only_configurations ? absl::StrCat("version ", served, " with configuration ", deployed)
                                 : absl::StrCat(deployed, " (serving ", served, ")");
}

void ReleaseNames::FillReleases(const ClusterView& view, v1::ClusterStatus* status) const {
  for (v1::ReleaseStatus& release : ReleaseStatusesOf(view, status->operation_paused())) {
    const v1::ResourceDescription& resource = *FindResource(view, release.resource());
    std::map<std::string, std::vector<std::string>> nodes_by_release;
    for (const std::string& node : NodesWithAllowedRelease(view, resource)) {
      nodes_by_release[NameReleaseOfNode(view, release.resource(), node)].push_back(node);
    }
    for (const auto& [name, nodes] : nodes_by_release) {
      v1::NodesWithRelease* const group = release.add_groups();
      group->set_release(name);
      group->mutable_nodes()->Assign(nodes.begin(), nodes.end());
      for (const std::string& node : nodes) {
        if (TakesClients(view, DcView(view)->report.cluster(), resource, node, absl::InfinitePast()))
          group->add_serving(node);
        const auto is_recorded = [](const NodePart& part) { return part.fact == nullptr; };
        if (absl::c_any_of(DeployedPartsOnNode(view, resource, node), is_recorded)) group->add_recorded(node);
      }
    }
    *status->add_releases() = std::move(release);
  }
  if (v1::NextStep next = ChooseNextStep(view, *status); !next.command().empty())
    *status->mutable_next() = std::move(next);
}

void ReleaseNames::FillHistories(const ClusterView& view, v1::ClusterStatus* status) const {
  for (v1::ReleaseStatus& release : *status->mutable_releases()) {
    const auto name = [&](const std::string& sha256) {
      return NameOf(view, release.resource(), sha256, /*version=*/"");
    };
    for (v1::ReleaseEvent& event : ListReleaseEvents(view, release.resource(), name)) {
      *release.add_history() = std::move(event);
    }
  }
}

void ReleaseNames::DescribeRollback(const ClusterView& view, const v1::DrillSpec& rollback,
                                    v1::RollbackRolloutResponse* response) const {
  response->set_cluster(rollback.cluster());
  response->set_rolls_back(rollback.rollout().rolls_back());
  const std::vector<v1::RolloutPart> parts = PartsOf(rollback.rollout());
  const auto& earlier = rollback.versions().before();
  std::map<std::pair<std::string, std::string>, std::set<std::string>> nodes_by_change;
  for (const std::string& node : rollback.nodes()) {
    std::vector<std::string> restored;
    for (const v1::RolloutPart& part : parts) {
      const std::string sha256 = ContentFor(rollback, node, part.target());
      if (!sha256.empty())
        restored.push_back(
            NameOf(view, rollback.resource(), sha256, restored.empty() && earlier.size() == 1 ? earlier[0] : ""));
    }
    nodes_by_change[{NameReleaseOfNode(view, rollback.resource(), node), absl::StrJoin(restored, " and ")}].insert(
        node);
  }
  for (const auto& [releases, nodes] : nodes_by_change) {
    v1::ReleaseChange* const change = response->add_changes();
    change->mutable_nodes()->Assign(nodes.begin(), nodes.end());
    change->set_from(releases.first);
    change->set_to(releases.second);
  }
}

// A rollback has the versions of the rollout that it undoes, but a node that was in quarantine may go back to another.
v1::VersionChange ReleaseNames::ChangeOfRollback(const ClusterView& view, const v1::DrillSpec& rollback) const {
  v1::VersionChange change = rollback.versions();
  std::set<std::string> restored;
  for (const std::string& node : rollback.nodes()) {
    const std::optional<v1::RolloutPart> release =
        Find(view, rollback.resource(), ContentFor(rollback, node, rollback.rollout().target()));
    if (!release.has_value()) return change;
    restored.insert(release->version());
  }
  if (!change.after().empty()) change.mutable_before()->Assign(restored.begin(), restored.end());
  return change;
}

v1::VersionChange ReleaseNames::ChangeOf(const ClusterView& view, const v1::DrillSpec& spec) const {
  if (!spec.rollout().rolls_back().empty()) return ChangeOfRollback(view, spec);
  const std::string& target = spec.rollout().target();
  // The health page tells the application's version, not that of a configuration, of Jetty or of Java.
  const v1::ResourceDescription* const resource = FindResource(view, spec.resource());
  const bool is_application =
      !IsConfigurationPart(spec.rollout()) && (resource == nullptr || IsApplicationPath(*resource, target));
  std::set<std::string> before;
  for (const auto& [node, host] : view.nodes) {
    if (!spec.nodes().empty() && !absl::c_linear_search(spec.nodes(), node)) continue;
    if (absl::c_linear_search(spec.rollout().up_to_date_nodes(), node)) continue;
    std::string version = is_application ? VersionOf(view, spec.resource(), node) : "";
    const std::string deployed = VersionOfPart(view, spec.resource(), PartOnNode(view, spec.resource(), target, node));
    // Only the digest tells two snapshots apart.
    if (!deployed.empty() && (version.empty() || version == WithoutDigest(deployed))) version = deployed;
    if (!version.empty()) before.insert(version);
  }
  v1::VersionChange change;
  change.mutable_before()->Assign(before.begin(), before.end());
  change.set_after(spec.rollout().version());
  return change;
}

}  // namespace jettyfleet
