#include "agent/act/fault/control_group.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "agent/act/outcome.h"
#include "agent/sockets/listeners.h"
#include "common/file.h"
#include "common/text.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

std::vector<std::string> ShowCommand(const std::vector<std::string>& units) {
  std::vector<std::string> words = {"systemctl",
                                    "show",
                                    "--property=ActiveState",
                                    "--property=MainPID",
                                    "--property=ControlGroup",
                                    "--property=TimeoutStopUSec"};
  for (const std::string& unit : units) words.push_back(absl::StrCat(unit, ".service"));
  return words;
}

std::vector<std::string> JustOne(const std::string& unit) { return {unit}; }

// As systemd prints it: "1min 30s", "infinity".
std::optional<absl::Duration> ParseTimeSpan(absl::string_view text) {
  constexpr std::pair<const char*, absl::Duration> kUnits[] = {{"us", absl::Microseconds(1)},
                                                               {"ms", absl::Milliseconds(1)},
                                                               {"s", absl::Seconds(1)},
                                                               {"min", absl::Minutes(1)},
                                                               {"h", absl::Hours(1)}};
  constexpr absl::Duration kMost = absl::Hours(24);
  if (text == "infinity") return kMost;
  absl::Duration span;
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    const std::size_t unit = std::min(word.find_first_not_of("0123456789"), word.size());
    int64_t number = 0;
    const auto known = std::find_if(std::begin(kUnits), std::end(kUnits),
                                    [&](const auto& one) { return word.substr(unit) == one.first; });
    // What is longer than a day is written with other units.
    if (!absl::SimpleAtoi(word.substr(0, unit), &number) || known == std::end(kUnits)) return std::nullopt;
    span += number * known->second;
  }
  return std::min(span, kMost);
}

absl::StatusOr<UnitCondition> Parse(const std::string& service, const CommandResult& shown) {
  UnitCondition state;
  bool main_known = false;
  for (absl::string_view line : absl::StrSplit(shown.out, '\n')) {
    if (absl::ConsumePrefix(&line, "ActiveState=")) state.active_state = std::string(line);
    if (absl::ConsumePrefix(&line, "MainPID=")) main_known = absl::SimpleAtoi(line, &state.main_process);
    if (absl::ConsumePrefix(&line, "ControlGroup=")) state.control_group = std::string(line);
    if (absl::ConsumePrefix(&line, "TimeoutStopUSec=")) state.stop_timeout = ParseTimeSpan(line);
  }
  const bool ran = shown.Worked();
  const bool group_fits = state.control_group.empty() || IsServiceGroup(state.control_group);
  if (ran && main_known && state.main_process >= 0 && !state.active_state.empty() && group_fits) return state;
  return absl::UnavailableError(
      absl::StrCat("cannot ask systemd about ", service, ": systemctl show: ", WhyItFailed(shown)));
}

// systemd answers for one after the other, with an empty line between them.
std::vector<absl::StatusOr<UnitCondition>> ParseEach(const std::vector<std::string>& units, const CommandResult& shown) {
  const std::vector<std::string> answers = absl::StrSplit(shown.out, "\n\n");
  std::vector<absl::StatusOr<UnitCondition>> states;
  for (std::size_t i = 0; i < units.size(); ++i) {
    CommandResult one = shown;
    one.out = answers.size() == units.size() ? answers[i] : "";
    states.push_back(Parse(absl::StrCat(units[i], ".service"), one));
  }
  return states;
}

constexpr std::size_t kMostProcesses = 4096;
constexpr std::size_t kFileLimitBytes = 64 << 10;

// Whether a line of cgroup.events says that `name` is 1.
bool Says(absl::string_view events, absl::string_view name) {
  const std::vector<absl::string_view> lines = absl::StrSplit(events, '\n');
  return std::find(lines.begin(), lines.end(), absl::StrCat(name, " 1")) != lines.end();
}

absl::Status Problem(const std::string& path) {
  const int error = errno;
  const std::string message = absl::StrCat(path, ": ", std::strerror(error));
  return error == ENOENT || error == ENODEV ? absl::NotFoundError(message) : absl::UnavailableError(message);
}

// A process that was not stopped yet may have made another one while the list was read; one that is stopped makes none.
constexpr int kMostPasses = 20;

absl::Status Problem(absl::string_view what, pid_t process) {
  const int error = errno;
  const std::string message = absl::StrCat(what, " process ", process, ": ", std::strerror(error));
  if (error == ESRCH) return absl::NotFoundError(message);
  return error == EPERM ? absl::PermissionDeniedError(message) : absl::UnavailableError(message);
}

// A JVM's threads stand still within milliseconds, save for one that waits for a disk.
constexpr absl::Duration kLongestFreeze = absl::Milliseconds(500);

// To every process of the group, those too that come into being meanwhile (bounded). OK where there is none left.
// FailedPrecondition: this very process is one of them, and none was signalled.
absl::Status SignalGroup(const ControlGroup& group, int signal) {
  std::set<pid_t> signalled;
  for (int pass = 0; pass < kMostPasses; ++pass) {
    const absl::StatusOr<std::set<pid_t>> processes = group.Processes();
    if (absl::IsNotFound(processes.status())) return absl::OkStatus();
    if (!processes.ok()) return processes.status();
    if (processes->count(getpid()) > 0) {
      return absl::FailedPreconditionError(absl::StrCat(group.name(), " contains this agent itself"));
    }
    bool more = false;
    for (const pid_t process : *processes) {
      if (!signalled.insert(process).second) continue;
      more = true;
      const absl::Status sent = SignalProcess(process, signal, [&] { return group.Has(process); });
      if (!sent.ok() && !absl::IsNotFound(sent)) return sent;
    }
    if (!more) return absl::OkStatus();
  }
  return absl::UnavailableError(absl::StrCat(group.name(), " starts processes faster than they can be signalled"));
}

}  // namespace

Task<std::vector<absl::StatusOr<UnitCondition>>> ReadUnitStates(Tools& tools, std::vector<std::string> units) {
  const CommandResult shown = co_await tools.Run(ShowCommand(units));
  co_return ParseEach(units, shown);
}

Task<absl::StatusOr<UnitCondition>> ReadRunningUnit(Tools& tools, std::string unit) {
  const std::vector<absl::StatusOr<UnitCondition>> states = co_await ReadUnitStates(tools, JustOne(unit));
  const absl::StatusOr<UnitCondition>& state = states.front();
  if (!state.ok()) co_return state;
  if (state->active_state != "active" || state->control_group.empty()) {
    co_return absl::FailedPreconditionError(absl::StrCat(unit, ".service is ", OneLine(state->active_state),
                                                         " on this host, so the fault cannot be injected"));
  }
  co_return state;
}

bool IsServiceGroup(absl::string_view name) {
  return name.size() > 1 && name.size() <= 512 && name[0] == '/' && absl::EndsWith(name, ".service") &&
         !absl::StrContains(name, "..") && std::all_of(name.begin(), name.end(), absl::ascii_isgraph);
}

ControlGroup::ControlGroup(HostPaths paths, std::string name) : paths_(std::move(paths)), name_(std::move(name)) {}

absl::StatusOr<std::set<pid_t>> ControlGroup::Processes() const {
  std::set<pid_t> processes;
  bool found = false;
  for (const std::string& root : paths_.groups.with_processes) {
    for (const std::string& group : GroupsUnder(root + name_)) {
      const absl::StatusOr<std::string> text = ReadSmallFile(group + "/cgroup.procs", kFileLimitBytes);
      // A group below that has gone meanwhile, or a controller's that keeps no list.
      if (absl::IsNotFound(text.status())) continue;
      if (!text.ok()) return text.status();
      found = true;
      for (const absl::string_view line : absl::StrSplit(*text, '\n', absl::SkipWhitespace())) {
        pid_t process = 0;
        // 0: of a process that this container cannot see.
        if (absl::SimpleAtoi(line, &process) && process > 0) processes.insert(process);
      }
    }
  }
  if (!found) return absl::NotFoundError(absl::StrCat("this host has no control group ", name_));
  if (processes.size() > kMostProcesses) {
    return absl::ResourceExhaustedError(
        absl::StrCat("control group ", name_, " has more than ", kMostProcesses, " processes"));
  }
  return processes;
}

bool ControlGroup::Has(pid_t process) const {
  const absl::StatusOr<std::set<pid_t>> processes = Processes();
  return processes.ok() && processes->count(process) > 0;
}

std::string ControlGroup::UnifiedFile(absl::string_view file) const {
  for (const std::string& root : paths_.groups.unified) {
    std::string path = absl::StrCat(root, name_, "/", file);
    std::error_code unseen;
    if (std::filesystem::exists(path, unseen)) return path;
  }
  return "";
}

bool ControlGroup::HasFreezer() const {
  const absl::StatusOr<std::string> events = ReadSmallFile(UnifiedFile("cgroup.events"), kFileLimitBytes);
  return events.ok() && Says(*events, "populated") && !UnifiedFile("cgroup.freeze").empty();
}

absl::Status ControlGroup::SetFrozen(bool frozen) const {
  const std::string path = UnifiedFile("cgroup.freeze");
  if (path.empty()) return absl::NotFoundError(absl::StrCat("control group ", name_, " has no cgroup.freeze"));
  const UniqueFd file(open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (file.get() < 0 || write(file.get(), frozen ? "1" : "0", 1) != 1) return Problem(path);
  return absl::OkStatus();
}

absl::Status ControlGroup::AwaitFrozen(absl::Duration longest) const {
  const std::string path = UnifiedFile("cgroup.events");
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return Problem(path);
  const absl::Time until = absl::Now() + longest;
  for (;;) {
    char text[512];
    const ssize_t length = pread(file.get(), text, sizeof text, 0);
    if (length < 0) return Problem(path);
    if (Says(absl::string_view(text, static_cast<std::size_t>(length)), "frozen")) return absl::OkStatus();
    const absl::Duration left = until - absl::Now();
    if (left <= absl::ZeroDuration()) break;
    // The kernel announces a change of this file so; what is read again decides.
    pollfd changed = {.fd = file.get(), .events = POLLPRI, .revents = 0};
    if (poll(&changed, 1, static_cast<int>(absl::ToInt64Milliseconds(absl::Ceil(left, absl::Milliseconds(1))))) < 0 &&
        errno != EINTR) {
      return Problem(path);
    }
  }
  return absl::DeadlineExceededError(
      absl::StrCat("some processes of ", name_, " are not frozen after ", absl::FormatDuration(longest)));
}

absl::Status SignalProcess(pid_t process, int signal, const std::function<bool()>& still_meant) {
  const UniqueFd fd(static_cast<int>(syscall(SYS_pidfd_open, process, 0)));
  if (!fd.ok()) return Problem("cannot open", process);
  if (!still_meant()) {
    return absl::NotFoundError(absl::StrCat("process ", process, " has exited, and its PID has been reused"));
  }
  if (syscall(SYS_pidfd_send_signal, fd.get(), signal, nullptr, 0) != 0) return Problem("cannot signal", process);
  return absl::OkStatus();
}

absl::Status StandStill(const ControlGroup& group, bool by_signal) {
  if (by_signal) return SignalGroup(group, SIGSTOP);
  if (const absl::Status asked = group.SetFrozen(true); !asked.ok()) return asked;
  return group.AwaitFrozen(kLongestFreeze);
}

absl::Status LetRun(const ControlGroup& group, bool by_signal) {
  if (by_signal) return SignalGroup(group, SIGCONT);
  const absl::Status thawed = group.SetFrozen(false);
  return absl::IsNotFound(thawed) ? absl::OkStatus() : thawed;
}

}  // namespace jettyfleet
