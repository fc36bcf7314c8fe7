#include "agent/observe/check_port_observer.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/check_port/settings.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kInterval = absl::Seconds(5);
constexpr absl::Duration kOwnRequestTimeout = absl::Seconds(5);

// systemd keeps this directory for as long as jettyfleet-check@PORT.service runs.
bool IsResponderRunning(uint32_t port) {
  return access(absl::StrCat("/run/jettyfleet-check/", port).c_str(), F_OK) == 0;
}

std::vector<std::string> AddressesOf(const Listener& listener) {
  if (listener.address == "::" || listener.address == "0.0.0.0") return {"127.0.0.1", "::1"};
  return {listener.address};
}

}  // namespace

CheckPortObserver::CheckPortObserver(Loop& loop, HttpProbe& probe, NodeFacts node,
                                     std::function<void(v1::HostChange)> on_change)
    : loop_(loop), probe_(probe), node_(std::move(node)), on_change_(std::move(on_change)) {}

void CheckPortObserver::SetWatched(std::vector<v1::WatchedServer> servers) {
  watched_ = std::move(servers);
  std::erase_if(ports_, [this](const auto& port) {
    return absl::c_none_of(watched_, [&port](const auto& watched) { return watched.check_port() == port.first; });
  });
  Look(/*report_all=*/true);
}

void CheckPortObserver::SetCoordinator(const v1::Welcome& welcome) {
  if (std::exchange(may_report_enabled_, welcome.knows_enabled_servers()) == welcome.knows_enabled_servers()) return;
  Look(/*report_all=*/false);
}

void CheckPortObserver::Read(std::function<void()> done) {
  Look(/*report_all=*/true);
  done();
}

void CheckPortObserver::Look(bool report_all) {
  const std::vector<v1::LbServerFact> before = std::exchange(servers_, {});
  for (const v1::WatchedServer& watched : watched_) {
    const absl::StatusOr<v1::LbServerFact> seen = LookAt(watched);
    v1::LbServerFact& fact = servers_.emplace_back(seen.value_or(v1::LbServerFact()));
    if (seen.ok()) continue;
    fact.set_backend(watched.backend());
    fact.set_server(watched.server());
    fact.set_node(watched.node());
    fact.set_error(std::string(seen.status().message()));
  }
  v1::HostChange change = ChangeOfServers(before, servers_, report_all);
  if (change.ByteSizeLong() > 0) on_change_(std::move(change));
  if (watched_.empty()) return;
  next_ = loop_.After(
      kInterval, [this] { Look(/*report_all=*/false); }, kInterval / 10);
}

absl::StatusOr<v1::LbServerFact> CheckPortObserver::LookAt(const v1::WatchedServer& watched) {
  const auto number = static_cast<uint16_t>(watched.check_port());
  const absl::StatusOr<std::vector<Listener>> listeners = DumpListeners();
  if (!listeners.ok()) return listeners.status();
  const auto connections = CountBusyConnections(node_, watched.resource(), {static_cast<uint16_t>(watched.port())});
  if (!connections.ok()) return connections.status();
  Port& port = ports_[number];
  const bool is_new = !port.tap.ok();
  if (is_new) port.tap = TcpTap::Open({number});
  if (!port.tap.ok()) return port.tap.status();
  NoteChecks(&port);

  const absl::Time now = absl::Now();
  const auto listener = absl::c_find_if(*listeners, [number](const Listener& one) { return one.port == number; });
  const bool is_open = listener != listeners->end();
  CheckPortState& state = port.state;
  // What is seen first may have been so for a moment only. The times also begin again if the clock was set back.
  if (is_new || state.is_open != is_open || now < state.changed_at) state = {.is_open = is_open, .changed_at = now};
  state.is_switched_on = is_open || IsResponderRunning(number);
  const CheckPortRelay relay = RelayOf(kCheckSettingsDirectory, number);
  state.relays = relay != CheckPortRelay::kNothing;
  state.reports_health = !may_report_enabled_ || relay == CheckPortRelay::kEverything;
  state.health = node_.health(watched.resource()).healthy();
  state.connections = 0;
  for (const auto& [peer, count] : *connections) state.connections += count;
  const bool is_due = !state.own_request_error.has_value() || absl::AbsDuration(now - port.own_request_at) >= kInterval;
  if (is_open && is_due && !port.is_asking) SendOwnRequest(*listener, &port);
  return FactOf(watched, state, now);
}

void CheckPortObserver::NoteChecks(Port* port) const {
  for (const TcpArrival& arrival : port->tap->Read()) {
    // A load balancer may run on this node, so its own addresses count except during the agent's own request.
    if (port->is_asking && node_.is_own_address(arrival.peer)) continue;
    port->state.asked_at = arrival.at;
    port->state.tls_checks.Add(arrival);
  }
}

void CheckPortObserver::SendOwnRequest(const Listener& listener, Port* port) {
  port->is_asking = true;
  const ProbeRequest request{.resource = absl::StrCat("check port ", listener.port),
                             .port = listener.port,
                             .path = "/.jettyfleet-check",
                             .addresses = AddressesOf(listener),
                             .timeout = kOwnRequestTimeout};
  probe_.Get(request, [this, number = listener.port](const v1::HttpFact& answer) {
    const auto asked = ports_.find(number);
    if (asked == ports_.end() || !asked->second.is_asking) return;
    NoteChecks(&asked->second);
    asked->second.is_asking = false;
    asked->second.own_request_at = absl::Now();
    // Any status will do: a site's own copy of the earlier unit passes the request on to Jetty, which answers 404.
    asked->second.state.own_request_error = answer.status() == 0 ? answer.error() : "";
    Look(/*report_all=*/false);
  });
}

}  // namespace jettyfleet
