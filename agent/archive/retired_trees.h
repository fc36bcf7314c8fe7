// Removes the trees that are no longer kept, as far as they are jettyfleet's, and reports the rest.
#ifndef JETTYFLEET_AGENT_ARCHIVE_RETIRED_TREES_H_
#define JETTYFLEET_AGENT_ARCHIVE_RETIRED_TREES_H_

#include <filesystem>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "agent/archive/kept_directory.h"
#include "agent/archive/link_record.h"

namespace jettyfleet {

// Returns the path of the record of what the tree at `real_path` contained (tree/tree_record.h).
std::string TreeRecordPath(const KeptDirectory& kept, const std::filesystem::path& real_path);

// Makes sure that no switch goes to the tree any more. This needs no space on the disk.
absl::Status RetireTree(const KeptDirectory& kept, const LinkRecord& record);

// Forgets whatever tree has been at `real_path` before.
absl::Status ForgetTreeAt(const KeptDirectory& kept, const std::filesystem::path& real_path);

// Removes the retired trees that `may_change` accepts, until `deadline`. Returns a bounded number of lines about what
// stays, each with its size and a command to remove it. `find_user` names what still uses a tree.
std::vector<std::string> RemoveRetiredTrees(const KeptDirectory& kept,
                                            absl::FunctionRef<bool(const LinkRecord&)> may_change,
                                            absl::FunctionRef<std::string(const std::filesystem::path&)> find_user,
                                            absl::Time deadline);

// Returns the command that removes `directory`, but not what is mounted in it.
std::string RemovalCommand(const std::string& directory);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_RETIRED_TREES_H_
