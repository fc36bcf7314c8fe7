// Decides whether an operation may rely on each node having its own directories.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/check/check.h"
#include "coordinator/check/judge.h"
#include "coordinator/check/sharing.h"

namespace jettyfleet {
namespace {

constexpr char kDeployedToAll[] = "a release deployed to one node would be deployed to all nodes at once";

// Why `path` may not be another node's as well; empty: it may.
std::string WhyOwn(const v1::ResourceInspection& inspected, const std::string& path,
                   const std::vector<std::string>& targets) {
  const auto goes_there = [&path](const std::string& target) {
    return target == path || target.substr(0, target.rfind('/')) == path;
  };
  if (std::any_of(targets.begin(), targets.end(), goes_there)) return kDeployedToAll;
  if (!targets.empty() && path == absl::StrCat(inspected.runtime().jetty_base(), "/work")) {
    return "as soon as one node unpacked a release in the shared directory, all nodes would serve it";
  }
  const bool has_sessions =
      std::any_of(inspected.paths().begin(), inspected.paths().end(), [&path](const v1::PathFact& fact) {
        return fact.path() == path && fact.source() == v1::PathFact::SOURCE_SESSION_STORE;
      });
  return has_sessions ? "if Jetty starts while other nodes are writing sessions to the shared directory, Jetty may "
                        "answer 503 from then on"
                      : "";
}

// Returns why a target that no marker has tested counts as shared, or an empty string if nothing says that it is.
std::string WhyUnmarkedTargetIsShared(const CheckInput& input, const v1::ResourceDescription& resource,
                                      const std::string& target) {
  const std::vector<std::string> nodes = NodesOf(input);
  std::map<std::pair<std::string, std::string>, std::string> node_by_mount;
  std::set<std::string> tested_on;
  for (const std::string& node : nodes) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (inspected == nullptr) continue;
    for (const v1::PathFact& path : inspected->release_directories()) {
      if (path.path() != target || !path.exempt_from_marker() || !IsNetworkFileSystem(path.fs_type())) continue;
      const std::string& first = node_by_mount.try_emplace({RemoteDirectory(path), ""}, node).first->second;
      if (first != node) return absl::StrCat("is on ", path.mount_source(), " on both ", first, " and ", node);
    }
    for (const v1::PathFact& path : inspected->paths()) {
      if (path.path() != target) continue;
      const absl::StatusOr<Sightings> sightings = SightingsAt(input, node, resource);
      if (path.marked() && sightings.ok() && !sightings->problems.contains(target)) tested_on.insert(node);
      if (path.marked() || !IsNetworkFileSystem(path.fs_type())) continue;
      const std::string& first =
          node_by_mount.try_emplace({path.mount_source(), path.mount_root()}, node).first->second;
      if (first != node) return absl::StrCat("is on ", path.mount_source(), " on both ", first, " and ", node);
    }
  }
  const bool is_listed = absl::c_linear_search(resource.paths().shared(), target);
  return is_listed && nodes.size() > 1 && tested_on.size() < nodes.size() ? "is listed under paths.shared" : "";
}

// Leaves out the nodes that serve nobody and may be down, because an operation goes on without those.
std::vector<std::string> NodesToTest(const CheckInput& input, const v1::ResourceDescription& resource) {
  const v1::ClusterFact* const cluster = DcCluster(input);
  const std::vector<std::string> running = RunningNodes(input, resource);
  std::vector<std::string> nodes = NodesOf(input);
  std::erase_if(nodes, [&](const std::string& node) {
    if (input.view.hosts_out.contains(node)) return true;
    if (cluster == nullptr || absl::c_linear_search(running, node)) return false;
    const v1::ClusterNodeFact* const member = FindBy(cluster->nodes(), &v1::ClusterNodeFact::name, node);
    const auto host = input.view.nodes.find(node);
    const bool is_connected = host != input.view.nodes.end() && host->second.connected;
    return !is_connected || (member != nullptr && (!member->online() || member->standby()));
  });
  return nodes;
}

// Nodes keep their sessions in the same way, so one that was inspected speaks for those that were not.
bool MayKeepSessionsInFiles(const CheckInput& input, const v1::ResourceDescription& resource,
                            const std::vector<std::string>& nodes) {
  bool is_known = false;
  for (const std::string& node : nodes) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (inspected == nullptr) continue;
    if (FindBy(inspected->paths(), &v1::PathFact::source, v1::PathFact::SOURCE_SESSION_STORE) != nullptr) return true;
    is_known = true;
  }
  return !is_known || resource.sessions().store() == v1::SessionsDescription::STORE_FILE;
}

std::string WhyPathIsUntested(const CheckInput& input, const std::string& node, const v1::ResourceDescription& resource,
                              const v1::PathFact& path) {
  if (IsExemptFromMarkers(*InspectionOf(input, node, resource), path)) {
    const Seen mount = CheckMountIsOwn(input, node, resource, path);
    return mount.good == v1::ANSWER_UNSPECIFIED ? mount.text : "";
  }
  if (MayLackMarker(input, node, resource, path.path())) {
    const std::string& why = path.error().empty() ? path.writable_error() : path.error();
    return absl::StrCat(path.path(), ": has no marker file", why.empty() ? "" : ": ", why);
  }
  const absl::StatusOr<Sightings> sightings = SightingsAt(input, node, resource);
  if (!sightings.ok() || !sightings->problems.contains(path.path())) return "";
  return absl::StrCat(path.path(), ": ", sightings->problems.at(path.path()));
}

std::string WhyNodeIsUntested(const CheckInput& input, const std::string& node, const v1::ResourceDescription& resource,
                              const std::vector<std::string>& targets) {
  const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
  if (inspected == nullptr) return WhyNotInspected(input, node);
  const absl::Status looked = SightingsAt(input, node, resource).status();
  if (!looked.ok() && !absl::IsFailedPrecondition(looked)) return std::string(looked.message());
  for (const v1::PathFact* const path : DirectoriesOf(*inspected)) {
    if (path->exists() == v1::ANSWER_NO || WhyOwn(*inspected, path->path(), targets).empty()) continue;
    // Nothing changes in a directory that cannot be written to. One that is read-only just for the application is
    // reported again, as the host sees it.
    if (path->writable() == v1::ANSWER_NO || IsMountedReadOnly(*path)) continue;
    if (std::string why = WhyPathIsUntested(input, node, resource, *path); !why.empty()) return why;
  }
  return "";
}

}  // namespace

std::string SharedDirectory(const CheckInput& input, const v1::ResourceDescription& resource,
                            const std::vector<std::string>& targets) {
  for (const std::string& node : NodesOf(input)) {
    const absl::StatusOr<Sightings> sightings = SightingsAt(input, node, resource);
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (!sightings.ok() || inspected == nullptr) continue;
    for (const auto& [path, owners] : sightings->owners) {
      const std::string why = WhyOwn(*inspected, path, targets);
      if (why.empty()) continue;
      return absl::StrCat(path, " is shared by ", node, ", ", absl::StrJoin(owners, ", "),
                          "; give each node its own directory: ", why);
    }
  }
  for (const std::string& target : targets) {
    const std::string why = WhyUnmarkedTargetIsShared(input, resource, target);
    if (!why.empty()) return absl::StrCat(target, " ", why, "; give each node its own directory: ", kDeployedToAll);
  }
  return "";
}

std::string WhySharingIsUnknown(const CheckInput& input, const v1::ResourceDescription& resource,
                                const std::vector<std::string>& targets) {
  const std::vector<std::string> nodes = NodesToTest(input, resource);
  if (nodes.size() < 2 || (targets.empty() && !MayKeepSessionsInFiles(input, resource, nodes))) return "";
  // If no agent inspects its node at all, waiting would not help, and no release could ever be deployed.
  const auto is_inspected = [&input](const std::string& node) { return InspectionOf(input, node) != nullptr; };
  if (absl::c_none_of(nodes, is_inspected)) return "";
  for (const std::string& node : nodes) {
    const std::string why = WhyNodeIsUntested(input, node, resource, targets);
    if (why.empty()) continue;
    return absl::StrCat("it is unknown whether ", node, " shares a directory with another node (", why,
                        "); see 'journalctl -u jettyfleet-agent' on ", node, ", and try again");
  }
  return "";
}

}  // namespace jettyfleet
