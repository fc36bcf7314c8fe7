#include <netdb.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include "absl/strings/str_cat.h"
#include "agent/doctor/host_examination.h"
#include "agent/haproxy/blocking_socket.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLongestCommand = absl::Seconds(10);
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

}  // namespace

HostHands RealHands() {
  return {.run = [](const std::vector<std::string>& argv) { return RunCommand(argv, kLongestCommand); },
          .reach = Reach,
          .ask_haproxy = AskHaproxyAndWait,
          .java_listeners = [] { return ListenersByUnit(FindJavaProcesses()); }};
}

}  // namespace jettyfleet
