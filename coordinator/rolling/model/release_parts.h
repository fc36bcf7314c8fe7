// Converts between a plain list of a release's parts and the messages on the wire and on disk. Those have the first
// part in fields of their own and the others in `also`, which no other file of the engine needs to know.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_RELEASE_PARTS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_RELEASE_PARTS_H_

#include <string>
#include <vector>

#include "proto/action.pb.h"
#include "proto/rollout.pb.h"

namespace jettyfleet {

// Each PartsOf function returns a message's parts, always at least one. If the message lacks the first part's path
// (`target`), the path in `rollout` is used.
std::vector<v1::RolloutPart> PartsOf(const v1::RolloutSpec& rollout);
std::vector<v1::PartRelease> PartsOf(const v1::NodeRelease& release, const v1::RolloutSpec& rollout);
std::vector<v1::PartOutcome> PartsOf(const v1::ArchiveOutcome& outcome, const v1::RolloutSpec& rollout);
std::vector<v1::MarkReleases> PartsOf(const v1::MarkReleases& marks);

// The SetParts functions replace the parts in a message, and leave its other fields alone. `parts` must not be empty.
void SetParts(const std::vector<v1::RolloutPart>& parts, v1::RolloutSpec* rollout);
void SetParts(const std::vector<v1::PartRelease>& parts, v1::NodeRelease* release);
void SetParts(const std::vector<v1::SwitchedPart>& parts, v1::SwitchArchive* action);
void SetParts(const std::vector<v1::MarkReleases>& parts, v1::MarkReleases* marks);

// Returns the digest that a rollback restores on `node` at `target`, or "" if it restores nothing there.
std::string DigestToRestore(const v1::RolloutSpec& rollout, const std::string& node, const std::string& target);
void SetDigestToRestore(const std::string& node, const std::string& target, const std::string& sha256,
                        v1::RolloutSpec* rollout);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_RELEASE_PARTS_H_
