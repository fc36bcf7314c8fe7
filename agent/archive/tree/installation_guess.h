// Finds the site's own files in a tree that has no record, by when they arrived.
#ifndef JETTYFLEET_AGENT_ARCHIVE_TREE_INSTALLATION_GUESS_H_
#define JETTYFLEET_AGENT_ARCHIVE_TREE_INSTALLATION_GUESS_H_

#include <set>
#include <vector>

#include "agent/archive/tree/tree_listing.h"

namespace jettyfleet {

// The files and links of an installation arrive together with its code. The result decides what a rollout warns of,
// and never what is removed.
std::set<const TreeEntry*> GuessInstalledFiles(std::vector<const TreeEntry*> files);

// Gives every file and link that is not among those the origin kSite.
void MarkFilesOutsideInstallation(TreeListing* listing);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_TREE_INSTALLATION_GUESS_H_
