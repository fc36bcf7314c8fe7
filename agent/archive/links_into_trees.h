// Handles the links of a site that has left its data in one of its trees, and points to it from the later ones.
#ifndef JETTYFLEET_AGENT_ARCHIVE_LINKS_INTO_TREES_H_
#define JETTYFLEET_AGENT_ARCHIVE_LINKS_INTO_TREES_H_

#include <set>
#include <string>

#include "agent/archive/tree/site_links.h"
#include "agent/archive/tree/tree_listing.h"

namespace jettyfleet {

// Returns the paths in the tree at `tree` to or through which the `links` lead, if they are in the tree at `owner`.
// Replacing or removing one of these paths would take away what a link points to.
std::set<std::string> PathsThatLinksNeed(const std::string& owner, const TreeLinks& links, const std::string& tree);

// Returns those of the `links` in the tree at `owner` that lead to their own path in the tree at `tree`.
TreeLinks LinksToSamePath(const std::string& owner, const TreeLinks& links, const std::string& tree);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_LINKS_INTO_TREES_H_
