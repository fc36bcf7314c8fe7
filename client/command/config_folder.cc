#include "client/command/config_folder.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/file.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kLargestConfigFile = 1 << 20;

absl::Status CannotWrite(const std::filesystem::path& path) {
  return absl::FailedPreconditionError(absl::StrCat(path.string(), ": ", std::strerror(errno)));
}

// The drivers refuse a folder that others may write to, whatever the umask allows.
absl::Status MakeConfigFolder(const std::filesystem::path& folder) {
  std::filesystem::path made;
  for (const std::filesystem::path& part : folder) {
    made /= part;
    if (mkdir(made.c_str(), 0755) != 0 && errno != EEXIST) return CannotWrite(made);
  }
  return absl::OkStatus();
}

absl::Status WriteConfigFile(const ConfigFile& file, const std::filesystem::path& path) {
  if (absl::Status made = MakeConfigFolder(path.parent_path()); !made.ok()) return made;
  // A file that somebody has closed to other users stays closed.
  struct stat replaced = {};
  const mode_t allowed = stat(path.c_str(), &replaced) == 0 ? replaced.st_mode | S_IRWXU : ACCESSPERMS;
  if (absl::Status written = ReplaceFile(path, file.text); !written.ok()) return written;
  return chmod(path.c_str(), file.mode & allowed) == 0 ? absl::OkStatus() : CannotWrite(path);
}

bool HoldsServerOut(const std::filesystem::path& path) {
  const std::string text = ReadSmallFile(path, kLargestConfigFile).value_or("");
  return absl::StrContains(text, "# jettyfleet-maint") || absl::StrContains(text, "# jettyfleet-drain");
}

}  // namespace

absl::Status WriteConfigFiles(const std::vector<ConfigFile>& files, const std::string& folder, std::ostream& out) {
  for (const ConfigFile& file : files) {
    const std::filesystem::path path = std::filesystem::path(folder) / file.path;
    if (!HoldsServerOut(path)) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        path.string(), " keeps a server out of service, so nothing was written; render again when the node is back"));
  }
  for (const ConfigFile& file : files) {
    const std::filesystem::path path = std::filesystem::path(folder) / file.path;
    const absl::StatusOr<std::string> present = ReadSmallFile(path, kLargestConfigFile);
    const bool stays = present.ok() && (file.is_written_once || *present == file.text);
    if (!stays) {
      if (absl::Status written = WriteConfigFile(file, path); !written.ok()) return written;
    }
    out << (stays ? "kept " : present.ok() ? "replaced " : "wrote ") << Harmless(path.string()) << std::endl;
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
