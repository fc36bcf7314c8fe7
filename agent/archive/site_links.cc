#include "agent/archive/site_links.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <iterator>
#include <string>
#include <system_error>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "agent/archive/kept_directory.h"
#include "common/archive/part_file.h"
#include "common/archive/release_kind.h"
#include "common/file.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

namespace fs = std::filesystem;

constexpr int kOpenDirectory = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
constexpr int kMaxLinkDepth = 64;

bool IsSiteLink(const fs::path& top, const fs::path& path, const fs::path& text) {
  const std::string destination = (top / path.parent_path() / text).lexically_normal();
  const bool is_inside = absl::StartsWith(destination + "/", top.string() + "/");
  const bool is_system = absl::StartsWith(destination, "/usr/") && !absl::StartsWith(destination, "/usr/local/");
  return !is_inside && !is_system && !IsJarPath(destination) && !IsWarPath(destination);
}

// Returns 0 or an errno.
int CreateLink(int tree, const fs::path& path, const fs::path& text) {
  UniqueFd directory(openat(tree, ".", kOpenDirectory));
  for (const fs::path& name : path.parent_path()) {
    if (mkdirat(directory.get(), name.c_str(), 0755) < 0 && errno != EEXIST) return errno;
    directory = UniqueFd(openat(directory.get(), name.c_str(), kOpenDirectory));
    if (!directory.ok()) return errno;
  }
  const fs::path link = DescriptorPath(directory.get()) / path.filename();
  std::error_code error;
  fs::remove_all(link, error);
  if (!error) fs::create_symlink(text, link, error);
  return error.value();
}

// `directory` is the path `below` in the previous tree, whose real path is `top`.
absl::Status CopyLinksBelow(int directory, const fs::path& top, const fs::path& below, int tree) {
  if (std::distance(below.begin(), below.end()) >= kMaxLinkDepth) return absl::OkStatus();
  std::error_code unlisted;
  for (const fs::path& entry : PathsIn(DescriptorPath(directory), &unlisted)) {
    const fs::path path = below / entry.filename();
    if (const UniqueFd child(open(entry.c_str(), kOpenDirectory)); child.ok()) {
      if (absl::Status copied = CopyLinksBelow(child.get(), top, path, tree); !copied.ok()) return copied;
      continue;
    }
    std::error_code no_link;
    const fs::path text = fs::read_symlink(entry, no_link);
    if (no_link || !IsSiteLink(top, path, text)) continue;
    if (const int error = CreateLink(tree, path, text); error != 0) {
      return DiskProblem("recreate, in the new release, the symbolic link", absl::CHexEscape((top / path).string()),
                         error);
    }
  }
  return unlisted ? DiskProblem("list", absl::CHexEscape((top / below).string()), unlisted.value()) : absl::OkStatus();
}

}  // namespace

absl::Status CopySiteLinks(int previous, int tree) { return CopyLinksBelow(previous, RealPathOf(previous), "", tree); }

}  // namespace jettyfleet
