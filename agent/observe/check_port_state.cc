#include "agent/observe/check_port_state.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check_port.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kShortestWaitForCheck = absl::Seconds(10);
// The handshakes of this many connections may still be on their way.
constexpr int kMostAttemptsWithoutHandshake = 2;

std::pair<v1::LbServerFact::ServerState, std::string> JudgeCheckPort(const v1::WatchedServer& watched,
                                                                     const CheckPortState& state, absl::Time now) {
  using Fact = v1::LbServerFact;
  if (!state.is_switched_on) return {Fact::SERVER_STATE_OUT, ""};
  if (!state.is_open) return {Fact::SERVER_STATE_FAILING, "because the application is not serving"};
  if (!state.own_request_error.value_or("").empty()) {
    return {Fact::SERVER_STATE_FAILING, absl::StrCat("but it does not answer the agent (", *state.own_request_error,
                                                     "); see journalctl -u ", CheckPortUnit(watched.check_port()))};
  }
  const absl::Duration notices_within = FromProto(watched.notices_within());
  const absl::Duration longest_silence = std::max(2 * notices_within, kShortestWaitForCheck);
  if (now - std::max(state.asked_at, state.changed_at) > longest_silence) {
    return {Fact::SERVER_STATE_NOT_CHECKED,
            absl::StrCat("but no load balancer has checked it for ", absl::FormatDuration(longest_silence),
                         ", so closing the port would not drain the node. Point the load balancer's checks at port ",
                         watched.check_port(),
                         ", allow that port in the firewall, and compare notices_within with the check interval")};
  }
  const TlsChecks& tls = state.tls_checks;
  if (!state.relays && tls.first_at.has_value() && tls.last_at - *tls.first_at > longest_silence) {
    return {
        Fact::SERVER_STATE_FAILING,
        absl::StrCat("but it is checked only over TLS, which it refuses. Switch the load balancer's checks on port ",
                     watched.check_port(), " to plain HTTP")};
  }
  if (!state.own_request_error.has_value() || state.asked_at < state.changed_at ||
      now - state.changed_at < notices_within) {
    return {Fact::SERVER_STATE_AWAITS_CHECK, "but the load balancer may not have noticed yet"};
  }
  if (!state.reports_health) return {Fact::SERVER_STATE_ENABLED, "and receiving health checks"};
  if (state.health == v1::ANSWER_YES) return {Fact::SERVER_STATE_IN_SERVICE, "and receiving health checks"};
  if (state.health == v1::ANSWER_NO) return {Fact::SERVER_STATE_FAILING, "but the application fails its health check"};
  return {Fact::SERVER_STATE_AWAITS_CHECK, "but the application's health is not known yet"};
}

}  // namespace

void TlsChecks::Add(const TcpArrival& arrival) {
  if (arrival.is_connection_attempt) {
    if (first_at.has_value() && ++other_attempts > kMostAttemptsWithoutHandshake) *this = {};
  } else if (arrival.protocol == TcpArrival::Protocol::kTlsOrHttp2) {
    first_at = first_at.value_or(arrival.at);
    last_at = arrival.at;
    other_attempts = std::max(other_attempts - 1, 0);
  } else {
    *this = {};
  }
}

v1::LbServerFact FactOf(const v1::WatchedServer& watched, const CheckPortState& state, absl::Time now) {
  v1::LbServerFact fact;
  *fact.mutable_observed_at() = ToProto(now);
  fact.set_backend(watched.backend());
  fact.set_server(watched.server());
  fact.set_node(watched.node());
  fact.set_port(watched.port());
  fact.set_admin_state(state.is_switched_on ? v1::LbServerFact::ADMIN_STATE_READY
                                            : v1::LbServerFact::ADMIN_STATE_MAINT);
  fact.set_status(state.is_open ? "open" : "closed");
  fact.set_current_sessions(state.connections);
  fact.set_change_pending(!state.is_open && now - state.changed_at < FromProto(watched.notices_within()));
  const auto [server_state, detail] = JudgeCheckPort(watched, state, now);
  fact.set_server_state(server_state);
  fact.set_detail(detail);
  return fact;
}

}  // namespace jettyfleet
