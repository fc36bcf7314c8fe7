#include "coordinator/backup/settings_copy.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "common/file.h"
#include "common/run_command.h"
#include "common/text.h"
#include "common/unique_fd.h"
#include "coordinator/backup/ca_key.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kTarTimeout = absl::Minutes(5);
constexpr std::size_t kMaxTarOutputBytes = 4 << 20;
constexpr std::size_t kMaxSettingsFileBytes = 1 << 20;
constexpr int kMaxSettingsDepth = 16;

absl::Status RunTar(const std::vector<std::string>& argv, const std::string& file, const std::string& input = "") {
  const CommandOutput tar = RunCommand(argv, kTarTimeout, kMaxTarOutputBytes, {.text = input, .environment = {}});
  if (!tar.status.ok() || tar.exit_code == 0) return tar.status;
  return absl::UnavailableError(absl::StrCat(file, ": ", tar.err.substr(0, tar.err.find('\n'))));
}

// Sites link their settings to a repository or to another disk, so a link stands for what it leads to. Root does not
// follow another user's link.
void ListSettings(const std::filesystem::path& path, const std::vector<std::string>& excluded, int depth,
                  SavedSettings* found) {
  const auto lacks = [&](absl::string_view why) { found->missing.push_back(absl::StrCat(path.string(), ": ", why)); };
  if (absl::c_linear_search(excluded, path.string())) return;
  struct stat about = {};
  if (lstat(path.c_str(), &about) != 0) {
    if (errno != ENOENT) lacks(std::strerror(errno));
    return;
  }
  // Emacs marks a file that is being edited with such a link, which leads nowhere.
  if (S_ISLNK(about.st_mode) && path.filename().string().starts_with(".#")) return;
  const bool is_foreign_link = S_ISLNK(about.st_mode) && about.st_uid != geteuid();
  if (is_foreign_link || stat(path.c_str(), &about) != 0) {
    // The key may be kept on a disk that is attached only when it is needed.
    if (path.filename() == "ca-key.pem") return;
    return lacks(is_foreign_link
                     ? "this link belongs to another user than root; run 'chown -h root' on it, or remove it"
                     : "this link leads nowhere; correct or remove it");
  }
  if (depth > kMaxSettingsDepth) return lacks("this path is too deep, or a link in it forms a loop; remove that link");
  if (!S_ISREG(about.st_mode) && !S_ISDIR(about.st_mode)) return;
  if (access(path.c_str(), R_OK) != 0) return lacks(std::strerror(errno));
  if (!found->paths.insert(path).second || !S_ISDIR(about.st_mode)) return;
  std::error_code error;
  for (const std::filesystem::path& entry : PathsIn(path, &error)) ListSettings(entry, excluded, depth + 1, found);
  if (error) lacks(error.message());
}

void LeaveOutCaKeys(SavedSettings* found) {
  CaKeyFinder finder;
  for (const std::filesystem::path path : found->paths) {
    if (path.filename() == "ca.pem") finder.AddAuthorities(ReadSmallFile(path, kMaxSettingsFileBytes).value_or(""));
  }
  for (const std::filesystem::path path : found->paths) {
    // The key's own file is left out even if it is damaged, or if its certificate is gone.
    const bool is_own_file = path.filename() == "ca-key.pem" && OpenRegularFile(path).ok();
    if (is_own_file || finder.IsInFile(path)) found->files_with_ca_key.push_back(path);
  }
  for (const std::string& path : found->files_with_ca_key) found->paths.erase(path);
}

// GNU tar reports no error if an archive was cut off between two of its members.
absl::Status CheckTarHasItsEnd(const std::string& tar) {
  constexpr uint64_t kEndBytes = 1024;
  uint64_t size = 0;
  const absl::StatusOr<UniqueFd> file = OpenRegularFile(tar, &size);
  if (!file.ok()) return file.status();
  std::string end(kEndBytes, 'x');
  if (size >= kEndBytes && pread(file->get(), end.data(), kEndBytes, static_cast<off_t>(size - kEndBytes)) < 0) {
    return absl::ErrnoToStatus(errno, tar);
  }
  if (end == std::string(kEndBytes, '\0')) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(tar, ": its end is missing; copy it again, or specify an older backup"));
}

bool HasOnlyComments(const std::string& path) {
  const absl::StatusOr<std::string> content = ReadSmallFile(path, kMaxSettingsFileBytes);
  if (!content.ok()) return false;
  const std::vector<std::string> lines = absl::StrSplit(SavedText(*content), '\n', absl::SkipWhitespace());
  return absl::c_all_of(lines, [](const std::string& line) { return absl::StripAsciiWhitespace(line).front() == '#'; });
}

}  // namespace

absl::StatusOr<SavedSettings> SaveSettings(const std::vector<std::string>& paths,
                                           const std::vector<std::string>& excluded, const std::string& tar) {
  SavedSettings saved;
  for (const std::string& path : paths) ListSettings(path, excluded, 0, &saved);
  LeaveOutCaKeys(&saved);
  std::string list;
  for (const std::filesystem::path path : saved.paths) {
    absl::StrAppend(&list, path.relative_path().string(), absl::string_view("\0", 1));
  }
  // The file gets its mode before it gets the coordinator's key.
  const UniqueFd file(open(tar.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file.ok()) return absl::ErrnoToStatus(errno, tar);
  const std::vector<std::string> argv = {
      "tar",           "--create",           "--force-local",  "--file=" + tar, "--directory=/", "--acls",
      "--dereference", "--hard-dereference", "--no-recursion", "--null",        "--files-from=-"};
  if (absl::Status packed = RunTar(argv, tar, list); !packed.ok()) return packed;
  if (fsync(file.get()) != 0) return absl::ErrnoToStatus(errno, tar);
  return saved;
}

absl::Status RestoreSettings(const std::string& tar, const std::string& config, std::ostream& out) {
  if (absl::Status complete = CheckTarHasItsEnd(tar); !complete.ok()) return complete;
  std::vector<std::string> argv = {"tar", "--force-local", "--file=" + tar, "--directory=/", "--dereference"};
  argv.emplace_back("--compare");
  const CommandOutput compared = RunCommand(argv, kTarTimeout);
  std::set<std::string> kept;
  for (absl::string_view line : absl::StrSplit(compared.out, '\n')) {
    if (absl::ConsumeSuffix(&line, ": Size differs") || absl::ConsumeSuffix(&line, ": Contents differ")) {
      kept.insert(absl::StrCat("/", line));
    }
  }
  const std::string aside = config + ".before-restore";
  const bool replaces_config = HasOnlyComments(config) && kept.erase(config) > 0;
  if (replaces_config && std::rename(config.c_str(), aside.c_str()) != 0) return absl::ErrnoToStatus(errno, aside);
  argv.back() = "--extract";
  argv.insert(argv.end(), {"--acls", "--skip-old-files", "--keep-directory-symlink"});
  if (absl::Status unpacked = RunTar(argv, tar); !unpacked.ok()) return unpacked;
  out << "missing settings and certificates were restored from " << tar << "\n";
  if (replaces_config) out << "  " << config << " had no settings, and was renamed to " << aside << "\n";
  for (const std::string& path : kept) out << "  kept, although the backup's differs: " << path << "\n";
  return absl::OkStatus();
}

}  // namespace jettyfleet
