#include "agent/archive/release_users.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstddef>
#include <deque>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/inspect/path/mountinfo.h"
#include "common/archive/tree_paths.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

namespace fs = std::filesystem;

constexpr const char* kUsualLinkDirectories[] = {"/opt", "/srv", "/usr/local", "/etc", "/var/lib"};
// The kernel has the same limit.
constexpr int kMaxFollowedLinks = 40;
constexpr int kLevelsSearchedForLinks = 3;
constexpr std::size_t kMaxEntriesSearchedForLinks = 50'000;
constexpr std::size_t kMaxMapsBytes = 16 << 20;
constexpr std::size_t kMaxControlGroupBytes = 16 << 10;

std::vector<fs::path> OtherProcesses() {
  std::vector<fs::path> processes = PathsIn("/proc");
  std::erase_if(processes, [own = absl::StrCat(getpid())](const fs::path& process) {
    const std::string name = process.filename();
    return name == own || !absl::c_all_of(name, absl::ascii_isdigit);
  });
  return processes;
}

// Reading such a link does not touch the file, so a file system that does not answer holds nothing up.
bool ProcLinkLeadsInto(const fs::path& link, const std::string& release) {
  std::error_code gone;
  return IsAtOrBelow(fs::read_symlink(link, gone).string(), release);
}

bool ProcessUses(const fs::path& process, const std::string& release) {
  std::vector<fs::path> links = PathsIn(process / "fd");
  links.insert(links.end(), {process / "cwd", process / "root", process / "exe"});
  if (absl::c_any_of(links, [&release](const fs::path& link) { return ProcLinkLeadsInto(link, release); })) return true;
  const std::string maps = ReadSmallFile(process / "maps", kMaxMapsBytes).value_or("");
  return absl::StrContains(maps, absl::StrCat(" ", release, "/")) ||
         absl::StrContains(maps, absl::StrCat(" ", release, "\n"));
}

std::string FindUsingProcess(const std::string& release) {
  for (const fs::path& process : OtherProcesses()) {
    if (!ProcessUses(process, release)) continue;
    const std::string name = ReadSmallFile(process / "comm", 256).value_or("");
    return absl::StrCat("process ", process.filename().string(), " (", absl::StripAsciiWhitespace(name), ")");
  }
  return "";
}

// Returns the mount point at which the release, or a part of it, is mounted a second time.
std::string FindUsingMount(const std::string& release, const std::vector<Mount>& mounts) {
  const Mount* own = nullptr;
  for (const Mount& mount : mounts) {
    const bool contains = IsAtOrBelow(release, absl::StripSuffix(mount.point, "/"));
    if (contains && (own == nullptr || mount.point.size() >= own->point.size())) own = &mount;
  }
  if (own == nullptr) return "";
  const std::string in_file_system =
      absl::StrCat(absl::StripSuffix(own->root, "/"), release.substr(absl::StripSuffix(own->point, "/").size()));
  for (const Mount& mount : mounts) {
    const bool is_same_device = mount.device_major == own->device_major && mount.device_minor == own->device_minor;
    if (is_same_device && IsAtOrBelow(mount.root, in_file_system)) return absl::StrCat("the mount at ", mount.point);
  }
  return "";
}

bool MayNotAnswer(const Mount& mount) {
  constexpr absl::string_view kRemoteTypes[] = {"9p", "autofs", "ceph", "cifs", "fuse", "gfs2", "nfs", "ocfs2", "smb"};
  return absl::c_any_of(kRemoteTypes,
                        [&mount](absl::string_view type) { return absl::StartsWith(mount.fs_type, type); });
}

class LinkSearch {
 public:
  explicit LinkSearch(const std::string& release)
      : release_(release), name_(fs::path(release).filename()), follower_(release) {}

  // Searches level by level, so that one large directory does not hide the links above it.
  std::string FindBelow(const std::string& top) const {
    std::vector<fs::path> level = {top};
    std::size_t seen = 0;
    for (int depth = 0; depth < kLevelsSearchedForLinks; ++depth) {
      std::vector<fs::path> next_level;
      for (const fs::path& directory : level) {
        if (IsAvoided(directory)) continue;
        std::error_code error;
        for (fs::directory_iterator entry(directory, error), end; !error && entry != end; entry.increment(error)) {
          if (++seen > kMaxEntriesSearchedForLinks) return "";
          std::error_code gone;
          if (IsAvoided(entry->path())) continue;
          if (!entry->is_symlink(gone)) {
            if (entry->is_directory(gone)) next_level.push_back(entry->path());
          } else if (LeadsToRelease(entry->path())) {
            return absl::StrCat("the link ", entry->path().string());
          }
        }
      }
      level = std::move(next_level);
    }
    return "";
  }

 private:
  bool IsAvoided(const fs::path& path) const {
    return IsAtOrBelow(path.native(), release_) || follower_.IsAvoided(path);
  }

  // Of a chain of links, only the one that names the release has to be found.
  bool LeadsToRelease(const fs::path& link) const {
    std::error_code error;
    const std::string text = fs::read_symlink(link, error);
    return absl::StrContains(text, name_) &&
           !follower_.Follow(fs::canonical(link.parent_path(), error), text).paths_in_release.empty();
  }

  const std::string release_;
  const std::string name_;
  const LinkFollower follower_;
};

}  // namespace

LinkFollower::LinkFollower(std::string release) : release_(std::move(release)) {
  for (const Mount& mount : MountsOf(0).value_or(std::vector<Mount>())) {
    if (MayNotAnswer(mount) && !IsAtOrBelow(release_, mount.point)) avoided_.push_back(mount.point);
  }
}

bool LinkFollower::IsAvoided(const std::string& path) const {
  return absl::c_any_of(avoided_, [&path](const std::string& point) { return IsAtOrBelow(path, point); });
}

LinkFollower::Route LinkFollower::Follow(const std::string& directory, const std::string& text) const {
  Route route;
  fs::path position = directory;
  std::deque<std::string> names;
  const auto continue_with = [&](const std::string& link_text) {
    if (absl::StartsWith(link_text, "/")) position = "/";
    const std::vector<std::string> parts = absl::StrSplit(link_text, '/', absl::SkipEmpty());
    names.insert(names.begin(), parts.begin(), parts.end());
  };
  continue_with(text);
  for (int links = 0; !names.empty() && links < kMaxFollowedLinks;) {
    const std::string name = std::move(names.front());
    names.pop_front();
    if (name == "..") position = position.parent_path();
    if (name == "." || name == "..") continue;
    position /= name;
    if (IsAtOrBelow(position.native(), release_)) {
      route.paths_in_release.insert(PathInTree(position, release_).value_or(""));
    }
    std::error_code no_link;
    const std::string next_text = IsAvoided(position) ? fs::path() : fs::read_symlink(position, no_link);
    if (next_text.empty()) continue;
    ++links;
    position = position.parent_path();
    continue_with(next_text);
  }
  route.destination = position;
  return route;
}

std::string FindUserOfRelease(const std::string& release, const std::vector<std::string>& link_directories) {
  const absl::StatusOr<std::vector<Mount>> mounts = MountsOf(0);
  if (!mounts.ok()) return absl::StrCat("a mount, for all that is known (", mounts.status().message(), ")");
  std::string user = FindUsingMount(release, *mounts);
  if (user.empty()) user = FindUsingProcess(release);
  std::set<std::string> directories(link_directories.begin(), link_directories.end());
  directories.insert(std::begin(kUsualLinkDirectories), std::end(kUsualLinkDirectories));
  const LinkSearch search(release);
  for (const std::string& directory : directories) {
    if (user.empty() && !directory.empty()) user = search.FindBelow(directory);
  }
  return user;
}

std::set<std::string> ServicesUsing(const std::string& release) {
  std::set<std::string> services;
  for (const fs::path& process : OtherProcesses()) {
    if (!ProcessUses(process, release)) continue;
    const std::string groups = ReadSmallFile(process / "cgroup", kMaxControlGroupBytes).value_or("");
    std::string innermost;
    for (const absl::string_view part : absl::StrSplit(groups, absl::ByAnyChar("/\n"))) {
      if (absl::EndsWith(part, ".service")) innermost = std::string(part);
    }
    if (!innermost.empty() && !absl::StartsWith(innermost, "jettyfleet-")) services.insert(innermost);
  }
  return services;
}

std::set<std::string> FilesOpenForWriting(const std::string& tree) {
  std::set<std::string> files;
  for (const fs::path& process : OtherProcesses()) {
    for (const fs::path& descriptor : PathsIn(process / "fd")) {
      // The mode of the link shows how the file was opened.
      struct stat link = {};
      if (!ProcLinkLeadsInto(descriptor, tree) || lstat(descriptor.c_str(), &link) < 0) continue;
      std::error_code gone;
      if ((link.st_mode & S_IWUSR) != 0) files.insert(fs::read_symlink(descriptor, gone));
    }
  }
  return files;
}

std::vector<std::string> MountPointsBelow(const std::string& tree) {
  std::vector<std::string> points;
  for (const Mount& mount : MountsOf(0).value_or(std::vector<Mount>())) {
    if (IsAtOrBelow(mount.point, tree)) points.push_back(mount.point);
  }
  absl::c_reverse(points);
  return points;
}

}  // namespace jettyfleet
