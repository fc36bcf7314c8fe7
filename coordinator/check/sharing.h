// Says what markers and mounts show about the directories that nodes share. Pure.
#ifndef JETTYFLEET_COORDINATOR_CHECK_SHARING_H_
#define JETTYFLEET_COORDINATOR_CHECK_SHARING_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "coordinator/check/check.h"

namespace jettyfleet {

// A type of file system that is neither of these two, such as most FUSE types, may be shared or not.
bool IsNetworkFileSystem(const std::string& fs_type);
bool IsLocalFileSystem(const std::string& fs_type);
// Returns true if the files are gone after a reboot, or with the container.
bool IsVolatileFileSystem(const std::string& fs_type);

bool IsMountedReadOnly(const v1::PathFact& path);

// Both maps are keyed by path.
struct Sightings {
  // The markers of these nodes were seen.
  std::map<std::string, std::set<std::string>> owners;
  // This says why a marker may have been missed.
  std::map<std::string, std::string> problems;
};

// Returns what `node` has seen of the other nodes' markers. FailedPrecondition means that there was none to look for,
// and any other error that the node has not looked.
absl::StatusOr<Sightings> SightingsAt(const CheckInput& input, const std::string& node,
                                      const v1::ResourceDescription& resource);

// Returns the directories that the application writes to, and then those into which releases go.
std::vector<const v1::PathFact*> DirectoriesOf(const v1::ResourceInspection& inspected);

// Returns true if the agent has left the marker out on purpose, so that only the mount can show a share.
bool IsExemptFromMarkers(const v1::ResourceInspection& inspected, const v1::PathFact& path);

// Returns true if `node` may have `path` without a marker in it, so that no other node could see a share.
bool MayLackMarker(const CheckInput& input, const std::string& node, const v1::ResourceDescription& resource,
                   const std::string& path);

// Names a directory as its file server does. For a path that leads through a link, it names the whole mount.
std::string RemoteDirectory(const v1::PathFact& path);

// Checks by its mount that no other node has `path`, which is exempt from markers on `node`.
Seen CheckMountIsOwn(const CheckInput& input, const std::string& node, const v1::ResourceDescription& resource,
                     const v1::PathFact& path);

// Checks by its mount that every node has the same directory at `path`, which is exempt from markers.
Seen CheckMountIsShared(const CheckInput& input, const v1::ResourceDescription& resource, const v1::PathFact& path);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CHECK_SHARING_H_
