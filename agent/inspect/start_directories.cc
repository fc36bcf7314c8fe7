#include "agent/inspect/start_directories.h"

#include <filesystem>
#include <system_error>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jettyfleet {
namespace {

constexpr absl::string_view kDiskFileSystems[] = {"btrfs", "ext2", "ext3", "ext4", "overlay", "xfs", "zfs"};
// lib/ext may be a link that leads out of lib.
constexpr const char* kListedAtStart[] = {"lib", "lib/ext", "modules", "resources"};

// Containers on one machine share a directory of its disk by a bind mount.
bool IsOnOwnDisk(const v1::PathFact& directory) {
  const bool is_bind_mount = directory.mount_root() != "/" && directory.mount_point() != "/";
  return directory.error().empty() && !is_bind_mount && absl::c_linear_search(kDiskFileSystems, directory.fs_type());
}

// The result ends with a slash, and is empty if there is no such directory.
std::string ResolvedDirectory(const std::string& path) {
  std::error_code error;
  const std::string resolved = std::filesystem::canonical(path, error);
  return error ? "" : resolved + "/";
}

}  // namespace

bool IsOwnStartDirectory(const v1::PathFact& directory, const std::string& base) {
  if (base.empty() || !IsOnOwnDisk(directory)) return false;
  const std::string path = ResolvedDirectory(directory.path());
  return absl::c_any_of(kListedAtStart, [&](const char* name) {
    const std::string listed = ResolvedDirectory(absl::StrCat(base, "/", name));
    return !listed.empty() && absl::StartsWith(path, listed);
  });
}

}  // namespace jettyfleet
