#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "agent/link/coordinator_link.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

// The first question after 5 s of silence, then one every 2 s; two lost packets are not a lost host.
constexpr int kQuietSeconds = 5;
constexpr int kAgainSeconds = 2;
constexpr int kGoneMilliseconds = 10'000;

// "10.0.0.1:7411", "fd00::1:7411"; empty: `fd` is not connected by TCP.
std::string FarEnd(int fd) {
  sockaddr_storage address{};
  socklen_t size = sizeof(address);
  sockaddr* const peer = reinterpret_cast<sockaddr*>(&address);
  if (getpeername(fd, peer, &size) != 0 || (peer->sa_family != AF_INET && peer->sa_family != AF_INET6)) return "";
  char host[NI_MAXHOST];
  char port[NI_MAXSERV];
  if (getnameinfo(peer, size, host, sizeof host, port, sizeof port, NI_NUMERICHOST | NI_NUMERICSERV) != 0) return "";
  // gRPC connects to both families with sockets of IPv6.
  return absl::StrCat(absl::StripPrefix(host, "::ffff:"), ":", port);
}

absl::Status Watch(int fd) {
  struct Option {
    int level;
    int name;
    int value;
  };
  for (const Option& option : {Option{SOL_SOCKET, SO_KEEPALIVE, 1}, Option{IPPROTO_TCP, TCP_KEEPIDLE, kQuietSeconds},
                               Option{IPPROTO_TCP, TCP_KEEPINTVL, kAgainSeconds},
                               // Also ends one whose peer does not confirm what it was sent.
                               Option{IPPROTO_TCP, TCP_USER_TIMEOUT, kGoneMilliseconds}}) {
    if (setsockopt(fd, option.level, option.name, &option.value, sizeof(option.value)) != 0) {
      return absl::ErrnoToStatus(errno, "cannot configure TCP keepalive");
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status WatchHostOf(absl::string_view peer) {
  const std::string address = AddressOfPeer(peer);
  const std::string wanted = absl::StrCat(address, peer.substr(std::min(peer.rfind(':'), peer.size())));
  absl::Status done = absl::NotFoundError(absl::StrCat("this process has no connection to ", peer));
  if (address.empty()) return done;
  // gRPC does not give away its sockets.
  for (const std::filesystem::path& entry : PathsIn("/proc/self/fd")) {
    int fd = -1;
    if (!absl::SimpleAtoi(entry.filename().string(), &fd) || FarEnd(fd) != wanted) continue;
    if (done = Watch(fd); !done.ok()) return done;
  }
  return done;
}

std::string AddressOfPeer(absl::string_view peer) {
  if (absl::ConsumePrefix(&peer, "ipv4:")) return std::string(peer.substr(0, peer.rfind(':')));
  if (!absl::ConsumePrefix(&peer, "ipv6:")) return "";
  const std::string text = absl::StrReplaceAll(peer, {{"%5B", "["}, {"%5D", "]"}});
  const std::size_t end = text.find("]:");
  if (text[0] != '[' || end == text.npos) return "";
  return text.substr(1, end - 1);
}

}  // namespace jettyfleet
