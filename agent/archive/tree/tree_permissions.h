// Gives the next tree the owners, modes, ACLs, capabilities and SELinux contexts that the site gave the deployed one.
#ifndef JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_PERMISSIONS_H_
#define JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_PERMISSIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "agent/archive/tree/tree_survey.h"
#include "agent/guarded/credentials.h"

namespace jettyfleet {

// kPrivate is a tree that has just been unpacked, and that no other user can reach yet.
enum class TreeState { kPrivate, kStaged, kHasServed };

// Changes `next`, which lies or will lie in a directory with the attributes `parent`. `deployed` may be null.
// - A path that `deployed` has too gets the same attributes, and stays executable if it is so in the archive. If the
// new
//   archive takes read access away, and the site had left the old mode alone, the access is taken away.
// - A new path keeps the archive's mode, and gets the owner, default ACL and context of its directory.
// - Where another user may write, only what jettyfleet has created is changed, and setuid bits are not carried over.
// After an error the function goes on, and returns the first.
absl::Status CarryPermissions(const SurveyedTree* deployed, const SurveyedTree& next, TreeState state,
                              const FileAttributes& parent, std::vector<std::string>* remarks);

// Returns the path of compiled code that `user` cannot read or reach, or an empty string. An ACL is assumed to grant
// access.
std::string FindUnreadableCode(const TreeListing& listing, const Credentials& user);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_PERMISSIONS_H_
