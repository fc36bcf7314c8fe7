#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "coordinator/check/check.h"
#include "coordinator/check/input.h"

namespace jettyfleet {
namespace {

constexpr uint32_t kLeastFreePercent = 5;  // where the description says none

// File systems that other hosts see as well.
bool IsShared(const std::string& fs_type) {
  static const auto* const types = new std::set<std::string>{
      "nfs",   "nfs4",   "cifs",  "smb3", "smbfs", "ceph",  "lustre", "gfs2",  "ocfs2",  "9p",
      "afs",   "beegfs", "gpfs",  "orangefs",      "pvfs2", "virtiofs", "vboxsf", "fuse.glusterfs",
      "fuse.ceph", "fuse.sshfs", "fuse.s3fs", "fuse.juicefs"};
  return types->contains(fs_type);
}

// Gone after a reboot, or with the container.
bool IsVolatile(const std::string& fs_type) {
  return fs_type == "tmpfs" || fs_type == "ramfs" || fs_type == "overlay" || fs_type == "aufs";
}

// A file system that is neither known to be local nor known to be shared, such as most FUSE types, may be either.
bool IsLocal(const std::string& fs_type) {
  static const auto* const types = new std::set<std::string>{"ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs"};
  return types->contains(fs_type) || IsVolatile(fs_type);
}

bool IsShareable(const v1::ResourceDescription& resource, const std::string& path) {
  return IsListed(resource.paths().shared(), path);
}

// Looks at every path of each node, and gives all that is to be said of them.
Verdict OnEachPath(const CheckInput& input, const v1::ResourceDescription& resource,
                   const std::function<Seen(const std::string& node, const v1::PathFact&)>& look,
                   const std::string& when_good, const std::string& when_bad) {
  return OnEachInspected(
      input, resource,
      [&](const std::string& node, const v1::ResourceInspection& inspected) {
        std::vector<std::string> bad;
        std::vector<std::string> unknown;
        int seen = 0;
        for (const v1::PathFact& path : inspected.paths()) {
          if (path.error().empty() && path.exists() == v1::ANSWER_NO) {
            // One that Jetty or its unit only may use is made when it is needed.
            if (path.source() != v1::PathFact::SOURCE_DESCRIPTION) continue;
            bad.push_back(absl::StrCat(path.path(), ": is in the description but does not exist"));
            continue;
          }
          const Seen one = path.error().empty() ? look(node, path) : NotSeen(path.error());
          ++seen;
          if (one.good == v1::ANSWER_YES) continue;
          (one.good == v1::ANSWER_NO ? bad : unknown).push_back(absl::StrCat(path.path(), ": ", one.text));
        }
        return Worst(bad, unknown, Good(absl::StrCat(seen, seen == 1 ? " path" : " paths")));
      },
      when_good, when_bad);
}

Verdict Writable(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEachPath(
      input, resource,
      [](const std::string&, const v1::PathFact& path) {
        if (path.writable() == v1::ANSWER_YES) return Good("");
        const std::string why =
            path.writable_error().empty() ? "the unit's user cannot write to this path" : path.writable_error();
        return path.writable() == v1::ANSWER_NO ? Bad(why) : NotSeen(why);
      },
      "the unit's user can write to all paths", "the unit's user cannot write");
}

Verdict LocalType(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEachPath(
      input, resource,
      [&](const std::string&, const v1::PathFact& path) {
        if (!IsShared(path.fs_type()) || IsShareable(resource, path.path())) return Good("");
        return Bad(absl::StrCat(path.fs_type(), " of ", path.mount_source()));
      },
      "all paths are on local file systems", "paths are on a network file system");
}

std::string OwnerOf(const CheckInput& input, const std::string& marker) {
  for (const auto& [node, host] : input.view.nodes) {
    const std::size_t place = std::distance(input.view.nodes.begin(), input.view.nodes.find(node));
    if (absl::EndsWith(marker, MarkerEnd(place, node))) return node;
  }
  return marker;
}

struct Sightings {
  std::map<std::string, std::set<std::string>> owners;  // by path: whose markers are seen there
  std::map<std::string, std::string> problems;          // by path
};

// What the node saw of the others' markers; an error: why that is not known.
absl::StatusOr<Sightings> SightingsAt(const CheckInput& input, const std::string& node,
                                      const v1::ResourceDescription& resource) {
  const auto look = input.hosts.find(node);
  if (look == input.hosts.end()) return absl::UnavailableError("no agent is connected");
  if (!look->second.sightings.ok()) return look->second.sightings.status();
  Sightings sightings;
  for (const v1::MarkerSighting& sighting : *look->second.sightings) {
    if (sighting.resource() != resource.name()) continue;
    if (sighting.seen() == v1::ANSWER_YES) {
      sightings.owners[sighting.path()].insert(OwnerOf(input, sighting.marker()));
    } else if (sighting.seen() != v1::ANSWER_NO) {
      sightings.problems[sighting.path()] = sighting.error();
    }
  }
  return sightings;
}

constexpr char kWhyExempt[] = "not tested, because a marker file would make Jetty deploy the directory again";

// An agent that fails to create a marker says why. Without such an error, it has left the marker out on purpose.
bool IsExemptFromMarkers(const v1::PathFact& path) {
  return !path.marked() && path.writable() == v1::ANSWER_YES && path.error().empty() && path.writable_error().empty();
}

// Returns the node's paths that are exempt from markers, each with the type of its file system.
std::map<std::string, std::string> ExemptPaths(const CheckInput& input, const std::string& node,
                                               const v1::ResourceDescription& resource) {
  const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
  const auto is_marked = [](const v1::PathFact& path) { return path.marked(); };
  // If a node could not begin to create markers, none of its paths has an error either.
  if (inspected == nullptr || absl::c_none_of(inspected->paths(), is_marked)) return {};
  std::map<std::string, std::string> exempt;
  for (const v1::PathFact& path : inspected->paths()) {
    if (IsExemptFromMarkers(path)) exempt[path.path()] = path.fs_type();
  }
  return exempt;
}

std::set<std::string> ExemptPathsOfAllNodes(const CheckInput& input, const v1::ResourceDescription& resource) {
  std::set<std::string> paths;
  for (const std::string& node : NodesOf(input)) {
    for (const auto& [path, fs_type] : ExemptPaths(input, node, resource)) paths.insert(path);
  }
  return paths;
}

// Returns the end of a passed check's summary, which names the paths that the check does not cover.
std::string ExemptPathsNote(const std::set<std::string>& paths) {
  return paths.empty() ? "" : absl::StrCat(" (", absl::StrJoin(paths, ", "), ": ", kWhyExempt, ")");
}

// Whether the working directory is writable is known only while the application runs.
bool HasNothingToProve(const CheckInput& input, const std::string& node, const v1::ResourceDescription& resource) {
  const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
  if (inspected == nullptr || inspected->runtime().running() != v1::ANSWER_YES) return false;
  const absl::StatusOr<Sightings> sightings = SightingsAt(input, node, resource);
  return inspected->paths().empty() && (!sightings.ok() || sightings->owners.empty());
}

Verdict Proven(const CheckInput& input, const v1::ResourceDescription& resource) {
  const std::vector<std::string> nodes = NodesOf(input);
  if (nodes.size() == 1) return Passed("the cluster has only one node");
  const auto has_nothing = [&](const std::string& node) { return HasNothingToProve(input, node, resource); };
  if (RunsOtherServer(input, resource) && std::all_of(nodes.begin(), nodes.end(), has_nothing)) {
    return NotApplicable("neither the unit nor 'paths' names a directory that the application writes to");
  }
  return OnEach(
      nodes,
      [&](const std::string& node) {
        const absl::StatusOr<Sightings> sightings = SightingsAt(input, node, resource);
        if (!sightings.ok()) return NotSeen(std::string(sightings.status().message()));
        std::vector<std::string> bad;
        for (const auto& [path, owners] : sightings->owners) {
          if (IsShareable(resource, path)) continue;
          bad.push_back(absl::StrCat(path, ": contains a marker file created by ", absl::StrJoin(owners, ", ")));
        }
        if (!bad.empty()) return Bad(absl::StrJoin(bad, "\n"));
        std::vector<std::string> unknown;
        for (const auto& [path, problem] : sightings->problems) unknown.push_back(absl::StrCat(path, ": ", problem));
        // Where it left no marker of its own, others could not have seen one.
        const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
        if (inspected == nullptr) return NotSeen(WhyNotInspected(input, node));
        const std::map<std::string, std::string> exempt = ExemptPaths(input, node, resource);
        for (const v1::PathFact& path : inspected->paths()) {
          if (path.marked() || path.exists() == v1::ANSWER_NO || exempt.contains(path.path())) continue;
          unknown.push_back(absl::StrCat(path.path(),
                                         ": has no marker file, so a shared directory would not be detected",
                                         path.writable_error().empty() ? "" : ": ", path.writable_error()));
        }
        return Worst(bad, unknown, Good("contains no other node's marker"));
      },
      absl::StrCat("each node has its own directories: no node can see a marker file created by another node",
                   ExemptPathsNote(ExemptPathsOfAllNodes(input, resource))),
      "another node uses the same directory");
}

Verdict SharedIsShared(const CheckInput& input, const v1::ResourceDescription& resource) {
  const std::vector<std::string> nodes = NodesOf(input);
  if (resource.paths().shared().empty() || nodes.size() == 1) return Passed("the description has no shared paths");
  std::set<std::string> untested = ExemptPathsOfAllNodes(input, resource);
  std::erase_if(untested, [&](const std::string& path) { return !IsShareable(resource, path); });
  return OnEach(
      nodes,
      [&](const std::string& node) {
        const absl::StatusOr<Sightings> sightings = SightingsAt(input, node, resource);
        if (!sightings.ok()) return NotSeen(std::string(sightings.status().message()));
        std::vector<std::string> bad;
        std::vector<std::string> unknown;
        std::vector<std::string> good;
        const std::map<std::string, std::string> exempt = ExemptPaths(input, node, resource);
        for (const std::string& path : resource.paths().shared()) {
          if (exempt.contains(path)) {
            const std::string& fs_type = exempt.at(path);
            if (IsLocal(fs_type)) {
              bad.push_back(absl::StrCat(path, ": is on ", fs_type, ", not on a network file system"));
            } else {
              good.push_back(absl::StrCat(path, ": is on ", fs_type));
            }
            continue;
          }
          const auto owners = sightings->owners.find(path);
          const std::size_t seen = owners == sightings->owners.end() ? 0 : owners->second.size();
          if (seen + 1 >= nodes.size()) {
            good.push_back(absl::StrCat(path, ": contains every other node's marker"));
            continue;
          }
          const auto problem = sightings->problems.find(path);
          const std::string text =
              absl::StrCat(path, ": contains marker files from ", seen, " of the ", nodes.size() - 1, " other nodes");
          if (problem != sightings->problems.end()) {
            unknown.push_back(absl::StrCat(text, ": ", problem->second));
          } else {
            bad.push_back(text);
          }
        }
        return Worst(bad, unknown, Good(absl::StrJoin(good, "\n")));
      },
      absl::StrCat("every shared path is the same directory on all nodes", ExemptPathsNote(untested)),
      "a path under paths.shared is not shared with all other nodes");
}

// Two hosts that see one disk under a local file system see no marker of each other: each has a cache of its own.
Verdict OwnDisk(const CheckInput& input, const v1::ResourceDescription& resource) {
  struct Place {
    std::string node;
    std::string path;
  };
  std::map<std::string, std::vector<Place>> by_disk;  // serial and file system
  std::map<std::string, std::set<std::string>> by_uuid;
  const std::vector<std::string> nodes = NodesOf(input);
  for (const std::string& node : nodes) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (inspected == nullptr) continue;
    for (const v1::PathFact& path : inspected->paths()) {
      if (path.fs_uuid().empty() || IsShared(path.fs_type())) continue;
      by_uuid[path.fs_uuid()].insert(node);
      if (!path.disk_serial().empty()) {
        by_disk[absl::StrCat(path.disk_serial(), " ", path.fs_uuid())].push_back({node, path.path()});
      }
    }
  }
  return OnEachPath(
      input, resource,
      [&](const std::string& node, const v1::PathFact& path) {
        if (path.fs_uuid().empty() || IsShared(path.fs_type()) || IsShareable(resource, path.path())) return Good("");
        // Copies of one image have one UUID and disks of their own.
        if (path.disk_serial().empty()) {
          return by_uuid[path.fs_uuid()].size() < 2
                     ? Good("")
                     : NotSeen(absl::StrCat("file system ", path.fs_uuid(), " is on ",
                                            absl::StrJoin(by_uuid[path.fs_uuid()], ", "),
                                            ", but the disk has no serial number, so the check cannot tell whether the "
                                            "nodes share one disk"));
        }
        for (const Place& other : by_disk[absl::StrCat(path.disk_serial(), " ", path.fs_uuid())]) {
          if (other.node != node) {
            return Bad(absl::StrCat("disk ", path.disk_serial(), " with file system ", path.fs_uuid(), ", which ",
                                    other.node, " also uses for ", other.path));
          }
        }
        return Good("");
      },
      "no two nodes use the same disk (only disks with serial numbers were compared)",
      "two nodes mount a non-cluster file system from the same disk");
}

Verdict Space(const CheckInput& input, const v1::ResourceDescription& resource) {
  const uint32_t least =
      resource.paths().min_free_percent() == 0 ? kLeastFreePercent : resource.paths().min_free_percent();
  return OnEachPath(
      input, resource,
      [&](const std::string&, const v1::PathFact& path) {
        const auto percent = [](uint64_t free, uint64_t total) {
          return total == 0 ? 100.0 : 100.0 * static_cast<double>(free) / static_cast<double>(total);
        };
        const double bytes = percent(path.free_bytes(), path.total_bytes());
        const double inodes = percent(path.free_inodes(), path.total_inodes());
        if (bytes >= least && inodes >= least) return Good("");
        if (bytes < least) {
          return Bad(absl::StrFormat("%.1f %% free (%d MiB of %d)", bytes, path.free_bytes() >> 20, path.total_bytes() >> 20));
        }
        return Bad(absl::StrFormat("%.1f %% of its inodes free (%d of %d)", inodes, path.free_inodes(), path.total_inodes()));
      },
      absl::StrCat("at least ", least, " % free everywhere"), absl::StrCat("less than ", least, " % free"));
}

Verdict Lasting(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEachPath(
      input, resource,
      [&](const std::string&, const v1::PathFact& path) {
        if (!IsVolatile(path.fs_type()) || IsListed(resource.paths().volatile_(), path.path())) return Good("");
        return Bad(absl::StrCat("on ", path.fs_type(), " (", path.mount_point(), ")"));
      },
      "all data survives a reboot", "data will be lost at the next reboot");
}

constexpr char kDeployedToAll[] = "a release deployed to one node would be deployed to all nodes at once";

// Why `path` may not be another node's as well; empty: it may.
std::string WhyOwn(const v1::ResourceInspection& inspected, const std::string& path,
                   const std::vector<std::string>& targets) {
  const auto goes_there = [&path](const std::string& target) {
    return target == path || target.substr(0, target.rfind('/')) == path;
  };
  if (std::any_of(targets.begin(), targets.end(), goes_there)) return kDeployedToAll;
  if (!targets.empty() && path == absl::StrCat(inspected.runtime().jetty_base(), "/work")) {
    return "as soon as one node unpacked a release in the shared directory, all nodes would serve it";
  }
  const bool has_sessions =
      std::any_of(inspected.paths().begin(), inspected.paths().end(), [&path](const v1::PathFact& fact) {
        return fact.path() == path && fact.source() == v1::PathFact::SOURCE_SESSION_STORE;
      });
  return has_sessions ? "if Jetty starts while other nodes are writing sessions to the shared directory, Jetty may "
                        "answer 503 from then on"
                      : "";
}

// Returns why a target that no marker has tested counts as shared, or an empty string if nothing says that it is.
std::string WhyUnmarkedTargetIsShared(const CheckInput& input, const v1::ResourceDescription& resource,
                                      const std::string& target) {
  const std::vector<std::string> nodes = NodesOf(input);
  std::map<std::pair<std::string, std::string>, std::string> node_by_mount;
  std::set<std::string> tested_on;
  for (const std::string& node : nodes) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (inspected == nullptr) continue;
    for (const v1::PathFact& path : inspected->paths()) {
      if (path.path() != target) continue;
      const absl::StatusOr<Sightings> sightings = SightingsAt(input, node, resource);
      if (path.marked() && sightings.ok() && !sightings->problems.contains(target)) tested_on.insert(node);
      if (path.marked() || !IsShared(path.fs_type())) continue;
      const std::string& first =
          node_by_mount.try_emplace({path.mount_source(), path.mount_root()}, node).first->second;
      if (first != node) return absl::StrCat("is on ", path.mount_source(), " on both ", first, " and ", node);
    }
  }
  const bool is_listed = absl::c_linear_search(resource.paths().shared(), target);
  return is_listed && nodes.size() > 1 && tested_on.size() < nodes.size() ? "is listed under paths.shared" : "";
}

}  // namespace

std::string SharedDirectory(const CheckInput& input, const v1::ResourceDescription& resource,
                            const std::vector<std::string>& targets) {
  for (const std::string& node : NodesOf(input)) {
    const absl::StatusOr<Sightings> sightings = SightingsAt(input, node, resource);
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (!sightings.ok() || inspected == nullptr) continue;
    for (const auto& [path, owners] : sightings->owners) {
      const std::string why = WhyOwn(*inspected, path, targets);
      if (why.empty()) continue;
      return absl::StrCat(path, " is shared by ", node, ", ", absl::StrJoin(owners, ", "),
                          "; give each node its own directory: ", why);
    }
  }
  for (const std::string& target : targets) {
    const std::string why = WhyUnmarkedTargetIsShared(input, resource, target);
    if (!why.empty()) return absl::StrCat(target, " ", why, "; give each node its own directory: ", kDeployedToAll);
  }
  return "";
}

std::vector<Check> PathChecks() {
  return {
      {"paths.writable", v1::SEVERITY_FATAL, "The application can write to its directories",
       "write access to the paths named by the unit, jetty.base, the session store and the description (tested with "
       "access(2), as the unit's user and in its mount namespace)",
       "If the application cannot write logs or sessions, the first request that needs them fails.",
       "start the unit if it is stopped; otherwise change the owner with 'chown', or set ReadWritePaths= in a drop-in "
       "of the unit and run 'systemctl "
       "daemon-reload'",
       nullptr, Writable},
      {"paths.node-local", v1::SEVERITY_FATAL, "Local paths are on local file systems",
       "the file system type of each path",
       "Two instances that write to the same directory overwrite each other's files.",
       "give each node its own directory, or list the path under paths.shared", nullptr, LocalType},
      {"paths.proven", v1::SEVERITY_FATAL, "No two nodes share a directory",
       "whether nodes can see each other's marker files; each node creates a marker file in every path and release "
       "directory",
       "The file system type does not always reveal that a directory is shared: a bind mount of a shared directory "
       "looks local.",
       "run 'findmnt -T PATH' on both nodes; give each node its own directory, or list the path under paths.shared",
       nullptr, Proven},
      {"paths.shared", v1::SEVERITY_WARNING, "Shared paths are the same directory on every node",
       "whether nodes can see each other's marker files in the shared paths",
       "If the share is not mounted, the application writes into an empty local directory.",
       "mount the share on that node", nullptr, SharedIsShared},
      {"paths.own-disk", v1::SEVERITY_FATAL, "No two nodes mount the same disk",
       "World Wide Name or serial number of each disk and UUID of its file system, compared between nodes (udev)",
       "Mounting a local file system on two hosts corrupts it. The check for shared directories (paths.proven) cannot "
       "detect a shared disk.",
       "unmount the file system on one of the nodes immediately", nullptr, OwnDisk},
      {"paths.space", v1::SEVERITY_FATAL, "Disks have enough free space",
       "free bytes and inodes of each path's file system (statfs)",
       "On a full disk Jetty answers with errors and loses sessions.",
       "run 'df -h PATH' and 'df -i PATH' on that node, then free up space", nullptr, Space},
      {"paths.lasting", v1::SEVERITY_WARNING, "Written data survives a reboot", "the file system type of each path",
       "Logs and sessions on tmpfs or an overlay are lost at a reboot.",
       "move the directory to a disk, or list the path under paths.volatile", nullptr, Lasting},
  };
}

}  // namespace jettyfleet
