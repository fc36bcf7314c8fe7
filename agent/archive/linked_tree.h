// A symbolic link to a directory tree. The files of a tree are compared with the record of what was unpacked, so that a
// switch leaves nothing of the site's behind unnoticed, and goes to no damaged tree.
#ifndef JETTYFLEET_AGENT_ARCHIVE_LINKED_TREE_H_
#define JETTYFLEET_AGENT_ARCHIVE_LINKED_TREE_H_

#include <memory>

#include "absl/status/statusor.h"
#include "agent/archive/release_part.h"

namespace jettyfleet {

absl::StatusOr<std::unique_ptr<ReleasePart>> OpenLinkedTree(const PartRequest& request, const StagerPlaces& places);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_LINKED_TREE_H_
