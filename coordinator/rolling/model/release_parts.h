// Converts between a plain list of a release's parts and the messages on the wire and on disk. Those have the first
// part in fields of their own and the others in `also`, which no other file of the engine needs to know.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_RELEASE_PARTS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_RELEASE_PARTS_H_

#include <string>
#include <vector>

#include "proto/action.pb.h"
#include "proto/rollout.pb.h"

namespace jettyfleet {

// Each of these returns at least one part, in the order of the rollout. `rollout` provides the first part's target.
std::vector<v1::RolloutPart> PartsOf(const v1::RolloutSpec& rollout);
std::vector<v1::PartRelease> PartsOf(const v1::NodeRelease& release, const v1::RolloutSpec& rollout);
std::vector<v1::PartOutcome> PartsOf(const v1::ArchiveOutcome& outcome, const v1::RolloutSpec& rollout);
std::vector<v1::MarkReleases> PartsOf(const v1::MarkReleases& marks);

// Each of these replaces the parts in the message, and leaves its other fields alone. `parts` must not be empty.
void SetParts(const std::vector<v1::RolloutPart>& parts, v1::RolloutSpec* rollout);
void SetParts(const std::vector<v1::PartRelease>& parts, v1::NodeRelease* release);
void SetParts(const std::vector<v1::SwitchedPart>& parts, v1::SwitchArchive* action);
void SetParts(const std::vector<v1::MarkReleases>& parts, v1::MarkReleases* marks);

// Returns the digest that `back_to` gives `node` for the part at `target`, or "" if it has no such entry.
std::string DigestToRestore(const v1::RolloutSpec& rollout, const std::string& node, const std::string& target);
void SetDigestToRestore(const std::string& node, const std::string& target, const std::string& sha256,
                        v1::RolloutSpec* rollout);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_RELEASE_PARTS_H_
