// Gives the next tree the links by which a site keeps data and settings outside its trees.
#ifndef JETTYFLEET_AGENT_ARCHIVE_TREE_SITE_LINKS_H_
#define JETTYFLEET_AGENT_ARCHIVE_TREE_SITE_LINKS_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/archive/tree/tree_survey.h"

namespace jettyfleet {

// Maps the path of each link in a tree to its text.
using TreeLinks = std::map<std::string, std::string>;

// If a link takes the place of the site's files, they are renamed with this text and a number as a suffix.
inline constexpr char kDisplacedMark[] = ".before-link-";

// Judges by the text alone. `top` is the real path of the tree that has the link at `path`.
bool LeadsOutOfTree(const std::string& top, const std::string& path, const std::string& text);
// Returns true if such a link leads out of the tree, and not to files of the system's packages.
bool LeadsToSiteFiles(const std::string& top, const std::string& path, const std::string& text);

// An archive has no link that leads out of its tree, so such a link is the site's own. Returns these links of `tree`,
// except those to jars, WARs and the system's files in /usr, which are parts of the old program.
TreeLinks SiteLinksOf(const SurveyedTree& tree);

// Returns the `preferred` links, and those of the `others` that are not at, above or below one of them.
TreeLinks MergeLinks(const TreeLinks& preferred, TreeLinks others);

// Returns the described links, and the site's links in `deployed` that do not conflict with them. `deployed` may be
// null.
TreeLinks WantedLinks(const SurveyedTree* deployed, const TreeLinks& described);

// Returns the site's links in `next` that it no longer has in `deployed`. There are none if `deployed` is null or has
// lost files, because then it may have lost the links in the same way.
TreeLinks ObsoleteLinks(const SurveyedTree* deployed, const SurveyedTree& next, const TreeLinks& wanted);

// Removes obsolete links, except those that have taken the place of the release's files. Returns whether the tree has
// changed.
absl::StatusOr<bool> RemoveObsoleteLinks(const SurveyedTree& next, const TreeLinks& obsolete,
                                         std::vector<std::string>* remarks);

// Creates the wanted links, and the directories of the release that are gone but held no files. Unchanged files of the
// release make way for a link, and anything else is renamed. The `needed` paths, to which links lead, stay as they are.
// Returns whether the tree has changed.
absl::StatusOr<bool> PlaceLinks(const SurveyedTree* deployed, const SurveyedTree& next, const TreeLinks& wanted,
                                const std::set<std::string>& needed, std::vector<std::string>* remarks);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_TREE_SITE_LINKS_H_
