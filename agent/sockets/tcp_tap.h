// Sees connection attempts and the beginnings of requests as they arrive at ports of this host, after its firewall.
#ifndef JETTYFLEET_AGENT_SOCKETS_TCP_TAP_H_
#define JETTYFLEET_AGENT_SOCKETS_TCP_TAP_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "common/unique_fd.h"

namespace jettyfleet {

struct TcpArrival {
  absl::Time at;
  std::string peer;
  uint16_t peer_port = 0;
  uint16_t port = 0;
  // If this is false, it is the beginning of an HTTP request, of a TLS handshake or of a PROXY header.
  bool is_connection_attempt = false;
  // A PROXY header says nothing about what follows it.
  enum class Protocol { kUnknown, kPlainHttp1, kTlsOrHttp2 } protocol = Protocol::kUnknown;
  // Requests with the same method and path have the same value. Nothing else of a request is kept.
  std::size_t fingerprint = 0;
};

// It owns raw sockets, which need CAP_NET_RAW. They only get copies, so they cannot disturb the traffic. A filter in
// the kernel drops all other packets, and cuts these short.
class TcpTap {
 public:
  static absl::StatusOr<TcpTap> Open(const std::set<uint16_t>& ports);

  // Returns what has arrived since the last call, without blocking. Of a flood it returns only the first part.
  std::vector<TcpArrival> Read();

 private:
  std::vector<UniqueFd> sockets_;
};

// Reads the ports and the kind from a TCP segment that has passed the filter.
std::optional<TcpArrival> ParseTcpSegment(absl::string_view segment);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_SOCKETS_TCP_TAP_H_
