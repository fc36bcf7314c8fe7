#include "coordinator/rolling/gate/mixed_versions.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/pacemaker_versions.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {
namespace {

// Returns true if the operation's task has taken another node from the DC's version of Pacemaker to a newer one. The
// last of the oldest nodes is the DC.
bool HasUpdatedSameVersion(const Operation& operation, const v1::ClusterFact& cluster) {
  const std::string& with_build = cluster.pacemaker_version();
  const std::string version = absl::StrCat(with_build.substr(0, with_build.find('-')), "-");
  return absl::c_any_of(operation.visits, [&version](const NodeVisit& visit) {
    return absl::c_any_of(visit.report.maintenance().packages(), [&version](const v1::PackageChange& package) {
      return absl::StrContains(package.name(), "pacemaker") && absl::StartsWith(package.before(), version) &&
             !absl::StartsWith(package.after(), version);
    });
  });
}

}  // namespace

std::string WhyNodeCouldNotRejoin(const Operation& operation, const v1::ClusterFact& cluster, const std::string& node) {
  const v1::DrillSpec& spec = operation.spec;
  if (!operation.policy.node_may_leave_cluster() || !IsLastOfOldestVersion(cluster, node)) return "";
  const bool is_named_by_person = spec.schedule().empty() && spec.nodes_size() == 1;
  if (operation.policy.runs_task && (is_named_by_person || HasUpdatedSameVersion(operation, cluster))) return "";
  return absl::StrCat(
      node,
      " is the last node with the older Pacemaker, and would be unable to rejoin the cluster; upgrade "
      "this node first: ",
      "take it out for the upgrade with 'jettyfleet node out ", node, " --for TIME --why TEXT'",
      operation.policy.runs_task ? absl::StrCat(", or use --node ", node, " if this task updates Pacemaker") : "");
}

}  // namespace jettyfleet
