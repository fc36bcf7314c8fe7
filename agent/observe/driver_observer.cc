#include "agent/observe/driver_observer.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/observe/after_all.h"
#include "common/balancer_driver.h"
#include "common/clock.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kDriverInterval = absl::Seconds(5);
// The coordinator asks five times a second during a drain, which is too often for a program that calls a remote API.
constexpr absl::Duration kDriverPause = absl::Milliseconds(500);
// Drivers are asked to answer within 2 s. One that used to be quick holds up the other backends for at most this long.
constexpr absl::Duration kDriverPatience = absl::Seconds(3);

void CallAll(std::vector<std::function<void()>>* callbacks) {
  for (const std::function<void()>& done : std::exchange(*callbacks, {})) done();
}

// Gives the watched server its node among `servers`, or adds it with the reason why it is not there.
void MarkWatched(const v1::WatchedServer& watched, const absl::StatusOr<std::vector<v1::LbServerFact>>& listed,
                 std::vector<v1::LbServerFact>* servers) {
  auto fact = absl::c_find_if(*servers, [&watched](const v1::LbServerFact& server) {
    return server.backend() == watched.backend() && server.server() == watched.server();
  });
  if (fact == servers->end()) {
    fact = servers->emplace(fact);
    fact->set_backend(watched.backend());
    fact->set_server(watched.server());
    fact->set_error(listed.ok() ? ServerNotListed(watched.backend(), watched.server(), *listed)
                                : std::string(listed.status().message()));
  }
  fact->set_node(watched.node());
}

}  // namespace

DriverObserver::DriverObserver(Loop& loop, ProcessRunner& processes, DriverDirectories directories,
                               std::function<void(v1::HostChange)> on_change)
    : loop_(loop), processes_(processes), directories_(std::move(directories)), on_change_(std::move(on_change)) {}

void DriverObserver::SetWatched(std::vector<v1::WatchedServer> servers) {
  for (auto& [name, backend] : backends_) backend.watched.clear();
  for (v1::WatchedServer& server : servers) {
    Backend& backend = backends_[server.backend()];
    backend.name = server.backend();
    backend.watched.push_back(std::move(server));
  }
  Read([] {});
}

void DriverObserver::Read(std::function<void()> done) {
  const auto all = std::make_shared<AfterAll>(std::move(done));
  for (auto& [name, backend] : backends_) {
    if (backend.watched.empty() && backend.servers.empty() && !backend.is_running) continue;
    if (backend.is_hanging) continue;
    backend.awaiting_next_run.push_back(all->Part());
    if (!backend.is_running) RunAfterPause(backend);
  }
  all->Ready();
}

void DriverObserver::RunAfterPause(Backend& backend) {
  const absl::Duration pause = backend.last_ended + kDriverPause - SystemClock().MonotonicNow();
  backend.timer = loop_.After(std::max(pause, absl::ZeroDuration()), [this, &backend] { Run(backend); });
}

void DriverObserver::Run(Backend& backend) {
  backend.is_running = true;
  backend.awaiting_this_run = std::exchange(backend.awaiting_next_run, {});
  if (backend.watched.empty()) return OnEnded(backend, std::vector<v1::LbServerFact>());
  const absl::StatusOr<std::vector<std::string>> command = DriverCommand(directories_, backend.name, "status");
  if (!command.ok()) return OnEnded(backend, command.status());
  if (!backend.is_slow && !backend.is_hanging && HasOtherBackends(backend)) {
    backend.timer = loop_.After(kDriverPatience, [this, &backend] { OnHanging(backend); });
  }
  const absl::Duration began = SystemClock().MonotonicNow();
  processes_.Run({.argv = *command, .timeout = kDriverStatusTimeout},
                 [this, &backend, began](const CommandResult& result) {
                   backend.is_slow |= result.Worked() && SystemClock().MonotonicNow() - began > kDriverPatience / 2;
                   OnEnded(backend, ParseDriverStatus(backend.name, result));
                 });
}

void DriverObserver::OnHanging(Backend& backend) {
  backend.is_hanging = true;
  Publish(backend,
          absl::DeadlineExceededError(absl::StrCat("driver ", DriverOf(backend.name), ": it has not answered for ",
                                                   absl::FormatDuration(kDriverPatience))));
  CallAll(&backend.awaiting_this_run);
  CallAll(&backend.awaiting_next_run);
}

void DriverObserver::OnEnded(Backend& backend, const Listing& listed) {
  // A run that began before requests were answered without it would make them look fresher than they are.
  const bool is_outdated = backend.is_hanging && listed.ok();
  backend.is_running = false;
  backend.is_hanging = absl::IsDeadlineExceeded(listed.status());
  backend.last_ended = SystemClock().MonotonicNow();
  if (!is_outdated) Publish(backend, listed);
  if (backend.is_hanging) CallAll(&backend.awaiting_next_run);
  backend.timer.reset();
  if (is_outdated || !backend.awaiting_next_run.empty()) {
    RunAfterPause(backend);
  } else if (!backend.servers.empty()) {
    backend.timer = loop_.After(
        kDriverInterval, [this, &backend] { Run(backend); }, kDriverInterval / 10);
  }
  CallAll(&backend.awaiting_this_run);
}

void DriverObserver::Publish(Backend& backend, const Listing& listed) {
  const std::vector<v1::LbServerFact> before = std::exchange(backend.servers, {});
  if (listed.ok() && !backend.watched.empty()) backend.servers = *listed;
  for (const v1::WatchedServer& watched : backend.watched) MarkWatched(watched, listed, &backend.servers);
  const absl::Duration now = SystemClock().MonotonicNow();
  const auto counts_before = std::exchange(backend.request_counts, {});
  for (v1::LbServerFact& fact : backend.servers) {
    *fact.mutable_observed_at() = ToProto(absl::Now());
    if (!fact.has_last_request_s()) continue;
    const auto count = counts_before.find(fact.server());
    const bool is_unchanged = count != counts_before.end() && count->second.first == fact.total_requests();
    const absl::Duration since = is_unchanged ? count->second.second : now;
    backend.request_counts[fact.server()] = {fact.total_requests(), since};
    fact.set_last_request_s(static_cast<int32_t>(absl::ToInt64Seconds(now - since)));
  }
  servers_.clear();
  for (const auto& [name, each] : backends_) servers_.insert(servers_.end(), each.servers.begin(), each.servers.end());
  v1::HostChange change = ChangeOfServers(before, backend.servers, !backend.awaiting_this_run.empty());
  if (change.ByteSizeLong() > 0) on_change_(std::move(change));
}

bool DriverObserver::HasOtherBackends(const Backend& backend) const {
  return absl::c_any_of(backends_, [&backend](const auto& other) {
    return DriverOf(other.first) != DriverOf(backend.name) && !other.second.watched.empty();
  });
}

}  // namespace jettyfleet
