#include "agent/observe/client_connections.h"

#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "agent/addresses.h"
#include "agent/sockets/listeners.h"

namespace jettyfleet {

bool SpeaksPlainHttp(const v1::HttpFact& health, uint32_t port) {
  return health.healthy() == v1::ANSWER_YES && !health.tls() &&
         absl::EndsWith(health.address(), absl::StrCat(":", port));
}

absl::StatusOr<std::map<std::string, uint32_t>> CountBusyConnections(const NodeFacts& node, const std::string& resource,
                                                                     const std::set<uint16_t>& ports) {
  const v1::HttpFact health = node.health(resource);
  std::set<uint16_t> plain_http_ports = ports;
  std::erase_if(plain_http_ports,
                [&](uint16_t port) { return !SpeaksPlainHttp(health, port) && !node.gets_plain_http(port); });
  const absl::StatusOr<std::vector<Listener>> connections = DumpClients(ports, plain_http_ports);
  if (!connections.ok()) return connections.status();
  std::map<std::string, uint32_t> by_peer;
  for (const Listener& connection : *connections) {
    const std::string peer = CanonicalAddress(connection.address);
    if (!connection.is_idle && !node.is_own_address(peer)) ++by_peer[peer];
  }
  return by_peer;
}

}  // namespace jettyfleet
