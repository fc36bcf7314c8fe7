#include "tests/simulation/sim_balancers.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "common/balancer_driver.h"
#include "common/check_port.h"
#include "common/proto_time.h"

namespace jettyfleet {

absl::Duration NoticeTime(absl::Duration check_interval, int fall) { return check_interval * std::max(fall, kSimRise); }

std::string ResourceOf(const SimBackend& backend) {
  return backend.application() == nullptr ? kSimResource : backend.application()->name();
}

SimBalancers::SimBalancers(EventQueue* events, Chance* chance, SimCluster* cluster, const BalancerSetup& setup)
    : events_(events), chance_(chance), cluster_(cluster), setup_(setup) {
  setup.has_check_port ? AddCheckPort(nullptr) : AddHaproxy(kSimBalancer);
  if (setup.has_second) AddHaproxy(kSimSecondBalancer);
}

void SimBalancers::Add(std::unique_ptr<SimBackend> backend) {
  backend->check_interval = setup_.check_interval;
  backend->fall = setup_.fall;
  backend->check_is_weak = setup_.check_is_weak;
  backend->on_changed = [this] { on_changed(); };
  by_resource_[ResourceOf(*backend)].push_back(backend.get());
  backends_.push_back(std::move(backend));
}

void SimBalancers::AddHaproxy(const std::string& host) {
  // Two balancers do not check at the same moments, so they disagree for a while after each change.
  const absl::Duration first_check = absl::Milliseconds(host == kSimBalancer ? 500 : 730);
  auto haproxy = std::make_unique<SimBalancer>(events_, chance_, cluster_, host, first_check);
  haproxy->clock.since = events_->WallNow();
  haproxy->has_driver = setup_.has_driver && haproxies_.empty();
  haproxy->requests_survive_maint = setup_.requests_survive_maint;
  haproxies_[host] = haproxy.get();
  Add(std::move(haproxy));
}

void SimBalancers::AddCheckPort(const SimApplication* application) {
  auto port =
      std::make_unique<SimCheckPort>(events_, chance_, cluster_, application, kSimCheckPort - check_ports_.size(),
                                     NoticeTime(setup_.check_interval, setup_.fall));
  port->on_leases_changed = [this](const std::string& node) { on_leases_changed(node); };
  check_ports_.push_back(port.get());
  Add(std::move(port));
}

void SimBalancers::AddApplication(const SimApplication* application) {
  if (setup_.has_check_port) AddCheckPort(application);
  for (const auto& [host, haproxy] : haproxies_) Add(std::make_unique<SimBalancer>(haproxy, application));
}

void SimBalancers::StartClients(const ClientsSetup& setup) {
  for (const auto& [host, haproxy] : haproxies_) haproxy->clients.Start(setup);
  if (check_ports_.empty()) return;
  clients_of_check_port_.emplace(events_, chance_, cluster_, check_ports_.front());
  clients_of_check_port_->Start(setup);
}

void SimBalancers::ReadResponses(const std::string& node, uint64_t count_id, v1::HostChange* change) const {
  for (const auto& [resource, backends] : by_resource_) {
    v1::ResponseFact* const fact = change->add_responses();
    fact->set_resource(resource);
    fact->set_count_id(count_id);
    if (resource != kSimResource) continue;
    for (const auto& [host, haproxy] : haproxies_) haproxy->clients.AddTo(node, fact);
    if (clients_of_check_port_.has_value()) clients_of_check_port_->AddTo(node, fact);
  }
}

void SimBalancers::Describe(v1::ClusterDescription* description) const {
  for (const std::unique_ptr<SimBackend>& backend : backends_) {
    v1::LoadBalancerDescription* described = nullptr;
    for (const auto& [node, unused] : cluster_->nodes()) {
      if (backend->application() != nullptr && !backend->application()->IsFor(node)) continue;
      // The coordinator stores a check port as one load balancer on each node.
      if (described == nullptr || described->host() != backend->HostOf(node)) {
        described = description->add_load_balancers();
        described->set_host(backend->HostOf(node));
        described->set_resource(ResourceOf(*backend));
        described->set_backend(backend->name());
        described->set_driver(DriverOf(backend->name()));
        described->add_sources(kSimSourceAddress);
        described->set_check_port(CheckPortOf(backend->name()));
      }
      if (described->check_port() != 0) {
        *described->mutable_notices_within() = ToProto(NoticeTime(setup_.check_interval, setup_.fall));
      }
      (*described->mutable_servers())[node] = node;
    }
  }
  // A description with a check port has to name its nodes.
  if (!setup_.has_check_port) return;
  for (const auto& [node, unused] : cluster_->nodes()) description->add_nodes(node);
}

SimBackend* SimBalancers::Find(const std::string& host, const std::string& backend) const {
  for (const std::unique_ptr<SimBackend>& candidate : backends_) {
    if (candidate->name() == backend && candidate->HostOf(host) == host) return candidate.get();
  }
  return nullptr;
}

bool SimBalancers::IsReady(const std::string& node, const std::string& resource) const {
  return absl::c_all_of(BackendsOf(resource), [&node](const SimBackend* backend) { return backend->IsReady(node); });
}

bool SimBalancers::InRotationEverywhere(const std::string& node, const std::string& resource) const {
  return absl::c_all_of(BackendsOf(resource), [&node](const SimBackend* backend) {
    return backend->IsReady(node) && backend->InRotation(node);
  });
}

bool SimBalancers::GetsClients(const std::string& node, const std::string& resource) const {
  return absl::c_any_of(BackendsOf(resource), [&node](const SimBackend* backend) { return backend->InRotation(node); });
}

bool SimBalancers::HasWeights() const {
  return absl::c_any_of(haproxies_, [](const auto& haproxy) { return haproxy.second->HasWeights(); });
}

std::vector<v1::LbServerFact> SimBalancers::ReadServers(const std::string& host) const {
  if (const auto haproxy = haproxies_.find(host); haproxy != haproxies_.end()) return haproxy->second->ReadServers();
  std::vector<v1::LbServerFact> facts;
  for (const SimCheckPort* const port : check_ports_) {
    if (port->HasServer(host)) facts.push_back(port->ReadServer(host));
  }
  return facts;
}

std::vector<v1::LeaseFact> SimBalancers::ReadLeases(const std::string& host) const {
  if (const auto haproxy = haproxies_.find(host); haproxy != haproxies_.end()) return haproxy->second->ReadLeases();
  std::vector<v1::LeaseFact> facts;
  for (const SimCheckPort* const port : check_ports_) {
    const auto lease = port->leases().find(host);
    if (lease != port->leases().end()) facts.push_back(LeaseFactOf(lease->second, "lb-server", port->name(), host));
  }
  return facts;
}

std::string SimBalancers::NextServer() {
  const std::vector<SimBackend*>& own = BackendsOf();
  return own[requests_++ % own.size()]->NextServer();
}

}  // namespace jettyfleet
