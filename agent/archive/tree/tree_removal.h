// Removes what jettyfleet has written in a tree. No link is followed, and no mount point is crossed.
#ifndef JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_REMOVAL_H_
#define JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_REMOVAL_H_

#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "agent/archive/tree/tree_survey.h"

namespace jettyfleet {

// Removes the unchanged files of the release at and below `path`, the links that lead out of the tree, and the
// directories that are empty afterwards. The top of the tree stays. Nothing is removed unless jettyfleet has unpacked
// the tree, and nothing after `deadline`. After an error the function goes on, and returns the first.
absl::Status RemoveUnchangedFiles(const SurveyedTree& tree, const std::string& path,
                                  absl::Time deadline = absl::InfiniteFuture());

// Removes everything but mount points from a directory in which only jettyfleet writes.
absl::Status EmptyPrivateDirectory(int directory);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_REMOVAL_H_
