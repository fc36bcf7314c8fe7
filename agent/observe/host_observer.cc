#include "agent/observe/host_observer.h"

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "agent/addresses.h"
#include "agent/observe/after_all.h"
#include "agent/observe/probe_requests.h"
#include "agent/observe/prober_client.h"
#include "agent/sockets/java_processes.h"
#include "agent/valid_text.h"
#include "common/balancer_driver.h"
#include "common/log.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostAddresses = 64;

// Those by which others reach the host.
std::set<std::string> ReachedAddresses() {
  std::set<std::string> addresses;
  for (const InterfaceAddress& own : InterfaceAddresses().value_or(std::vector<InterfaceAddress>())) {
    const bool is_link_local = absl::StartsWith(own.text, "169.254.") || absl::StrContains(own.text, '%');
    if (!own.is_loopback && !is_link_local && addresses.size() < kMostAddresses) addresses.insert(own.text);
  }
  return addresses;
}

bool IsLoopback(absl::string_view address) { return absl::StartsWith(address, "127.") || address == "::1"; }

void Add(std::string address, std::vector<std::string>* addresses) {
  if (std::find(addresses->begin(), addresses->end(), address) == addresses->end()) {
    addresses->push_back(std::move(address));
  }
}

}  // namespace

AddressObserver::AddressObserver(Loop& loop, std::function<void(v1::HostChange)> on_change)
    : on_change_(std::move(on_change)),
      socket_(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE)) {
  sockaddr_nl address = {};
  address.nl_family = AF_NETLINK;
  address.nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR;
  const bool listens = socket_.ok() &&
                       bind(socket_.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 &&
                       sd_event_add_io(loop.event(), source_.place(), socket_.get(), EPOLLIN, &OnNews, this) >= 0;
  if (!listens) LogWarning("cannot watch this host's addresses: virtual IP changes will not be detected");
  Read();
}

int AddressObserver::OnNews(sd_event_source*, int fd, uint32_t, void* observer) {
  char news[8192];
  // What they say is read afresh, also where some were lost.
  while (recv(fd, news, sizeof news, MSG_DONTWAIT) > 0) {
  }
  static_cast<AddressObserver*>(observer)->Read();
  return 0;
}

void AddressObserver::Read() {
  const std::set<std::string> now = ReachedAddresses();
  const auto& known = fact_.addresses();
  const bool is_first = !fact_.has_observed_at();
  if (!is_first && std::equal(known.begin(), known.end(), now.begin(), now.end())) return;
  *fact_.mutable_observed_at() = ToProto(absl::Now());
  fact_.mutable_addresses()->Assign(now.begin(), now.end());
  if (is_first) return;  // nobody waits for it yet
  v1::HostChange change;
  *change.mutable_balancer() = fact_;
  on_change_(std::move(change));
}

HostObserver::HostObserver(Loop& loop, ProcessRunner& processes, Options options,
                           std::function<void(v1::HostChange)> on_change)
    : options_(std::move(options)),
      on_change_(std::move(on_change)),
      units_(loop, processes, options_.open_bus,
             [this](v1::HostChange change) {
               // First the news, then what follows from it: another look at the ports may take a while on a busy host.
               PassOn(std::move(change));
               ports_.OnUnitChanged();
               health_.OnSurroundingsChanged();
             }),
      ports_(
          loop, [this](const std::string& unit) { return units_.Find(unit); },
          [this](v1::HostChange change) {
            PassOn(std::move(change));
            health_.OnSurroundingsChanged();
          }),
      probe_(loop, options_.probe),
      health_(
          loop, probe_, [this](const std::string& resource) { return SurroundingsOf(resource); },
          [this](v1::HostChange change) {
            for (const v1::HttpFact& http : change.http()) ReadLogIfUnhealthy(http);
            PassOn(std::move(change));
          }),
      next_(
          loop, probe_,
          [this](const std::string& resource) {
            return HealthObserver::Surroundings{.addresses = SurroundingsOf(resource).addresses};
          },
          [this](v1::HostChange change) {
            change.mutable_next()->Swap(change.mutable_http());
            PassOn(std::move(change));
          }),
      cluster_(loop, processes, options_.node, options_.votes_program,
               [this](v1::HostChange change) { PassOn(std::move(change)); }),
      cib_watch_(loop, options_.cib_directory, [this] { cluster_.OnCibChanged(); }),
      log_watch_(loop, options_.cluster_log,
                 [this] {
                   if (log_watch_.TakeMembershipChange()) return cluster_.OnClusterChanged();
                   cluster_.OnResourcesChanged();
                 }),
      haproxy_(loop, options_.haproxy_socket, std::bind_front(&HostObserver::PassOn, this)),
      check_ports_(loop, probe_, FactsOfThisNode(), std::bind_front(&HostObserver::PassOn, this)),
      drivers_(loop, processes, DriverDirectories(), std::bind_front(&HostObserver::PassOn, this)),
      arrivals_(loop, FactsOfThisNode()),
      responses_(loop),
      addresses_(loop, [this](v1::HostChange change) { PassOn(std::move(change)); }) {}

NodeFacts HostObserver::FactsOfThisNode() const {
  const auto is_own = [this](const std::string& address) {
    const auto& own = addresses_.fact().addresses();
    return IsLoopback(address) || std::find(own.begin(), own.end(), address) != own.end();
  };
  return {.health = [this](const std::string& resource) { return health_.facts()[resource]; },
          .is_own_address = is_own,
          .gets_plain_http = [this](uint16_t port) { return arrivals_.GetsPlainHttp(port); }};
}

const ServerObserver* HostObserver::ObserverOf(const v1::WatchedServer& server) const {
  if (server.check_port() != 0) return IsNode() ? &check_ports_ : nullptr;
  if (!DriverOf(server.backend()).empty()) return &drivers_;
  return IsNode() && options_.haproxy_socket.empty() ? nullptr : &haproxy_;
}

void HostObserver::Start() {
  if (IsNode()) units_.Start();
}

void HostObserver::SetWatch(const v1::Watch& watch) {
  for (ServerObserver* const observer : server_observers_) {
    std::vector<v1::WatchedServer> servers(watch.servers().begin(), watch.servers().end());
    std::erase_if(servers, [&](const v1::WatchedServer& server) { return ObserverOf(server) != observer; });
    observer->SetWatched(std::move(servers));
  }
  if (!IsNode()) return;
  cluster_.SetInterval(FromProto(watch.cluster_interval()));
  cib_watch_.Begin();
  log_watch_.Begin();
  resources_.clear();
  std::set<std::string> units(watch.other_units().begin(), watch.other_units().end());
  std::vector<PortObserver::WatchedPort> ports;
  std::vector<HealthObserver::Watched> health, next;
  for (const v1::WatchedResource& resource : watch.resources()) {
    resources_[resource.resource()] = resource;
    units.insert(resource.unit());
    for (const uint32_t port : resource.ports()) ports.push_back({resource.resource(), resource.unit(), port});
    health.push_back({.request = HealthRequestOf(resource), .interval = FromProto(resource.health_interval())});
    // This page has no interval: it is only requested when somebody wants to know.
    if (!resource.next_path().empty()) next.push_back({.request = ReadyForNextRequestOf(resource)});
  }
  units_.SetWatched(std::move(units));
  ports_.SetWatched(std::move(ports));
  health_.SetWatched(std::move(health));
  next_.SetWatched(std::move(next));
  arrivals_.SetWatch(watch);
  responses_.SetWatch(watch);
}

void HostObserver::Observe(const v1::Observe& what, std::function<void()> done) {
  const auto join = std::make_shared<AfterAll>(std::move(done));
  if (what.lb_servers()) {
    for (ServerObserver* const observer : server_observers_) observer->Read(join->Part());
  }
  if (!IsNode()) return join->Ready();
  if (what.arrivals()) PassOn(arrivals_.Read());
  if (what.responses()) PassOn(responses_.Read());
  if (what.cluster()) cluster_.ReadCluster(join->Part());
  if (what.cib()) cluster_.ReadCib(join->Part());
  if (what.units()) {
    units_.Read([this, read = join->Part()] {
      ports_.Read();
      read();
    });
  }
  if (what.applications()) units_.ReportApplications(ListenersByUnit(FindJavaProcesses()), join->Part());
  if (what.http()) health_.Read(join->Part());
  if (what.next()) next_.Read(join->Part());
  if (what.logs()) {
    for (const auto& [name, resource] : resources_) units_.ReadRecentLog(resource.unit(), join->Part());
  }
  join->Ready();
}

v1::HostReport HostObserver::Snapshot() const {
  v1::HostReport report;
  for (const auto& [name, unit] : units_.units()) *report.add_units() = unit;
  report.set_unit_list_error(units_.list_error());
  for (const auto& [key, port] : ports_.ports()) *report.add_ports() = port;
  for (auto& [resource, fact] : health_.facts()) *report.add_http() = fact;
  if (cluster_.cluster().has_observed_at()) *report.mutable_cluster() = cluster_.cluster();
  if (cluster_.cib().has_observed_at()) *report.mutable_cib() = cluster_.cib();
  for (const ServerObserver* const observer : server_observers_) {
    for (const v1::LbServerFact& server : observer->servers()) *report.add_lb_servers() = server;
  }
  *report.mutable_balancer() = addresses_.fact();
  MakeTextValid(&report);
  return report;
}

absl::StatusOr<std::unique_ptr<ApplicationClient>> HostObserver::OpenApplication(const v1::RunSmokeTest& test) {
  const auto found = resources_.find(test.resource());
  if (found == resources_.end() || found->second.health_port() == 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("this agent has no health port for resource ", test.resource(),
                     "; apply a description that includes this resource, and try again"));
  }
  ProbeRequest health = HealthRequestOf(found->second);
  health.addresses = SurroundingsOf(test.resource()).addresses;
  v1::HttpFact last_health = health_.facts()[test.resource()];
  if (test.port() != 0 && test.port() != health.port) {
    const auto port = ports_.ports().find({test.resource(), test.port()});
    if (port == ports_.ports().end()) {
      return absl::FailedPreconditionError(absl::StrCat("port ", test.port(), " is not one of the ports of ",
                                                        test.resource(), "; add it to ports in the description"));
    }
    health.port = test.port();
    health.addresses = AddressesToAsk(port->second);
    // The health page is on a management port, whose last answer says nothing about this one.
    last_health.Clear();
  }
  return std::make_unique<ProberClient>(probe_, std::move(health), last_health, test.default_host(),
                                        responses_.LeaveOutSmokeTest(test.resource()));
}

void HostObserver::ReadLogIfUnhealthy(const v1::HttpFact& http) {
  const auto resource = resources_.find(http.resource());
  if (resource == resources_.end() || http.healthy() != v1::ANSWER_NO) return;
  if (http.status() == 0) return units_.NoteMissingAnswer(resource->second.unit());
  units_.NoteFailingHealthCheck(resource->second.unit(), http.status());
}

void HostObserver::PassOn(v1::HostChange change) {
  MakeTextValid(&change);
  on_change_(std::move(change));
}

HealthObserver::Surroundings HostObserver::SurroundingsOf(const std::string& name) const {
  HealthObserver::Surroundings around;
  const auto found = resources_.find(name);
  if (found == resources_.end()) return around;
  const v1::WatchedResource& resource = found->second;
  if (const v1::UnitFact* const unit = units_.Find(resource.unit()); unit != nullptr && !unit->active_state().empty()) {
    around.unit_active = unit->active_state() == "active" ? v1::ANSWER_YES : v1::ANSWER_NO;
  }
  const auto port = ports_.ports().find({name, resource.health_port()});
  if (port != ports_.ports().end()) {
    around.port_bound = port->second.bound_by_unit();
    around.addresses = AddressesToAsk(port->second);
  }
  return around;
}

std::vector<std::string> AddressesToAsk(const v1::PortFact& port) {
  const bool has_own = std::any_of(port.listeners().begin(), port.listeners().end(),
                                   [](const v1::ListenerFact& one) { return one.owned_by_unit() == v1::ANSWER_YES; });
  std::vector<std::string> addresses;
  std::vector<std::string> loopback;
  for (const v1::ListenerFact& listener : port.listeners()) {
    if (has_own && listener.owned_by_unit() != v1::ANSWER_YES) continue;
    absl::string_view address = listener.address();
    // Java's sockets are of IPv6, also where they were given an IPv4 address.
    absl::ConsumePrefix(&address, "::ffff:");
    if (address == "0.0.0.0") {
      Add("127.0.0.1", &loopback);
    } else if (address == "::") {
      Add("127.0.0.1", &loopback);
      Add("::1", &loopback);
    } else {
      Add(std::string(address), IsLoopback(address) ? &loopback : &addresses);
    }
  }
  for (std::string& address : loopback) Add(std::move(address), &addresses);
  return addresses;
}

}  // namespace jettyfleet
