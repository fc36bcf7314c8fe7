// A session store's address, as Jetty's configuration writes it, and whether the store answers from this host.
#ifndef JETTYFLEET_AGENT_INSPECT_JETTY_STORE_ADDRESS_H_
#define JETTYFLEET_AGENT_INSPECT_JETTY_STORE_ADDRESS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

struct StoreAddress {
  // As in SessionConfigurationFact.store: jdbc, redis, memcached, mongo, file, ...
  std::string kind;
  // Either host and port, or a directory, or neither: then `error` says why it is not known.
  std::string host;
  uint16_t port = 0;
  std::string directory;
  // The protocol begins with TLS (rediss://, mongodb with tls=true). JDBC drivers ask for it within their own protocol,
  // so it is never set for them.
  bool tls = false;
  std::string error;
};

// "HOST:PORT" with IPv6 in brackets, or the directory; empty where neither is known.
std::string StoreAddressText(const StoreAddress& address);

// "HOST:PORT", "[V6]:PORT", or HOST alone with `default_port` (0: a port is needed). `kind` and `error` are filled in
// either way.
StoreAddress ParseHostPort(absl::string_view text, absl::string_view kind, uint16_t default_port);

// Every server in a URL: jdbc:postgresql, mysql, mariadb, oracle:thin, sqlserver; redis, rediss; mongodb. Default ports
// are the drivers' own. Never empty: an address that cannot be told from the text has `error` set, which repeats no
// part of the URL (it may hold a password).
std::vector<StoreAddress> ParseStoreUrl(absl::string_view url);

// Whether the text begins like a URL that ParseStoreUrl knows.
bool IsStoreUrl(absl::string_view text);

inline constexpr absl::Duration kStoreDeadline = absl::Milliseconds(800);

// One fact for each address, in their order, all asked at once: returns after the slowest, `deadline` at most.
// - Redis: answers PING; a demand for a password counts as an answer.
// - TLS where the address says so: the handshake ends. The certificate is not judged, Jetty's trust store is not ours.
// - Otherwise a TCP connection to any of the name's addresses. It is reset before the server hears of it, since MySQL
//   shuts out hosts that connect and say nothing.
// - A directory: there, and can be opened.
// `reachable` is NO only for what was seen to fail; an address with an `error` is unknown. A name server or file system
// that does not answer leaves a thread behind, which ends with the program; nobody else's memory is touched by it.
std::vector<v1::StoreFact> ReachStores(const std::vector<StoreAddress>& addresses,
                                       absl::Duration deadline = kStoreDeadline);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_JETTY_STORE_ADDRESS_H_
