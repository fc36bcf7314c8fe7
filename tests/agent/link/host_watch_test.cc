#include <gtest/gtest.h>
#include <netinet/tcp.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "agent/link/coordinator_link.h"
#include "common/unique_fd.h"
#include "tests/testing/agent/loopback_listener.h"

namespace jettyfleet {
namespace {

int OptionOf(const UniqueFd& socket, int level, int name) {
  int value = -1;
  socklen_t size = sizeof(value);
  EXPECT_EQ(getsockopt(socket.get(), level, name, &value, &size), 0);
  return value;
}

// As gRPC connects: to 127.0.0.1 with a socket of either family.
UniqueFd ConnectedTo(const LoopbackListener& listener, int family) {
  UniqueFd client(socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in v4{.sin_family = AF_INET, .sin_port = htons(listener.port()), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  v6.sin6_port = htons(listener.port());
  inet_pton(AF_INET6, "::ffff:127.0.0.1", &v6.sin6_addr);
  const bool old = family == AF_INET;
  EXPECT_EQ(connect(client.get(), old ? reinterpret_cast<const sockaddr*>(&v4) : reinterpret_cast<const sockaddr*>(&v6),
                    old ? sizeof(v4) : sizeof(v6)),
            0);
  return client;
}

TEST(HostWatchTest, TheKernelWatchesTheConnectionsToThatHostAlone) {
  const LoopbackListener coordinator;
  const LoopbackListener other;
  const UniqueFd elsewhere = ConnectedTo(other, AF_INET);
  for (const int family : {AF_INET, AF_INET6}) {
    const UniqueFd client = ConnectedTo(coordinator, family);
    const absl::Status watched = WatchHostOf(absl::StrCat("ipv4:127.0.0.1:", coordinator.port()));
    EXPECT_TRUE(watched.ok()) << watched;
    EXPECT_EQ(OptionOf(client, SOL_SOCKET, SO_KEEPALIVE), 1);
    EXPECT_EQ(OptionOf(client, IPPROTO_TCP, TCP_USER_TIMEOUT), 10'000);
    EXPECT_LT(OptionOf(client, IPPROTO_TCP, TCP_KEEPIDLE) + OptionOf(client, IPPROTO_TCP, TCP_KEEPINTVL), 10)
        << "one lost packet does not end a connection";
  }
  EXPECT_EQ(OptionOf(elsewhere, SOL_SOCKET, SO_KEEPALIVE), 0);
}

TEST(HostWatchTest, WhereNothingIsConnected) {
  for (const std::string peer : {"ipv4:127.0.0.1:1", "unix:/run/x", "", "nonsense"}) {
    EXPECT_EQ(WatchHostOf(peer).code(), absl::StatusCode::kNotFound) << peer;
  }
}

}  // namespace
}  // namespace jettyfleet
