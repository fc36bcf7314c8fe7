// Lists what runs where, for `jettyfleet releases`.
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/deployments.h"
#include "common/proto_time.h"
#include "common/render/deploy_view.h"
#include "common/render/html.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

// Groups the nodes by the version that their health checks report. Whether they serve is not known here.
v1::ReleaseStatus ReportedVersions(const v1::ClusterStatus& cluster, const std::string& resource) {
  std::map<std::string, v1::NodesWithRelease> groups;
  for (const v1::HostStatus& node : cluster.nodes()) {
    for (const v1::HttpFact& http : node.report().http()) {
      if (!node.connected() || http.resource() != resource || http.healthy() != v1::ANSWER_YES) continue;
      groups[http.version().empty() ? "an unknown release" : "version " + http.version()].add_nodes(node.host());
    }
  }
  v1::ReleaseStatus release;
  release.set_resource(resource);
  for (auto& [name, group] : groups) {
    group.set_release(name);
    *release.add_groups() = group;
  }
  return release;
}

Cell ReleaseNote(const v1::ReleaseStatus& release) {
  const v1::Deployment& deployment = release.deployment();
  const std::string version = deployment.parts().empty() ? "" : deployment.parts(0).version();
  if (release.is_replaced_by_site() && !IsUnfinished(release)) return {"put in place without jettyfleet"};
  switch (release.state()) {
    case v1::ReleaseStatus::STATE_UNSPECIFIED:
      return {"not deployed by jettyfleet", Tone::kFaint};
    case v1::ReleaseStatus::STATE_ROLLING_OUT:
      return {absl::StrCat("deploying ", version), Tone::kUnknown};
    case v1::ReleaseStatus::STATE_PAUSED:
      return {absl::StrCat(version, deployment.has_failed() ? " has failed and is paused" : " is paused"),
              deployment.has_failed() ? Tone::kBad : Tone::kUnknown};
    case v1::ReleaseStatus::STATE_UNFINISHED:
      return {absl::StrCat(version, " is unfinished; see 'jettyfleet status'"), Tone::kBad};
    case v1::ReleaseStatus::STATE_ROLLING_BACK:
      return {absl::StrCat("rolling back ", version), Tone::kUnknown};
    case v1::ReleaseStatus::STATE_ROLLED_BACK:
      return {absl::StrCat(version, deployment.has_failed() ? " failed and was rolled back" : " was rolled back")};
    case v1::ReleaseStatus::STATE_STOPPED:
      return {absl::StrCat(version, " was stopped")};
    default:
      return {};
  }
}

std::string AgoText(absl::Duration age) {
  const int64_t days = absl::ToInt64Hours(age) / 24;
  if (days > 1) return absl::StrCat(days, " days ago");
  if (age >= absl::Hours(2)) return absl::StrCat(absl::ToInt64Hours(age), " hours ago");
  return age < absl::Minutes(1) ? "just now" : absl::StrCat(absl::ToInt64Minutes(age), " min ago");
}

std::string OrDash(const std::string& text) { return text.empty() ? "-" : text; }

Cell EventKindCell(v1::ReleaseEvent::Kind kind) {
  switch (kind) {
    case v1::ReleaseEvent::KIND_DEPLOYED:
      return {"deployed"};
    case v1::ReleaseEvent::KIND_RESTORED:
      return {"restored by a rollback"};
    case v1::ReleaseEvent::KIND_INSTALLED_BY_SITE:
      return {"put in place without jettyfleet"};
    case v1::ReleaseEvent::KIND_UNDER_WAY:
      return {"under way", Tone::kUnknown};
    case v1::ReleaseEvent::KIND_FAILED:
      return {"FAILED", Tone::kBad};
    case v1::ReleaseEvent::KIND_STOPPED:
      return {"stopped", Tone::kUnknown};
    case v1::ReleaseEvent::KIND_PARTIAL:
      return {"deployed to some nodes"};
    default:
      return {"unknown", Tone::kUnknown};
  }
}

}  // namespace

void AddReleases(const v1::ClusterStatus& cluster, v1::ReleaseList* list) {
  for (const v1::ResourceDescription& resource : cluster.description().resources()) {
    const auto deployed = absl::c_find_if(
        cluster.releases(), [&resource](const v1::ReleaseStatus& one) { return one.resource() == resource.name(); });
    v1::ReleaseList::Entry* const entry = list->add_releases();
    entry->set_cluster(cluster.cluster());
    *entry->mutable_release() =
        deployed == cluster.releases().end() ? ReportedVersions(cluster, resource.name()) : *deployed;
  }
}

Table ReleaseHistoryTable(const v1::ReleaseList& list) {
  const bool has_several = list.releases_size() > 1;
  std::vector<Column> columns = {{"RELEASE"}, {"RESULT"}, {"WHEN"}, {"BY"}, {"ID"}};
  if (has_several) columns.insert(columns.begin(), {{"CLUSTER"}, {"RESOURCE"}});
  Table table(std::move(columns));
  for (const v1::ReleaseList::Entry& entry : list.releases()) {
    for (const v1::ReleaseEvent& event : entry.release().history()) {
      std::vector<Cell> row = {{event.release()},
                               EventKindCell(event.kind()),
                               {event.has_at() ? DateTimeText(event.at()) : "-"},
                               {OrDash(event.by())},
                               event.operation_id().empty() ? Cell{"-"} : OperationCell(event.operation_id())};
      if (has_several) row.insert(row.begin(), {Cell{entry.cluster()}, Cell{entry.release().resource()}});
      table.AddRow(std::move(row));
    }
  }
  return table;
}

std::string RenderReleaseHistory(const v1::ReleaseList& list, bool colour) {
  const Table table = ReleaseHistoryTable(list);
  return table.empty() ? "the coordinator has reported no deployment\n" : table.Render(colour);
}

std::string RenderReleases(const v1::ReleaseList& list, absl::Time now, bool colour) {
  Table table({{"CLUSTER"}, {"RESOURCE"}, {"RELEASE"}, {"NODES"}, {"SINCE"}, {"BY"}, {"PREVIOUS"}, {"NOTE"}});
  for (const v1::ReleaseList::Entry& entry : list.releases()) {
    const v1::ReleaseStatus& release = entry.release();
    if (release.groups().empty()) {
      table.AddRow({{entry.cluster()},
                    {release.resource()},
                    {"unknown", Tone::kUnknown},
                    {"-"},
                    {"-"},
                    {"-"},
                    {"-"},
                    ReleaseNote(release)});
    }
    // With several releases, it is not known which of them the latest complete change was about.
    const bool is_settled = release.groups_size() == 1 && release.has_since();
    for (const v1::NodesWithRelease& group : release.groups()) {
      const bool is_first = &group == &release.groups(0);
      table.AddRow(
          {{entry.cluster()},
           {release.resource()},
           {group.recorded().empty() ? group.release() : absl::StrCat(group.release(), " (recorded)")},
           {release.groups_size() == 1 ? absl::StrCat(group.nodes_size()) : absl::StrJoin(group.nodes(), ", ")},
           {is_settled ? AgoText(now - FromProto(release.since())) : "-"},
           {is_settled ? OrDash(release.by()) : "-"},
           {is_settled ? OrDash(absl::StrJoin(release.previous(), ", ")) : "-"},
           is_first ? ReleaseNote(release) : Cell()});
    }
  }
  return table.empty() ? "no cluster has a description yet; see 'jettyfleet setup --help'\n" : table.Render(colour);
}

}  // namespace jettyfleet
