// Names the releases of nodes for people, and says which versions a rollout changes.
#ifndef JETTYFLEET_COORDINATOR_RELEASES_RELEASE_NAMES_H_
#define JETTYFLEET_COORDINATOR_RELEASES_RELEASE_NAMES_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "coordinator/fleet/view.h"
#include "coordinator/releases/node_release.h"
#include "proto/archive.pb.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// A release has the name under which it was deployed on the cluster. Only for one that never was is the store asked.
class ReleaseNames {
 public:
  using FindInStore = std::function<std::optional<v1::ArchiveEntry>(const std::string& sha256)>;

  ReleaseNames() = default;
  explicit ReleaseNames(FindInStore find_in_store) : find_in_store_(std::move(find_in_store)) {}

  // Returns "app 1.4", or the beginning of the digest, with a remark if the files are not as they were deployed.
  std::string NamePart(const ClusterView& view, const std::string& resource, const NodePart& part) const;
  // Returns "" if the release has no known version.
  std::string VersionOfPart(const ClusterView& view, const std::string& resource, const NodePart& part) const;

  void FillDeployedVersions(const ClusterView& view, v1::ClusterStatus* status) const;
  // Fills in the releases and the next step. `status` has its running operation already.
  void FillReleases(const ClusterView& view, v1::ClusterStatus* status) const;
  // Adds its history to each of the releases in `status`.
  void FillHistories(const ClusterView& view, v1::ClusterStatus* status) const;

  // Says what each node of the rollback has, and what it gets.
  void DescribeRollback(const ClusterView& view, const v1::DrillSpec& rollback,
                        v1::RollbackRolloutResponse* response) const;

  // Returns the versions that the rollout's nodes have now, and the one that it deploys.
  v1::VersionChange ChangeOf(const ClusterView& view, const v1::DrillSpec& spec) const;

 private:
  std::optional<v1::RolloutPart> Find(const ClusterView& view, const std::string& resource,
                                      const std::string& sha256) const;
  // `version` is what the health page showed with that release. It may be empty.
  std::string NameOf(const ClusterView& view, const std::string& resource, const std::string& sha256,
                     const std::string& version) const;
  std::string NameReleaseOfNode(const ClusterView& view, const std::string& resource, const std::string& node) const;
  v1::VersionChange ChangeOfRollback(const ClusterView& view, const v1::DrillSpec& rollback) const;

  FindInStore find_in_store_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_RELEASES_RELEASE_NAMES_H_
