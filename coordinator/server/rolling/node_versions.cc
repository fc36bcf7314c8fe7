#include "coordinator/server/rolling/node_versions.h"

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/archive/release_kind.h"
#include "common/archive/release_version.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/readmission/release_status.h"
#include "coordinator/rolling/model/archive_place.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/releases.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {

NodeVersions::NodeVersions(const v1::ArchiveIndex& archives) {
  for (const v1::ArchiveEntry& entry : archives.entries()) {
    releases_by_digest_[entry.sha256()] = {entry.name(), entry.version(), entry.configuration()};
  }
}

void NodeVersions::AddRelease(const v1::RolloutSpec& rollout) {
  for (const v1::RolloutPart& part : PartsOf(rollout)) {
    if (part.sha256().empty() || part.version().empty()) continue;
    releases_by_digest_[part.sha256()] = {part.name(), part.version(), IsConfigurationPart(part)};
  }
}

const NodeVersions::Release* NodeVersions::FindRelease(const v1::ReleaseRuleFact& rule, const std::string& node) const {
  const auto found = releases_by_digest_.find(ReleaseOfNode(rule, node));
  return found == releases_by_digest_.end() ? nullptr : &found->second;
}

void NodeVersions::FillDeployedVersions(const ClusterView& view, v1::ClusterStatus* status) const {
  const HostView* const dc = DcView(view);
  if (dc == nullptr) return;
  for (const v1::ResourceDescription& resource : status->description().resources()) {
    for (const v1::ReleaseRuleFact& rule : dc->report.cib().release_rules()) {
      if (rule.resource() != CloneOf(dc->report.cluster(), resource)) continue;
      for (v1::HostStatus& node : *status->mutable_nodes()) {
        const Release* const release = FindRelease(rule, node.host());
        if (release == nullptr || release->is_configuration) continue;
        // A resource may have several archives.
        std::string& versions = (*node.mutable_deployed_versions())[resource.name()];
        absl::StrAppend(&versions, versions.empty() ? "" : ", ", release->version);
      }
    }
  }
}

std::string NodeVersions::NameOf(const std::string& sha256, const std::string& version) const {
  constexpr std::size_t kShownDigits = 8;
  const auto found = releases_by_digest_.find(sha256);
  if (found != releases_by_digest_.end()) return absl::StrCat(found->second.name, " ", found->second.version);
  return version.empty() ? absl::StrCat("sha256 ", sha256.substr(0, kShownDigits)) : absl::StrCat("version ", version);
}

std::string NodeVersions::NameReleaseOfNode(const ClusterView& view, const std::string& resource,
                                            const std::string& node) const {
  const std::string served = VersionOf(view, resource, node);
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const described = FindResource(view, resource);
  std::vector<std::string> marks;
  if (dc != nullptr && described != nullptr) {
    for (const v1::ReleaseRuleFact& rule : dc->report.cib().release_rules()) {
      const bool is_its_rule = rule.resource() == CloneOf(dc->report.cluster(), *described);
      if (is_its_rule && !ReleaseOfNode(rule, node).empty()) marks.push_back(ReleaseOfNode(rule, node));
    }
  }
  if (marks.empty()) return served.empty() ? "an unknown release" : absl::StrCat("version ", served);
  std::vector<std::string> names;
  for (const std::string& mark : marks) names.push_back(NameOf(mark, marks.size() == 1 ? served : ""));
  const bool agree =
      served.empty() || absl::c_any_of(names, [&served](const std::string& name) {
        return name.ends_with(absl::StrCat(" ", served)) || IsSameVersion(name.substr(name.rfind(' ') + 1), served);
      });
  std::string deployed = absl::StrJoin(names, " and ");
  if (agree) return deployed;
  // The health page shows the application's version, which need not be that of its configuration.
  const bool has_only_configurations = absl::c_all_of(marks, [this](const std::string& mark) {
    const auto found = releases_by_digest_.find(mark);
    return found != releases_by_digest_.end() && found->second.is_configuration;
  });
  return has_only_configurations ? absl::StrCat("version ", served, " with configuration ", deployed)
                                 : absl::StrCat(deployed, " (serving ", served, ")");
}

void NodeVersions::FillReleases(const ClusterView& view, v1::ClusterStatus* status) const {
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
      }
    }
    *status->add_releases() = std::move(release);
  }
  if (v1::NextStep next = ChooseNextStep(view, *status); !next.command().empty())
    *status->mutable_next() = std::move(next);
}

void NodeVersions::DescribeRollback(const ClusterView& view, const v1::DrillSpec& rollback,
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
        restored.push_back(NameOf(sha256, restored.empty() && earlier.size() == 1 ? earlier[0] : ""));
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
v1::VersionChange NodeVersions::ChangeOfRollback(const v1::DrillSpec& rollback) const {
  v1::VersionChange change = rollback.versions();
  std::set<std::string> restored;
  for (const std::string& node : rollback.nodes()) {
    const auto found = releases_by_digest_.find(ContentFor(rollback, node, rollback.rollout().target()));
    if (found == releases_by_digest_.end()) return change;
    restored.insert(found->second.version);
  }
  if (!change.after().empty()) change.mutable_before()->Assign(restored.begin(), restored.end());
  return change;
}

v1::VersionChange NodeVersions::ChangeOf(const ClusterView& view, const v1::DrillSpec& spec) const {
  if (!spec.rollout().rolls_back().empty()) return ChangeOfRollback(spec);
  const std::string& target = spec.rollout().target();
  const HostView* const dc = DcView(view);
  const v1::ReleaseRuleFact* const rule =
      dc == nullptr ? nullptr : FindReleaseRule(*dc, MarkOf(view.description, spec.resource(), target));
  // The health page tells the application's version, not that of a configuration, of Jetty or of Java.
  const v1::ResourceDescription* const resource = FindResource(view, spec.resource());
  const bool is_application =
      !IsConfigurationPart(spec.rollout()) && (resource == nullptr || IsApplicationPath(*resource, target));
  std::set<std::string> before;
  for (const auto& [node, host] : view.nodes) {
    if (!spec.nodes().empty() && !absl::c_linear_search(spec.nodes(), node)) continue;
    std::string version = is_application ? VersionOf(view, spec.resource(), node) : "";
    const Release* const deployed = rule == nullptr ? nullptr : FindRelease(*rule, node);
    // Only the digest tells two snapshots apart.
    if (deployed != nullptr && (version.empty() || version == WithoutDigest(deployed->version)))
      version = deployed->version;
    if (!version.empty()) before.insert(version);
  }
  v1::VersionChange change;
  change.mutable_before()->Assign(before.begin(), before.end());
  change.set_after(spec.rollout().version());
  return change;
}

}  // namespace jettyfleet
