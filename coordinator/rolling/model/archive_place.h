// Where an archive or configuration is deployed, by the description. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_ARCHIVE_PLACE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_ARCHIVE_PLACE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "proto/archive.pb.h"
#include "proto/description.pb.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Of a configuration that was pushed as `name`: `configuration` of the resource says it, or the one folder under
// identity.configuration. An empty `resource` is the only one. FailedPrecondition says what to add.
absl::StatusOr<std::string> ConfigurationPlaceOf(const v1::ClusterDescription& description, const std::string& resource,
                                                 const std::string& name);

// Returns the path under identity.archives at which the file or tree `name` is deployed, or an empty string.
// - A file replaces NAME.war or NAME.jar, or else the only WAR, or else the only jar, or else the path called NAME.
// - A tree has the link called NAME or NAME/current, or else the only path that is listed.
std::string ArchivePlaceOf(const v1::ResourceDescription& resource, const std::string& name, v1::ReleaseKind kind);

// Returns false if `target` holds what the application runs on, such as Jetty or Java. The application is any WAR, or
// else the first jar under identity.archives, or else the first path there.
bool IsApplicationPath(const v1::ResourceDescription& resource, const std::string& target);

// Returns FailedPrecondition if one of the parts is a tree, and another part or a described target lies inside it.
// Switching the tree would drop what was deployed there.
absl::Status CheckNothingInsideTrees(const v1::ResourceDescription& resource,
                                     const std::vector<v1::RolloutPart>& parts);

// Returns true if the description gives the part's target to the part's name, and so to no other name. An empty target
// stands for the default one, an unset kind for any, and an empty `resource` for any. A name is a configuration only
// under the key `configuration`. Otherwise it has the path of ArchivePlaceOf, if that path or the resource is called
// NAME, or if the cluster has one resource.
bool IsDescribedTarget(const v1::ClusterDescription& description, const std::string& resource,
                       const v1::RolloutPart& part);

// `rollouts`: the cluster's, of any archive. Fills in the resource of `spec` where it names none and just one described
// resource has had an archive of that name. FailedPrecondition: `spec` names a resource that never had one while
// another has, and no path (target) that says that this is meant.
absl::Status ChooseResource(const v1::ClusterDescription& description, const v1::ListOperationsResponse& rollouts,
                            v1::DrillSpec* spec);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_ARCHIVE_PLACE_H_
