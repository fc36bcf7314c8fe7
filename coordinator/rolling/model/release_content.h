// Which archive a rollout has for which node, and what lay there before. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_RELEASE_CONTENT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_RELEASE_CONTENT_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/model/release_parts.h"

namespace jettyfleet {

// All digests are SHA-256, 64 of 0-9 and a-f; empty: none, or not known.

// Digests of what the coordinator keeps for it.
std::vector<std::string> ContentsOf(const v1::RolloutSpec& rollout);

// "app 1.4.2 and jetty-base 7".
std::string ReleaseWords(const v1::RolloutSpec& rollout);

// Returns the version that the health page has to show. It is empty if the rollout leaves the application itself alone,
// and changes only its configuration, its Jetty or its Java.
std::string VersionToServe(const v1::RolloutSpec& rollout, const v1::ResourceDescription& resource);

// Returns the digest that `node` is to have at `target`, or "" if that part stays as it is.
std::string ContentFor(const v1::DrillSpec& spec, const std::string& node, const std::string& target);

// Of the fetch of one part, which is the first where `part` is 0.
std::string StagingPurpose(const Operation& operation, const std::string& node, std::size_t part);

// Nodes that fetch the archive before the first visit: those to be visited and, as what they have has to be known, all
// others that hold an instance. What is taken back was fetched when it came.
std::vector<std::string> NodesToStage(const Operation& operation);

// What was in place when `node` staged, as its agent read it.
std::string InPlaceWhenStaged(const Operation& operation, const std::string& node, std::size_t part = 0);

// Returns true if the node's staging has found every part in place already.
bool HadReleaseWhenStaged(const Operation& operation, const std::string& node);

// Returns true if the staging has found that the nodes do not all have the same release.
bool HadDifferentReleasesWhenStaged(const Operation& operation);

// Its agent has put all parts in place and read them back.
bool IsInPlace(const Operation& operation, const std::string& node);

// Returns false only if the node's release is certain not to have been switched.
bool MayHaveChanged(const Operation& operation, const std::string& node);

// Returns the prefix of the ids of the actions that switch the node's release.
std::string SwitchPurpose(const Operation& operation, const std::string& node);

// Journals of 0.3 have switches with a deadline in 1970, which only asked whether the release was in place.
bool IsSwitchQuery(const v1::Action& action);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_RELEASE_CONTENT_H_
