#include "coordinator/check/sharing.h"

#include <cstddef>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace jettyfleet {
namespace {

std::string OwnerOf(const CheckInput& input, const std::string& marker) {
  std::size_t index = 0;
  for (const auto& [node, host] : input.view.nodes) {
    if (absl::EndsWith(marker, MarkerEnd(index++, node))) return node;
  }
  return marker;
}

std::vector<const v1::PathFact*> FactsOfPath(const CheckInput& input, const std::string& node,
                                             const v1::ResourceDescription& resource, const std::string& path) {
  const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
  if (inspected == nullptr) return {};
  std::vector<const v1::PathFact*> facts = DirectoriesOf(*inspected);
  std::erase_if(facts, [&path](const v1::PathFact* fact) { return fact->path() != path; });
  return facts;
}

// Returns whether `viewer` has seen the marker of `owner` in `path`.
v1::Answer HasSeenMarker(const CheckInput& input, const std::string& viewer, const std::string& owner,
                         const v1::ResourceDescription& resource, const std::string& path) {
  const auto look = input.hosts.find(viewer);
  if (look == input.hosts.end() || !look->second.sightings.ok()) return v1::ANSWER_UNSPECIFIED;
  for (const v1::MarkerSighting& sighting : *look->second.sightings) {
    if (sighting.resource() != resource.name() || sighting.path() != path) continue;
    if (OwnerOf(input, sighting.marker()) != owner) continue;
    const bool proves_nothing = sighting.seen() == v1::ANSWER_NO && MayLackMarker(input, owner, resource, path);
    return proves_nothing ? v1::ANSWER_UNSPECIFIED : sighting.seen();
  }
  return v1::ANSWER_UNSPECIFIED;
}

Seen UnknownFileSystem(const v1::PathFact& path) {
  return NotSeen(absl::StrCat(path.path(), ": gets no marker file, and is on ", path.fs_type(),
                              ", which may or may not be shared"));
}

}  // namespace

bool IsNetworkFileSystem(const std::string& fs_type) {
  static const auto* const types =
      new std::set<std::string>{"nfs",       "nfs4",       "cifs",      "smb3",        "smbfs",  "ceph",
                                "lustre",    "gfs2",       "ocfs2",     "9p",          "afs",    "beegfs",
                                "gpfs",      "orangefs",   "pvfs2",     "virtiofs",    "vboxsf", "fuse.glusterfs",
                                "fuse.ceph", "fuse.sshfs", "fuse.s3fs", "fuse.juicefs"};
  return types->contains(fs_type);
}

bool IsLocalFileSystem(const std::string& fs_type) {
  static const auto* const types = new std::set<std::string>{
      "ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "jfs", "reiserfs", "bcachefs", "squashfs", "erofs"};
  return types->contains(fs_type) || IsVolatileFileSystem(fs_type);
}

bool IsVolatileFileSystem(const std::string& fs_type) {
  return fs_type == "tmpfs" || fs_type == "ramfs" || fs_type == "overlay" || fs_type == "aufs";
}

bool IsMountedReadOnly(const v1::PathFact& path) {
  return path.mount_options() == "ro" || absl::StartsWith(path.mount_options(), "ro,");
}

absl::StatusOr<Sightings> SightingsAt(const CheckInput& input, const std::string& node,
                                      const v1::ResourceDescription& resource) {
  const auto look = input.hosts.find(node);
  if (look == input.hosts.end()) return absl::UnavailableError("no agent is connected");
  if (!look->second.sightings.ok()) return look->second.sightings.status();
  Sightings sightings;
  for (const v1::MarkerSighting& sighting : *look->second.sightings) {
    if (sighting.resource() != resource.name()) continue;
    const std::string owner = OwnerOf(input, sighting.marker());
    v1::Answer seen = sighting.seen();
    std::string problem = sighting.error();
    if (seen == v1::ANSWER_NO && !sighting.covers_web_inf() &&
        absl::c_any_of(FactsOfPath(input, owner, resource, sighting.path()),
                       [](const v1::PathFact* fact) { return fact->marked_in_web_inf(); })) {
      // The newer agent finds the older one's marker, which answers the same question.
      seen = HasSeenMarker(input, owner, node, resource, sighting.path());
      problem = "the agent may be too old to look for marker files in WEB-INF; update it";
    }
    if (seen == v1::ANSWER_YES) {
      sightings.owners[sighting.path()].insert(owner);
    } else if (seen != v1::ANSWER_NO) {
      sightings.problems[sighting.path()] = problem;
    }
  }
  return sightings;
}

std::vector<const v1::PathFact*> DirectoriesOf(const v1::ResourceInspection& inspected) {
  std::vector<const v1::PathFact*> directories;
  for (const v1::PathFact& path : inspected.paths()) directories.push_back(&path);
  for (const v1::PathFact& path : inspected.release_directories()) directories.push_back(&path);
  return directories;
}

bool IsExemptFromMarkers(const v1::ResourceInspection& inspected, const v1::PathFact& path) {
  if (path.exempt_from_marker()) return true;
  // An older agent does not state the exemption, but says why it has failed to create a marker. If it could not begin
  // to create any, none of its paths has an error.
  return !path.marked() && path.writable() == v1::ANSWER_YES && path.error().empty() && path.writable_error().empty() &&
         absl::c_any_of(inspected.paths(), [](const v1::PathFact& other) { return other.marked(); });
}

bool MayLackMarker(const CheckInput& input, const std::string& node, const v1::ResourceDescription& resource,
                   const std::string& path) {
  if (InspectionOf(input, node, resource) == nullptr) return true;
  // An older agent marks the directories of releases without reporting them.
  const std::vector<const v1::PathFact*> facts = FactsOfPath(input, node, resource, path);
  return !facts.empty() && absl::c_none_of(facts, [](const v1::PathFact* fact) {
    return fact->marked() || fact->exists() == v1::ANSWER_NO;
  });
}

std::string RemoteDirectory(const v1::PathFact& path) {
  const std::string mount = absl::StrCat(path.mount_source(), absl::StripSuffix(path.mount_root(), "/"));
  const bool is_below = !path.mount_point().empty() && absl::StartsWith(path.path(), path.mount_point() + "/");
  return is_below ? mount + path.path().substr(path.mount_point().size()) : mount;
}

Seen CheckMountIsOwn(const CheckInput& input, const std::string& node, const v1::ResourceDescription& resource,
                     const v1::PathFact& path) {
  if (IsLocalFileSystem(path.fs_type())) return Good("");
  if (!IsNetworkFileSystem(path.fs_type())) return UnknownFileSystem(path);
  for (const std::string& other : NodesOf(input)) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, other, resource);
    if (other == node || inspected == nullptr) continue;
    for (const v1::PathFact* const theirs : DirectoriesOf(*inspected)) {
      if (!IsExemptFromMarkers(*inspected, *theirs) || RemoteDirectory(*theirs) != RemoteDirectory(path)) continue;
      return Bad(absl::StrCat(path.path(), ": is on ", RemoteDirectory(path), ", which ", other, " uses too"));
    }
  }
  return Good("");
}

Seen CheckMountIsShared(const CheckInput& input, const v1::ResourceDescription& resource, const v1::PathFact& path) {
  if (IsLocalFileSystem(path.fs_type())) {
    return Bad(absl::StrCat(path.path(), ": is on ", path.fs_type(), ", not on a network file system"));
  }
  if (!IsNetworkFileSystem(path.fs_type())) return UnknownFileSystem(path);
  for (const std::string& other : NodesOf(input)) {
    for (const v1::PathFact* const theirs : FactsOfPath(input, other, resource, path.path())) {
      if (!IsNetworkFileSystem(theirs->fs_type()) || RemoteDirectory(*theirs) == RemoteDirectory(path)) continue;
      // One server may have several names.
      return NotSeen(absl::StrCat(path.path(), ": gets no marker file, and is on ", RemoteDirectory(path),
                                  " here, but on ", RemoteDirectory(*theirs), " on ", other));
    }
  }
  return Good(absl::StrCat(path.path(), ": is on ", path.fs_type()));
}

}  // namespace jettyfleet
