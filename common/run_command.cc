#include "common/run_command.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

struct Pipe {
  UniqueFd read_end;
  UniqueFd write_end;
};

// In a file of its own in memory, so that nobody has to write while the program reads, or does not. Returns 0 or an
// errno.
int HoldInput(const std::string& text, UniqueFd* file) {
  *file = UniqueFd(memfd_create("input", MFD_CLOEXEC));
  if (!file->ok()) return errno;
  if (const int error = WriteAll(file->get(), text); error != 0) return error;
  return lseek(file->get(), 0, SEEK_SET) < 0 ? errno : 0;
}

// Takes what is there now. False: more than the limit. The end of the pipe closes it.
bool Take(UniqueFd* from, std::size_t limit_bytes, std::string* text) {
  char buffer[65536];
  while (from->ok()) {
    const ssize_t got = read(from->get(), buffer, sizeof buffer);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == EAGAIN) return true;
    if (got <= 0) {
      *from = UniqueFd();
      return true;
    }
    const std::size_t keep = std::min(static_cast<std::size_t>(got), limit_bytes - text->size());
    text->append(buffer, keep);
    if (keep < static_cast<std::size_t>(got)) return false;
  }
  return true;
}

// Reads until the child has ended, whoever else may still hold its pipes.
absl::Status Follow(const std::string& name, int child, Pipe* out, Pipe* err, absl::Time until, std::size_t limit_bytes,
                    CommandOutput* result) {
  for (;;) {
    pollfd waits[] = {{out->read_end.get(), POLLIN, 0}, {err->read_end.get(), POLLIN, 0}, {child, POLLIN, 0}};
    const int64_t left = absl::ToInt64Milliseconds(until - absl::Now());
    if (left < 0) return absl::DeadlineExceededError(absl::StrCat(name, ": timed out and was killed"));
    // One more, so that the last fraction of a millisecond is not spent in turns.
    if (poll(waits, 3, static_cast<int>(std::min<int64_t>(left + 1, 60000))) < 0 && errno != EINTR) {
      return absl::UnavailableError(absl::StrCat(name, ": cannot be waited for: ", std::strerror(errno)));
    }
    const bool ended = waits[2].revents != 0;
    if (!Take(&out->read_end, limit_bytes, &result->out) || !Take(&err->read_end, limit_bytes, &result->err)) {
      return absl::ResourceExhaustedError(absl::StrCat(name, ": wrote more than ", limit_bytes, " bytes"));
    }
    if (ended) return absl::OkStatus();
  }
}

// As C wants them; they point into `texts`.
std::vector<char*> Pointers(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

}  // namespace

CommandOutput RunCommand(const std::vector<std::string>& argv, absl::Duration deadline, std::size_t limit_bytes,
                         const CommandInput& input) {
  CommandOutput result;
  const absl::Time until = absl::Now() + deadline;
  const std::string name = argv.empty() ? "" : argv[0];
  const std::string program = FindProgram(name);
  if (program.empty() || access(program.c_str(), X_OK) != 0) {
    result.status = absl::NotFoundError(absl::StrCat(name, ": there is no such program on this host"));
    return result;
  }
  Pipe out, err;
  UniqueFd in;
  pid_t pid = -1;
  int error = OpenPipe(&out.read_end, &out.write_end);
  if (error == 0) error = OpenPipe(&err.read_end, &err.write_end);
  if (error == 0 && !input.text.empty()) error = HoldInput(input.text, &in);
  if (error == 0) {
    error =
        SpawnInOwnGroup(program, argv, {in.get(), out.write_end.get(), err.write_end.get(), input.environment}, &pid);
  }
  if (error != 0) {
    result.status = absl::UnavailableError(absl::StrCat(name, ": cannot be started: ", std::strerror(error)));
    return result;
  }
  out.write_end = UniqueFd();
  err.write_end = UniqueFd();
  const UniqueFd child(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  result.status = child.get() >= 0
                      ? Follow(name, child.get(), &out, &err, until, limit_bytes, &result)
                      : absl::UnavailableError(absl::StrCat(name, ": cannot be waited for: ", std::strerror(errno)));
  // Not reaped yet, so that the group's number is still its own.
  kill(-pid, SIGKILL);
  int status = 0;
  while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status)) result.exit_code = WEXITSTATUS(status);
  if (result.status.ok() && WIFSIGNALED(status)) {
    result.status = absl::AbortedError(absl::StrCat(name, ": was killed by signal ", WTERMSIG(status)));
  }
  return result;
}

// posix_spawnp would search this process's PATH instead of the child's.
std::string FindProgram(const std::string& name) {
  if (name.empty() || name.find('/') != std::string::npos) return name;
  for (const char* const directory : {"/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"}) {
    std::string path = absl::StrCat(directory, name);
    if (access(path.c_str(), X_OK) == 0) return path;
  }
  return "";
}

int OpenPipe(UniqueFd* read_end, UniqueFd* write_end) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) < 0) return errno;
  *read_end = UniqueFd(ends[0]);
  *write_end = UniqueFd(ends[1]);
  // The read end only: the child expects its writes to block.
  return fcntl(read_end->get(), F_SETFL, O_NONBLOCK) < 0 ? errno : 0;
}

int SpawnInOwnGroup(const std::string& program, const std::vector<std::string>& argv, const ChildSide& side,
                    pid_t* pid) {
  // Others than ours and the time zone steer programs, the dynamic linker first, and may come from whom root guards
  // against.
  for (const std::string& variable : side.environment) {
    if (!absl::StartsWith(variable, "JETTYFLEET_") && !absl::StartsWith(variable, "TZ=")) return EINVAL;
  }
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  if (side.in < 0) {
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  } else {
    posix_spawn_file_actions_adddup2(&actions, side.in, STDIN_FILENO);
  }
  posix_spawn_file_actions_adddup2(&actions, side.out, STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, side.err, STDERR_FILENO);
  // Libraries open descriptors without close-on-exec, too.
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);

  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  posix_spawnattr_setpgroup(&attributes, 0);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);

  std::vector<char*> arguments = Pointers(argv);
  std::vector<std::string> environment = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"};
  environment.insert(environment.end(), side.environment.begin(), side.environment.end());
  const int error =
      posix_spawn(pid, program.c_str(), &actions, &attributes, arguments.data(), Pointers(environment).data());

  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  return error;
}

int BecomeProgram(const std::vector<std::string>& argv, const std::vector<std::string>& environment) {
  execve(argv.front().c_str(), Pointers(argv).data(), Pointers(environment).data());
  return errno;
}

ShellResult RunInUsersShell(const std::string& script) {
  constexpr std::size_t kKeptOutputBytes = 64 << 10;
  ShellResult result;
  FILE* const shell = popen(absl::StrCat("exec 2>&1 </dev/null; set -e\n", script).c_str(), "re");
  if (shell == nullptr) return {.output = std::strerror(errno)};
  char piece[4096];
  for (std::size_t got = 0; (got = std::fread(piece, 1, sizeof piece, shell)) > 0;) {
    result.output.append(piece, got);
    if (result.output.size() > kKeptOutputBytes) result.output.erase(0, result.output.size() - kKeptOutputBytes);
  }
  const int status = pclose(shell);
  result.has_succeeded = WIFEXITED(status) && WEXITSTATUS(status) == 0;
  return result;
}

}  // namespace jettyfleet
