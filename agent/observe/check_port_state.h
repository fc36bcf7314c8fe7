// Turns what a node has observed of its check port into a fact. The load balancer's own view stays unknown.
#ifndef JETTYFLEET_AGENT_OBSERVE_CHECK_PORT_STATE_H_
#define JETTYFLEET_AGENT_OBSERVE_CHECK_PORT_STATE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "agent/sockets/tcp_tap.h"
#include "proto/observation.pb.h"
#include "proto/session.pb.h"

namespace jettyfleet {

// Describes the latest series of connections to a check port that have all begun with TLS.
struct TlsChecks {
  void Add(const TcpArrival& arrival);

  // The series is empty while this is unset.
  std::optional<absl::Time> first_at;
  absl::Time last_at = absl::InfinitePast();
  // This counts the series' connection attempts that no TLS handshake has followed.
  int other_attempts = 0;
};

struct CheckPortState {
  // The port's units run. It is still closed while the application does not serve.
  bool is_switched_on = false;
  bool is_open = false;
  // The port was first seen open or closed, as it is now, at this time.
  absl::Time changed_at;
  // Somebody other than the agent last tried to connect at this time.
  absl::Time asked_at = absl::InfinitePast();
  // A port that does not relay refuses TLS.
  bool relays = false;
  TlsChecks tls_checks = {};
  // This is unset until the agent has asked the open port itself, and empty if it got an answer.
  std::optional<std::string> own_request_error;
  // This counts the busy connections to the application's port.
  uint32_t connections = 0;
  // A port that relays, and every port under an older coordinator, reports IN_SERVICE or FAILING in place of ENABLED,
  // depending on the application's `health`.
  bool reports_health = false;
  v1::Answer health = v1::ANSWER_UNSPECIFIED;
};

v1::LbServerFact FactOf(const v1::WatchedServer& watched, const CheckPortState& state, absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_CHECK_PORT_STATE_H_
