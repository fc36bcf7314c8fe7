#include "agent/observe/arrival_observer.h"

#include "absl/algorithm/container.h"
#include "absl/time/clock.h"
#include "common/clock.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

// The kernel keeps a few hundred packets. They are fetched often, so that a flood does not leave gaps in the log.
constexpr absl::Duration kCollectInterval = absl::Milliseconds(100);
constexpr absl::Duration kWatchAfterRead = absl::Seconds(15);

}  // namespace

void ArrivalObserver::SetWatch(const v1::Watch& watch) {
  std::map<std::string, std::set<uint16_t>> ports;
  for (const v1::WatchedResource& resource : watch.resources()) {
    ports[resource.resource()].insert(resource.ports().begin(), resource.ports().end());
  }
  if (std::exchange(ports_, ports) != ports) watching_.clear();
}

v1::HostChange ArrivalObserver::Read() {
  if (!collecting_.has_value()) collecting_.emplace(loop_, kCollectInterval, [this] { Collect(); });
  stop_ = loop_.After(kWatchAfterRead, [this] {
    collecting_.reset();
    watching_.clear();
  });
  Collect();
  v1::HostChange change;
  for (const auto& [resource, ports] : ports_) {
    const absl::StatusOr<v1::ArrivalFact> read = ReadResource(resource, ports);
    v1::ArrivalFact* const fact = change.add_arrivals();
    if (read.ok()) *fact = *read;
    fact->set_resource(resource);
    fact->set_error(std::string(read.status().message()));
  }
  return change;
}

absl::StatusOr<v1::ArrivalFact> ArrivalObserver::ReadResource(const std::string& resource,
                                                              const std::set<uint16_t>& ports) {
  if (!watching_.contains(resource)) {
    absl::StatusOr<TcpTap> tap = TcpTap::Open(ports);
    if (!tap.ok()) return tap.status();
    watching_.emplace(resource, Watching{*std::move(tap), SystemClock().MonotonicNow(), {}});
  }
  Watching& watching = watching_.at(resource);
  const absl::Duration watched_for = SystemClock().MonotonicNow() - watching.since;
  const absl::Time now = absl::Now();
  const auto connections = CountBusyConnections(node_, resource, ports);
  if (!connections.ok()) return connections.status();
  v1::ArrivalFact fact = watching.log.Report(now, *connections);
  *fact.mutable_watched_for() = ToProto(watched_for);
  return fact;
}

void ArrivalObserver::Collect() {
  for (auto& [resource, watching] : watching_) {
    for (const TcpArrival& arrival : watching.tap.Read()) {
      watching.protocols.emplace(arrival.port, arrival.protocol);
      if (!node_.is_own_address(arrival.peer)) watching.log.Add(arrival);
    }
  }
}

bool ArrivalObserver::GetsPlainHttp(uint16_t port) const {
  return absl::c_any_of(watching_, [port](const auto& entry) {
    return entry.second.protocols.contains({port, TcpArrival::Protocol::kPlainHttp1}) &&
           !entry.second.protocols.contains({port, TcpArrival::Protocol::kTlsOrHttp2});
  });
}

}  // namespace jettyfleet
