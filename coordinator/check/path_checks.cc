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
#include "coordinator/check/sharing.h"

namespace jettyfleet {
namespace {

constexpr uint32_t kLeastFreePercent = 5;  // where the description says none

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
        if (!IsNetworkFileSystem(path.fs_type()) || IsShareable(resource, path.path())) return Good("");
        return Bad(absl::StrCat(path.fs_type(), " of ", path.mount_source()));
      },
      "all paths are on local file systems", "paths are on a network file system");
}

std::vector<const v1::PathFact*> ExemptPaths(const v1::ResourceInspection& inspected) {
  std::vector<const v1::PathFact*> paths = DirectoriesOf(inspected);
  std::erase_if(paths, [&inspected](const v1::PathFact* path) { return !IsExemptFromMarkers(inspected, *path); });
  return paths;
}

// Returns the end of a passed check's summary, which names the paths for which the check has weaker evidence.
std::string NoteOnMounts(const CheckInput& input, const v1::ResourceDescription& resource, bool only_shared) {
  std::set<std::string> paths;
  for (const std::string& node : NodesOf(input)) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (inspected == nullptr) continue;
    for (const v1::PathFact* const path : ExemptPaths(*inspected)) {
      if (!only_shared || IsShareable(resource, path->path())) paths.insert(path->path());
    }
  }
  if (paths.empty()) return "";
  return absl::StrCat(" (", absl::StrJoin(paths, ", "),
                      ": not tested with a marker file, which would make Jetty deploy it again, but by its mount)");
}

// Sorts the texts of several observations on one node.
struct PathResults {
  void Add(Seen seen) {
    std::vector<std::string>& texts = seen.good == v1::ANSWER_YES ? good : seen.good == v1::ANSWER_NO ? bad : unknown;
    if (!absl::c_linear_search(texts, seen.text)) texts.push_back(std::move(seen.text));
  }

  std::vector<std::string> good;
  std::vector<std::string> bad;
  std::vector<std::string> unknown;
};

// Whether the working directory is writable is known only while the application runs.
bool HasNothingToProve(const CheckInput& input, const std::string& node, const v1::ResourceDescription& resource) {
  const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
  if (inspected == nullptr || inspected->runtime().running() != v1::ANSWER_YES) return false;
  const absl::StatusOr<Sightings> sightings = SightingsAt(input, node, resource);
  const bool has_seen_none = sightings.ok() ? sightings->owners.empty() && sightings->problems.empty()
                                            : absl::IsFailedPrecondition(sightings.status());
  return inspected->paths().empty() && has_seen_none;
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
        PathResults results;
        for (const auto& [path, problem] : sightings->problems) results.Add(NotSeen(absl::StrCat(path, ": ", problem)));
        // Where it left no marker of its own, others could not have seen one.
        const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
        if (inspected == nullptr) return NotSeen(WhyNotInspected(input, node));
        for (const v1::PathFact& path : inspected->paths()) {
          if (path.marked() || path.exists() == v1::ANSWER_NO || IsExemptFromMarkers(*inspected, path)) continue;
          results.Add(
              NotSeen(absl::StrCat(path.path(), ": has no marker file, so a shared directory would not be detected",
                                   path.writable_error().empty() ? "" : ": ", path.writable_error())));
        }
        for (const v1::PathFact* const path : ExemptPaths(*inspected)) {
          if (IsShareable(resource, path->path()) || IsMountedReadOnly(*path)) continue;
          results.Add(CheckMountIsOwn(input, node, resource, *path));
        }
        return Worst(results.bad, results.unknown, Good("contains no other node's marker"));
      },
      absl::StrCat("each node has its own directories: no node can see a marker file created by another node",
                   NoteOnMounts(input, resource, /*only_shared=*/false)),
      "another node uses the same directory");
}

// Checks that `node` has seen the markers of all other nodes in `path`.
Seen CheckHasAllMarkers(const CheckInput& input, const std::string& node, const v1::ResourceDescription& resource,
                        const Sightings& sightings, const std::string& path) {
  const auto owners = sightings.owners.find(path);
  std::vector<std::string> missing = NodesOf(input);
  const std::size_t others = missing.size() - 1;
  std::erase_if(missing, [&](const std::string& other) {
    return other == node || (owners != sightings.owners.end() && owners->second.contains(other));
  });
  if (missing.empty()) return Good(absl::StrCat(path, ": contains every other node's marker"));
  const std::string text =
      absl::StrCat(path, ": contains marker files from ", others - missing.size(), " of the ", others, " other nodes");
  const auto problem = sightings.problems.find(path);
  if (problem != sightings.problems.end()) return NotSeen(absl::StrCat(text, ": ", problem->second));
  const auto may_lack_one = [&](const std::string& other) { return MayLackMarker(input, other, resource, path); };
  if (!absl::c_all_of(missing, may_lack_one)) return Bad(text);
  return NotSeen(absl::StrCat(text, ": none is known to have been created by ", absl::StrJoin(missing, ", ")));
}

Verdict SharedIsShared(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (resource.paths().shared().empty() || NodesOf(input).size() == 1) {
    return Passed("the description has no shared paths");
  }
  return OnEachInspected(
      input, resource,
      [&](const std::string& node, const v1::ResourceInspection& inspected) {
        const absl::StatusOr<Sightings> sightings = SightingsAt(input, node, resource);
        if (!sightings.ok()) return NotSeen(std::string(sightings.status().message()));
        PathResults results;
        for (const std::string& path : resource.paths().shared()) {
          const v1::PathFact* const fact = FindBy(inspected.paths(), &v1::PathFact::path, path);
          results.Add(fact != nullptr && IsExemptFromMarkers(inspected, *fact)
                          ? CheckMountIsShared(input, resource, *fact)
                          : CheckHasAllMarkers(input, node, resource, *sightings, path));
        }
        return Worst(results.bad, results.unknown, Good(absl::StrJoin(results.good, "\n")));
      },
      absl::StrCat("every shared path is the same directory on all nodes",
                   NoteOnMounts(input, resource, /*only_shared=*/true)),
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
      if (path.fs_uuid().empty() || IsNetworkFileSystem(path.fs_type())) continue;
      by_uuid[path.fs_uuid()].insert(node);
      if (!path.disk_serial().empty()) {
        by_disk[absl::StrCat(path.disk_serial(), " ", path.fs_uuid())].push_back({node, path.path()});
      }
    }
  }
  return OnEachPath(
      input, resource,
      [&](const std::string& node, const v1::PathFact& path) {
        if (path.fs_uuid().empty() || IsNetworkFileSystem(path.fs_type()) || IsShareable(resource, path.path())) {
          return Good("");
        }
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
        if (!IsVolatileFileSystem(path.fs_type()) || IsListed(resource.paths().volatile_(), path.path())) {
          return Good("");
        }
        return Bad(absl::StrCat("on ", path.fs_type(), " (", path.mount_point(), ")"));
      },
      "all data survives a reboot", "data may be lost at the next reboot");
}

}  // namespace

std::vector<Check> PathChecks() {
  return {
      {"paths.writable", v1::SEVERITY_FATAL, "The application can write to its directories",
       "write access to the paths named by the unit, jetty.base, the session store and the description (tested with "
       "access(2), as the unit's user and in its mount namespace)",
       "If Jetty cannot write logs or sessions, it loses them or fails to start.",
       "start the unit if it is stopped; otherwise change the owner with 'chown', or set ReadWritePaths= in a drop-in "
       "and run 'systemctl daemon-reload'",
       nullptr, Writable},
      {"paths.node-local", v1::SEVERITY_FATAL, "Local paths are on local file systems",
       "the file system type of each path",
       "Two instances that write to the same directory overwrite each other's files.",
       "give each node its own directory, or list the path under paths.shared", nullptr, LocalType},
      {"paths.proven", v1::SEVERITY_FATAL, "No two nodes share a directory",
       "other nodes' marker files in the paths and release directories, or the mounts of deployed static directories",
       "A shared directory can have a local file system type, as when containers share it by a bind mount.",
       "run 'findmnt -T PATH' on both nodes; give each node its own directory, or list the path under paths.shared",
       nullptr, Proven},
      {"paths.shared", v1::SEVERITY_WARNING, "Shared paths are the same directory on every node",
       "other nodes' marker files in the shared paths, or the mounts of deployed static directories",
       "If the share is not mounted, the application writes into an empty local directory.",
       "mount the share on that node", nullptr, SharedIsShared},
      {"paths.own-disk", v1::SEVERITY_FATAL, "No two nodes mount the same disk",
       "World Wide Name or serial number of each path's disk and UUID of its file system, compared between nodes "
       "(udev)",
       "Mounting a local file system on two hosts corrupts it. The check paths.proven cannot detect a shared disk.",
       "unmount the file system on one of the nodes immediately", nullptr, OwnDisk},
      {"paths.space", v1::SEVERITY_FATAL, "Disks have enough free space",
       "free bytes and inodes of each path's file system (statfs)",
       "On a full disk Jetty cannot write logs, uploads or session files.",
       "run 'df -h PATH' and 'df -i PATH' on that node, then free up space", nullptr, Space},
      {"paths.lasting", v1::SEVERITY_WARNING, "Written data survives a reboot", "the file system type of each path",
       "A reboot erases tmpfs, and overlays whose upper layer is temporary.",
       "move the directory to a disk, or list the path under paths.volatile", nullptr, Lasting},
  };
}

}  // namespace jettyfleet
