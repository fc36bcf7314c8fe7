#include <netdb.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include "absl/strings/str_cat.h"
#include "agent/doctor/host_examination.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLongestCommand = absl::Seconds(10);
constexpr std::size_t kMostAnswer = 64 << 10;
constexpr timeval kPatience = {.tv_sec = 3, .tv_usec = 0};

// Also of connecting, where nobody says that the port is closed.
void SetPatience(const UniqueFd& fd) {
  setsockopt(fd.get(), SOL_SOCKET, SO_SNDTIMEO, &kPatience, sizeof kPatience);
  setsockopt(fd.get(), SOL_SOCKET, SO_RCVTIMEO, &kPatience, sizeof kPatience);
}

absl::Status Reach(const std::string& host_and_port) {
  const std::string::size_type colon = host_and_port.rfind(':');
  if (colon == std::string::npos) return absl::InvalidArgumentError("the address has no port");
  std::string host = host_and_port.substr(0, colon);
  if (host.size() > 2 && host.front() == '[') host = host.substr(1, host.size() - 2);
  addrinfo wanted = {};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int code = getaddrinfo(host.c_str(), host_and_port.substr(colon + 1).c_str(), &wanted, &found);
  if (code != 0) return absl::NotFoundError(gai_strerror(code));
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> addresses(found, freeaddrinfo);
  int error = 0;
  for (const addrinfo* address = found; address != nullptr; address = address->ai_next) {
    const UniqueFd fd(socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    SetPatience(fd);
    if (connect(fd.get(), address->ai_addr, address->ai_addrlen) == 0) return absl::OkStatus();
    error = errno;
  }
  return absl::UnavailableError(error == EINPROGRESS ? "no response within 3 s" : std::strerror(error));
}

std::string AskHaproxy(const std::string& path, const std::string& command, std::string* error) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) {
    *error = "its path is too long";
    return "";
  }
  std::memcpy(address.sun_path, path.data(), path.size());
  const UniqueFd fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  SetPatience(fd);
  const std::string line = absl::StrCat(command, "\n");
  if (connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) < 0 ||
      write(fd.get(), line.data(), line.size()) != static_cast<ssize_t>(line.size())) {
    *error = std::strerror(errno);
    return "";
  }
  std::string answer;
  char piece[4096];
  for (ssize_t got = 0; answer.size() < kMostAnswer && (got = read(fd.get(), piece, sizeof piece)) > 0;) {
    answer.append(piece, static_cast<std::size_t>(got));
  }
  return answer;
}

}  // namespace

HostHands RealHands() {
  return {.run = [](const std::vector<std::string>& argv) { return RunCommand(argv, kLongestCommand); },
          .reach = Reach,
          .ask_haproxy = AskHaproxy,
          .java_listeners = [] { return ListenersByUnit(FindJavaProcesses()); }};
}

}  // namespace jettyfleet
