#include "tests/simulation/sim_check_port.h"

#include "common/check_port.h"
#include "common/proto_time.h"

namespace jettyfleet {

SimCheckPort::SimCheckPort(EventQueue* events, Chance* chance, SimCluster* cluster, const SimApplication* application,
                           uint32_t port, absl::Duration notices_within)
    : SimBackend(events, chance, cluster, application), port_(port) {
  for (const auto& [node, unused] : cluster->nodes()) {
    if (application != nullptr && !application->IsFor(node)) continue;
    Server& server = servers_[node];
    server.watched.set_backend(CheckPortBackend(port));
    server.watched.set_server(node);
    server.watched.set_node(node);
    server.watched.set_port(application == nullptr ? kSimPort : application->port());
    *server.watched.mutable_notices_within() = ToProto(notices_within);
    server.observed = {.is_switched_on = true,
                       .is_open = IsHealthy(node),
                       .changed_at = events->WallNow() - notices_within,
                       .asked_at = events->WallNow(),
                       .own_request_error = ""};
    server.health = IsHealthy(node) ? MaxHealth() : 0;
  }
  events_->After(check_interval, [this] { CheckAll(); });
}

std::string SimCheckPort::name() const { return CheckPortBackend(port_); }

void SimCheckPort::CheckAll() {
  for (auto& [node, server] : servers_) {
    const bool was_up = server.health >= kSimRise;
    server.health = HealthAfterCheck(server.health, server.observed.is_open && RunCheck(node));
    server.checked = true;
    server.observed.asked_at = events_->WallNow();
    if (was_up == (server.health >= kSimRise)) continue;
    if (was_up) server.sessions_end = events_->WallNow() + chance_->Between(absl::Milliseconds(100), absl::Seconds(4));
    if (on_changed) on_changed();
  }
  events_->After(check_interval, [this] { CheckAll(); });
}

void SimCheckPort::Switch(Server* server, bool is_on) {
  server->observed.is_switched_on = is_on;
  const bool is_open = is_on && IsHealthy(server->watched.node());
  if (server->observed.is_open == is_open) return;
  server->observed.is_open = is_open;
  server->observed.changed_at = events_->WallNow();
  // A crash of the application closes the port too, but the checks since the server's return remain valid.
  if (is_open || !is_on) server->checked = false;
}

absl::Time SimCheckPort::Hold(const std::string& server, AdminState /*state*/, const std::string& lease_id,
                              const std::string& operation_id, absl::Duration duration, bool /*until_checked*/) {
  const absl::Time end = cluster_->LocalTime(server) + duration;
  leases_[server] = {lease_id, operation_id, end};
  expired_.erase(server);
  // A port is open or closed, so drain and maint are the same.
  Switch(&servers_.at(server), false);
  events_->After(duration, [this, server, end] {
    const auto lease = leases_.find(server);
    if (lease == leases_.end() || lease->second.ends_at != end) return;
    expired_.insert(server);
    EndLease(server);
  });
  on_leases_changed(server);
  if (on_changed) on_changed();
  return end;
}

void SimCheckPort::Release(const std::string& server, bool /*until_checked*/) {
  Switch(&servers_.at(server), true);
  if (leases_.erase(server) > 0) on_leases_changed(server);
  if (on_changed) on_changed();
}

bool SimCheckPort::InRotation(const std::string& server) const {
  const auto found = servers_.find(server);
  return found != servers_.end() && found->second.health >= kSimRise;
}

bool SimCheckPort::IsReady(const std::string& server) const {
  const auto found = servers_.find(server);
  return found == servers_.end() || found->second.observed.is_switched_on;
}

bool SimCheckPort::IsTrustedUnchecked(const std::string& server) const {
  return InRotation(server) && IsReady(server) && !servers_.at(server).checked;
}

v1::LbServerFact SimCheckPort::ReadServer(const std::string& node) const {
  const Server& server = servers_.at(node);
  CheckPortState state = server.observed;
  const bool has_clients = InRotation(node) || events_->WallNow() < server.sessions_end;
  state.connections = has_clients && IsHealthy(node) ? 3 : 0;
  return FactOf(server.watched, state, events_->WallNow());
}

void SimCheckPort::ObserveHealth() {
  for (auto& [node, server] : servers_) Switch(&server, server.observed.is_switched_on);
}

void SimCheckPort::OnAgentStarted(const std::string& node) {
  if (!HasServer(node)) return;
  CheckPortState& observed = servers_.at(node).observed;
  observed.changed_at = events_->WallNow();
}

void SimCheckPort::OnBoot(const std::string& node) {
  if (leases_.contains(node)) expired_.insert(node);
  if (HasServer(node)) EndLease(node);
}

}  // namespace jettyfleet
