// Defines the settings with which HAProxy notices that a node has lost power. `route render haproxy` prints them,
// and `doctor` and `check` advise them.
#ifndef JETTYFLEET_COMMON_HAPROXY_POWER_CUT_H_
#define JETTYFLEET_COMMON_HAPROXY_POWER_CUT_H_

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace jettyfleet {

// A node without power closes no connection. Keepalive probes end a connection that waits for an answer, and a new
// connection fails by `timeout connect`; both are retried elsewhere. Without `timeout queue`, that short time would
// also limit the wait for a server that has reached its `maxconn`.
inline constexpr absl::string_view kPowerCutSettings[] = {
    "timeout connect 2s",
    "timeout queue 1m",
    "option srvtcpka",
    "srvtcpka-idle 1s",
    "srvtcpka-intvl 1s",
    "srvtcpka-cnt 2",
    "option redispatch 1",
    "retries 3",
    "retry-on conn-failure empty-response",
    "http-request disable-l7-retry unless METH_GET",
};

// The kernel sends no probes while data is unacknowledged, so a request that reuses a connection just after the power
// cut waits for `timeout server`. This setting prevents that, at the price of a new connection for each request.
inline constexpr absl::string_view kConnectionPerRequest = "option http-server-close";

// `tcp-ut` also expires while a healthy server's receive window is full, so it breaks an upload that the application
// does not read at once. It does no harm if `timeout server` would end that upload first. Zero means "not set".
inline bool BreaksSlowUploads(absl::Duration user_timeout, absl::Duration server_timeout) {
  if (user_timeout == absl::ZeroDuration()) return false;
  return server_timeout == absl::ZeroDuration() || user_timeout < server_timeout;
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_HAPROXY_POWER_CUT_H_
