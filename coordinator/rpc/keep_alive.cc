#include "coordinator/rpc/keep_alive.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <filesystem>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

// The first question after 9 s of silence, one more 3 s later; two lost packets are not a lost host.
constexpr int kQuietSeconds = 9;
constexpr int kAgainSeconds = 3;
constexpr int kGoneMilliseconds = 15'000;

bool ListensOn(int fd, int port) {
  int listens = 0;
  socklen_t size = sizeof(listens);
  if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) != 0 || listens == 0) return false;
  sockaddr_storage address{};
  size = sizeof(address);
  if (getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0) return false;
  if (address.ss_family == AF_INET) return ntohs(reinterpret_cast<const sockaddr_in&>(address).sin_port) == port;
  return address.ss_family == AF_INET6 && ntohs(reinterpret_cast<const sockaddr_in6&>(address).sin6_port) == port;
}

// gRPC gives away neither the sockets that listen nor those that come of them.
std::vector<int> ListenersOn(int port) {
  std::vector<int> found;
  for (const std::filesystem::path& entry : PathsIn("/proc/self/fd")) {
    int fd = -1;
    if (absl::SimpleAtoi(entry.filename().string(), &fd) && ListensOn(fd, port)) found.push_back(fd);
  }
  return found;
}

}  // namespace

absl::Status KeepAlive(int port) {
  const std::vector<int> listeners = ListenersOn(port);
  if (listeners.empty()) return absl::NotFoundError(absl::StrCat("nothing in this process listens on port ", port));
  struct Option {
    int level;
    int name;
    int value;
  };
  for (const int fd : listeners) {
    // A connection inherits them from the socket that it came in on.
    for (const Option& option : {Option{SOL_SOCKET, SO_KEEPALIVE, 1}, Option{IPPROTO_TCP, TCP_KEEPIDLE, kQuietSeconds},
                                 Option{IPPROTO_TCP, TCP_KEEPINTVL, kAgainSeconds},
                                 // Also ends one whose peer does not confirm what it was sent.
                                 Option{IPPROTO_TCP, TCP_USER_TIMEOUT, kGoneMilliseconds}}) {
      if (setsockopt(fd, option.level, option.name, &option.value, sizeof(option.value)) != 0) {
        return absl::ErrnoToStatus(errno, absl::StrCat("port ", port, ": setting how its connections are kept alive"));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
