#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <iostream>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "agent/guarded/credentials.h"
#include "agent/inspect/evidence/collect.h"
#include "agent/inspect/path/mountinfo.h"
#include "common/file.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLookAgain = absl::Milliseconds(50);
constexpr std::size_t kLargestDump = 16 << 20;
constexpr std::size_t kMaxStatus = 64 << 10;
constexpr absl::Duration kLongestDump = absl::Seconds(5);

// As the process itself knows its number, which is another in a container.
std::string OwnNumber(pid_t pid, absl::string_view status) {
  for (const absl::string_view line : absl::StrSplit(status, '\n')) {
    if (!absl::StartsWith(line, "NSpid:")) continue;
    const std::string::size_type last = line.find_last_of(" \t");
    return std::string(line.substr(last + 1));
  }
  return absl::StrCat(pid);
}

absl::StatusOr<UniqueFd> Connect(const std::string& path) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return absl::InvalidArgumentError(absl::StrCat(path, " is too long"));
  std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
  UniqueFd connection(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (connection.ok() && connect(connection.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) {
    return connection;
  }
  return absl::UnavailableError(std::strerror(errno));
}

// Of whoever does not catch it, SIGQUIT is the end: a JVM with -Xrs, and another program.
absl::Status CheckCatchesQuit(pid_t pid) {
  const absl::StatusOr<std::string> status = ReadSmallFile(absl::StrCat("/proc/", pid, "/status"), kMaxStatus);
  if (!status.ok()) return status.status();
  for (absl::string_view line : absl::StrSplit(*status, '\n')) {
    uint64_t caught = 0;
    if (!absl::ConsumePrefix(&line, "SigCgt:") || !absl::SimpleHexAtoi(absl::StripAsciiWhitespace(line), &caught))
      continue;
    if ((caught & (uint64_t{1} << (SIGQUIT - 1))) != 0) return absl::OkStatus();
    break;
  }
  return absl::FailedPreconditionError(
      "the JVM does not handle the signal that requests a thread dump; it may have been started with -Xrs");
}

// Has the JVM listen at `socket_path`, where it does not yet.
absl::Status WakeListener(pid_t pid, const std::string& directory, const std::string& own,
                          const std::string& socket_path, absl::Time until) {
  if (access(socket_path.c_str(), F_OK) == 0) return absl::OkStatus();
  if (absl::Status catches = CheckCatchesQuit(pid); !catches.ok()) return catches;
  const std::string request = absl::StrCat(directory, "/.attach_pid", own);
  const UniqueFd file(open(request.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file.ok() && errno != EEXIST) return absl::UnavailableError(absl::StrCat(request, ": ", std::strerror(errno)));
  bool listens = false;
  if (kill(pid, SIGQUIT) == 0) {
    while (!listens && absl::Now() < until) {
      absl::SleepFor(kLookAgain);
      listens = access(socket_path.c_str(), F_OK) == 0;
    }
  }
  unlink(request.c_str());
  return listens ? absl::OkStatus() : absl::DeadlineExceededError("the JVM does not answer");
}

absl::StatusOr<std::string> ReadAll(int fd, absl::Time until) {
  std::string text;
  char buffer[64 << 10];
  while (text.size() < kLargestDump) {
    pollfd wait = {fd, POLLIN, 0};
    const int64_t left = std::max<int64_t>(0, absl::ToInt64Milliseconds(until - absl::Now()));
    const int ready = poll(&wait, 1, static_cast<int>(left));
    if (ready == 0) return absl::DeadlineExceededError("the JVM does not answer");
    if (ready < 0 && errno == EINTR) continue;
    if (ready < 0) return absl::UnavailableError(std::strerror(errno));
    const ssize_t got = read(fd, buffer, sizeof buffer);
    if (got == 0) return text;
    if (got < 0 && errno != EINTR && errno != EAGAIN) return absl::UnavailableError(std::strerror(errno));
    if (got > 0) text.append(buffer, static_cast<std::size_t>(got));
  }
  return text;
}

}  // namespace

absl::StatusOr<std::string> ThreadDump(pid_t pid, const std::string& own, absl::Duration patience,
                                       const std::string& directory) {
  const absl::Time until = absl::Now() + patience;
  const std::string socket_path = absl::StrCat(directory, "/.java_pid", own);
  if (absl::Status woken = WakeListener(pid, directory, own, socket_path, until); !woken.ok()) return woken;
  const absl::StatusOr<UniqueFd> connection = Connect(socket_path);
  if (!connection.ok()) return connection.status();
  // Protocol 1, the command, and three arguments, the first of which asks for locks as well.
  constexpr char kRequest[] = "1\0threaddump\0-l\0\0";
  if (write(connection->get(), kRequest, sizeof kRequest) != static_cast<ssize_t>(sizeof kRequest)) {
    return absl::UnavailableError(std::strerror(errno));
  }
  absl::StatusOr<std::string> answer = ReadAll(connection->get(), until);
  if (!answer.ok()) return answer;
  // "0", and the text.
  const std::string::size_type line = answer->find('\n');
  if (line == std::string::npos || answer->substr(0, line) != "0") {
    return absl::UnavailableError(
        absl::StrCat("the JVM refused: ", absl::StripAsciiWhitespace(answer->substr(0, 200))));
  }
  return answer->substr(line + 1);
}

std::optional<int> RunThreadDump(int argc, char** argv) {
  pid_t pid = 0;
  if (argc != 3 || absl::string_view(argv[1]) != "--thread-dump" || !absl::SimpleAtoi(argv[2], &pid))
    return std::nullopt;
  const absl::StatusOr<std::string> status = ReadSmallFile(absl::StrCat("/proc/", pid, "/status"), kMaxStatus);
  const absl::StatusOr<Credentials> user = status.ok() ? ParseCredentials(*status) : status.status();
  absl::Status ready = user.status();
  // By /proc/PID/root its own user may not see the process's files, where the process has a capability.
  if (ready.ok()) ready = EnterMountNamespace(static_cast<uint32_t>(pid));
  if (ready.ok()) ready = TakeOn(*user);
  const absl::StatusOr<std::string> dump =
      ready.ok() ? ThreadDump(pid, OwnNumber(pid, *status), kLongestDump, "/tmp") : ready;
  if (!dump.ok()) std::cerr << dump.status().message();
  if (dump.ok()) std::cout << *dump << std::flush;
  return dump.ok() ? 0 : 1;
}

}  // namespace jettyfleet
