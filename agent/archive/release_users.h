// Finds out whether something else on this host still uses a release.
#ifndef JETTYFLEET_AGENT_ARCHIVE_RELEASE_USERS_H_
#define JETTYFLEET_AGENT_ARCHIVE_RELEASE_USERS_H_

#include <set>
#include <string>
#include <vector>

namespace jettyfleet {

// Finds out which parts of a release a symbolic link depends on. It does not enter file systems that may not answer,
// unless the release lies on them.
class LinkFollower {
 public:
  struct Route {
    // This path has no links. It need not exist.
    std::string destination;
    // The link leads to or through these paths, which are relative to the release. The release's own path is empty.
    std::set<std::string> paths_in_release;
  };

  // `release` is a path without links.
  explicit LinkFollower(std::string release);

  // Follows a link with this text as if it were in `directory`, which is a path without links.
  Route Follow(const std::string& directory, const std::string& text) const;
  bool IsAvoided(const std::string& path) const;

 private:
  const std::string release_;
  std::vector<std::string> avoided_;
};

// All paths here are absolute and have no links. This process does not count as a user.

// Names a process, mount or symbolic link that uses `release` or something below it, or returns an empty string. Links
// are looked for in the upper levels of `link_directories`, and of the directories in which sites install applications.
std::string FindUserOfRelease(const std::string& release, const std::vector<std::string>& link_directories);

// Returns the systemd services of the processes that use `release` or something below it.
std::set<std::string> ServicesUsing(const std::string& release);

// Returns the files below `tree` that a process has open for writing.
std::set<std::string> FilesOpenForWriting(const std::string& tree);

// Returns the mount points below `tree`, the innermost first.
std::vector<std::string> MountPointsBelow(const std::string& tree);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_RELEASE_USERS_H_
