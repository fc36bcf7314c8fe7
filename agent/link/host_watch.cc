#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <string>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "agent/link/coordinator_link.h"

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
  if (getpeername(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0) return "";
  char text[INET6_ADDRSTRLEN] = {};
  if (address.ss_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(address);
    inet_ntop(AF_INET, &v4.sin_addr, text, sizeof text);
    return absl::StrCat(text, ":", ntohs(v4.sin_port));
  }
  if (address.ss_family != AF_INET6) return "";
  const auto& v6 = reinterpret_cast<const sockaddr_in6&>(address);
  // gRPC connects to both families with sockets of this one.
  if (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr)) {
    inet_ntop(AF_INET, &v6.sin6_addr.s6_addr[12], text, sizeof text);
  } else {
    inet_ntop(AF_INET6, &v6.sin6_addr, text, sizeof text);
  }
  return absl::StrCat(text, ":", ntohs(v6.sin6_port));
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
      return absl::ErrnoToStatus(errno, "setting how the connection is kept alive");
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status WatchHostOf(absl::string_view peer) {
  const std::string address = AddressOfPeer(peer);
  const std::string wanted = absl::StrCat(address, peer.substr(std::min(peer.rfind(':'), peer.size())));
  absl::Status done = absl::NotFoundError(absl::StrCat("no connection of this process goes to ", peer));
  if (address.empty()) return done;
  // gRPC does not give away its sockets.
  std::error_code error;
  std::filesystem::directory_iterator files("/proc/self/fd", error);
  for (; !error && files != std::filesystem::directory_iterator(); files.increment(error)) {
    int fd = -1;
    if (!absl::SimpleAtoi(files->path().filename().string(), &fd) || FarEnd(fd) != wanted) continue;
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
