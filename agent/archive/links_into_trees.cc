#include "agent/archive/links_into_trees.h"

#include "agent/archive/release_users.h"

namespace jettyfleet {

std::set<std::string> PathsThatLinksNeed(const std::string& owner, const TreeLinks& links, const std::string& tree) {
  const LinkFollower follower(tree);
  std::set<std::string> paths;
  for (const auto& [path, text] : links) {
    paths.merge(follower.Follow(ParentTreePath(JoinTreePath(owner, path)), text).paths_in_release);
  }
  return paths;
}

TreeLinks LinksToSamePath(const std::string& owner, const TreeLinks& links, const std::string& tree) {
  const LinkFollower follower(tree);
  TreeLinks found = links;
  std::erase_if(found, [&](const auto& link) {
    const std::string directory = ParentTreePath(JoinTreePath(owner, link.first));
    return follower.Follow(directory, link.second).destination != JoinTreePath(tree, link.first);
  });
  return found;
}

}  // namespace jettyfleet
