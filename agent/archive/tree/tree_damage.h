// Decides whether a tree on the disk is still the release that it is known as.
#ifndef JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_DAMAGE_H_
#define JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_DAMAGE_H_

#include <cstdint>
#include <string>

#include "agent/archive/tree/site_files.h"
#include "agent/archive/tree/tree_survey.h"

namespace jettyfleet {

// Each field names one path with what is wrong with it, or is empty if there is no such path. Volatile paths, and those
// that a wanted link replaces, do not count.
struct TreeDamage {
  // The tree differs from its release in some way.
  std::string any;
  // Compiled code is missing or changed.
  std::string to_code;
  // The tree has been damaged since it last served, so nobody knows whether it works.
  std::string untried;
};

// `last_used_ns` is when the tree was last in place, or else when it was unpacked.
TreeDamage FindDamage(const SurveyedTree& tree, const SiteRules& rules, const TreeLinks& wanted, int64_t last_used_ns);

// Returns the directory of `next` that has the layout of `deployed`, if `next` itself does not. That is the sign of an
// archive whose top directory was not recognized.
std::string FindExtraTopDirectory(const TreeListing& deployed, const TreeListing& next);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_DAMAGE_H_
