#include "common/upgrade.h"

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/file.h"
#include "common/log.h"
#include "common/run_command.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxCommandLineBytes = 1 << 20;
// The agent's loop waits for the trial, and has a watchdog.
constexpr absl::Duration kTrialTimeout = absl::Seconds(5);

// Of "ADDRESSES PERMISSIONS OFFSET DEVICE INODE   PATH" (proc(5)).
std::pair<absl::string_view, absl::string_view> PermissionsAndPath(absl::string_view line) {
  absl::string_view permissions;
  for (int field = 0; field < 5; ++field) {
    const std::size_t end = line.find(' ');
    if (end == absl::string_view::npos) return {};
    if (field == 1) permissions = line.substr(0, end);
    line = absl::StripLeadingAsciiWhitespace(line.substr(end));
  }
  return {permissions, line};
}

}  // namespace

std::string ReplacedFileIn(absl::string_view maps) {
  for (const absl::string_view line : absl::StrSplit(maps, '\n')) {
    auto [permissions, path] = PermissionsAndPath(line);
    if (!absl::StrContains(permissions, 'x') || !absl::ConsumeSuffix(&path, " (deleted)")) continue;
    // Memory that never had a name on a disk looks the same.
    if (absl::StartsWith(path, "/memfd:") || absl::StartsWith(path, "/dev/") || absl::StartsWith(path, "/SYSV"))
      continue;
    return std::string(path);
  }
  return "";
}

std::string ReplacedFile() {
  std::ifstream maps("/proc/self/maps");
  return ReplacedFileIn(std::string{std::istreambuf_iterator<char>(maps), {}});
}

absl::Status TryInstalledProgram() {
  std::error_code error;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", error);
  const absl::StatusOr<std::string> own = ReadSmallFile("/proc/self/cmdline", kMaxCommandLineBytes);
  if (error || !own.ok()) return absl::UnavailableError("this process cannot read its own command line in /proc");
  std::vector<std::string> argv = absl::StrSplit(own->substr(0, own->size() - 1), '\0');
  argv.front() = std::string(absl::StripSuffix(program, " (deleted)"));
  // Every version reads its settings file before it answers this option, so a downgrade is tried in the same way.
  argv.insert(argv.begin() + 1, "--version");
  const CommandOutput ran = RunCommand(argv, kTrialTimeout);
  if (!ran.status.ok() || ran.exit_code == 0) return ran.status;
  return absl::FailedPreconditionError(ran.err.substr(0, ran.err.find('\n')));
}

bool Upgrade::Due(const std::function<bool()>& idle) {
  const std::string replaced = replaced_file_();
  const bool ready = !replaced.empty() && idle();
  const bool due = ready && was_ready_;
  was_ready_ = ready;
  if (!due) return false;
  const absl::Status starts = try_installed_();
  if (starts.ok()) {
    LogInfo(absl::StrCat(replaced, " was upgraded; idle, so restarting"));
    return true;
  }
  const std::string problem =
      absl::StrCat("the previous version keeps running, because the installed one would not start: ", starts.message());
  if (std::exchange(problem_, problem) != problem) LogWarning(problem);
  return false;
}

}  // namespace jettyfleet
