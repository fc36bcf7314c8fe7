// Counts the connections of other hosts to an application on this node.
#ifndef JETTYFLEET_AGENT_OBSERVE_CLIENT_CONNECTIONS_H_
#define JETTYFLEET_AGENT_OBSERVE_CLIENT_CONNECTIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Gives an observer what other observers know about this node.
struct NodeFacts {
  // Returns the last answer of a resource's health page.
  std::function<v1::HttpFact(const std::string& resource)> health;
  std::function<bool(const std::string& address)> is_own_address;
  // Returns true if requests in HTTP/1 without TLS have been seen to arrive at the port.
  std::function<bool(uint16_t port)> gets_plain_http = [](uint16_t) { return false; };
};

// Returns the number of connections to `ports` that may have a request in progress, by the address of their peer.
absl::StatusOr<std::map<std::string, uint32_t>> CountBusyConnections(const NodeFacts& node, const std::string& resource,
                                                                     const std::set<uint16_t>& ports);

// Returns true if the health page has answered on `port` without TLS.
bool SpeaksPlainHttp(const v1::HttpFact& health, uint32_t port);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_CLIENT_CONNECTIONS_H_
