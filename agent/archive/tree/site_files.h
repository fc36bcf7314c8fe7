// Finds what the site has in the deployed tree that a switch would leave behind.
#ifndef JETTYFLEET_AGENT_ARCHIVE_TREE_SITE_FILES_H_
#define JETTYFLEET_AGENT_ARCHIVE_TREE_SITE_FILES_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "agent/archive/tree/site_links.h"
#include "agent/archive/tree/tree_survey.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// Holds the part of the description that applies to one tree, with paths that are relative to it.
struct SiteRules {
  static SiteRules For(const std::string& target, const v1::TreeRules& rules);

  bool IsDescribedAsVolatile(const std::string& path) const;
  // Returns true if what is at `path` need not outlive its release.
  bool IsVolatile(const std::string& path) const;

  std::vector<std::string> volatile_paths;
  TreeLinks links;
};

struct SiteFiles {
  struct Group {
    std::size_t files = 0;
    uint64_t bytes = 0;
    std::string example;
    bool has_only_links = true;
    // A link in that directory would keep the server from unpacking the next WAR.
    bool is_in_unpacked_war = false;
  };

  // Changed code does not count: replacing it is what a rollout is for.
  bool empty() const { return groups.empty() && mounts.empty(); }

  // Each key is a file, or the topmost directory above it that has no file of the release.
  std::map<std::string, Group> groups;
  std::vector<std::string> mounts;
  std::vector<std::string> changed_code;
  // These files and directories do not count, only because their names are those of logs or temporary files.
  std::set<std::string> ignored;
};

// Returns the files, links and mounts of the site's in `tree`, except those that are volatile or among the `wanted`
// links, that `next` has just the same, or that have not changed since `since_ns`. `next` may be null.
SiteFiles FindSiteFiles(const SurveyedTree& tree, const SurveyedTree* next, const SiteRules& rules,
                        const TreeLinks& wanted, int64_t since_ns = std::numeric_limits<int64_t>::min());

// Returns a bounded list for people. `tree` is the path under which they find the files.
std::vector<std::string> DescribeSiteFiles(const SiteFiles& files, const std::string& tree);

// Returns one line that names the ignored paths, of which there must be at least one.
std::string DescribeIgnoredFiles(const SiteFiles& files, const std::string& tree);

// Returns one line that names the first of the files, which must not be empty.
std::string DescribeRefusal(const SiteFiles& files, const std::string& target);

// Returns the ways to get a rollout past that refusal.
std::vector<std::string> DescribeRemedies(const SiteFiles& files, const std::string& target);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_TREE_SITE_FILES_H_
