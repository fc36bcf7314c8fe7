// What a rollout adds to the visits of a drill: archives are staged before the first, put in place in the middle of
// each, seen to serve at its end, and watched after it. Pure. Nothing here does anything for other operations.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_ROLLOUT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_ROLLOUT_H_

#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/model/release_content.h"
#include "proto/description.pb.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// What `node` is told to fetch of one part.
v1::StageArchive StagingOf(const ClusterView& view, const v1::DrillSpec& spec, const Policy& policy,
                           const std::string& node, const v1::RolloutPart& part);

// Returns the values that fill the placeholders of a configuration on `node`. `named` is the resource's name.
v1::ConfigurationPlace PlaceOn(const ClusterView& view, const std::string& named, const std::string& node);

// YES also where the operation rolls out nothing that the description can see, or has stopped before the host had it.
// Unknown: the version was not told.
v1::Answer ServesRelease(const Operation& operation, const v1::ResourceDescription& resource, const HostView& host);

// When the watch over the node that was visited last is over; InfinitePast while there is none to watch, as during a
// visit and before the first.
absl::Time WatchedUntil(const Operation& operation);

// Returns when the bake of the last node began. It begins again after the coordinator's restart.
absl::Time WatchedSince(const Operation& operation);

// How many nodes are visited before all others.
std::size_t CanaryCount(const v1::RolloutSpec& rollout);

// The last canary's visit is over, the rollout is to rest then, and has not yet.
bool RestsAfterCanaries(const Operation& operation);

// Empty; or, in one line, why a rollout to `targets` cannot be: a canary is none of them, or more are asked for than
// there are.
std::string PlanProblem(const v1::DrillSpec& spec, const std::set<std::string>& targets);

// Nodes that a rollout of an archive goes on without, when those that hold an instance are `holders` and `targets` are
// visited: all others, since no instance can come to run there meanwhile (releases.h), and of the targets those that
// are away. A restart keeps none off, and so needs them all, as every other operation does.
std::vector<std::string> NodesToDoWithout(const Policy& policy, const v1::ClusterFact& fact,
                                          const std::set<std::string>& holders, const std::set<std::string>& targets);

// What the version probe saw last on `node`; empty: nothing.
std::string VersionOf(const ClusterView& view, const std::string& resource, const std::string& node);

// Returns true if the node is off or in standby during a change of the release, so that the cluster's release rule
// keeps it from serving until it has caught up.
bool IsLeftToReleaseRule(const Operation& operation, const ClusterView& view, const std::string& node);

// What the action is for that keeps clients away from such a node, at the load balancer of that name.
std::string KeepPurpose(const Operation& operation, const std::string& node, const std::string& balancer);

// Returns what each part of the release was on `node` before the operation, and what it is now.
std::vector<v1::PartRelease> PartChangesOnNode(const Operation& operation, const std::string& node);

// Returns true if any of the parts had other content before.
bool HasChanged(const std::vector<v1::PartRelease>& parts);

v1::NodeRelease ReleaseOf(const Operation& operation, const std::string& node, const std::string& version);

// Which nodes have which archive now; none for other operations.
std::vector<v1::Remark> ReleaseRemarks(const Operation& operation);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_ROLLOUT_H_
