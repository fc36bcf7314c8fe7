#include "agent/observe/lb_observer.h"

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "agent/haproxy/admin_socket.h"
#include "agent/sockets/listeners.h"
#include "common/haproxy/server_state.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kAnswerTimeout = absl::Seconds(2);
constexpr std::size_t kMostUnmapped = 256;
constexpr std::size_t kMostNamed = 10;

bool SameFact(v1::LbServerFact a, v1::LbServerFact b) {
  for (v1::LbServerFact* const fact : {&a, &b}) {
    // What changes by itself all the time is not a change worth telling.
    fact->clear_observed_at();
    fact->clear_check_age_s();
    fact->clear_total_requests();
    fact->clear_current_sessions();
    fact->clear_cumulative_sessions();
    fact->clear_last_request_s();
    fact->clear_clients();
    fact->clear_clients_before();
    fact->clear_recent_requests();
  }
  return a.SerializeAsString() == b.SerializeAsString();
}

// And what there is instead: the backend's servers, or the backends.
std::string NotThere(const v1::WatchedServer& watched, const std::vector<v1::LbServerFact>& found) {
  std::set<std::string> backends;
  std::set<std::string> servers;
  for (const v1::LbServerFact& server : found) {
    backends.insert(server.backend());
    if (server.backend() == watched.backend()) servers.insert(server.server());
  }
  const bool has_backend = !servers.empty();
  std::set<std::string>& there = has_backend ? servers : backends;
  const bool are_all = there.size() <= kMostNamed;
  while (there.size() > kMostNamed) there.erase(std::prev(there.end()));
  return absl::StrCat("HAProxy has no ", has_backend ? "server " : "backend ", watched.backend(),
                      has_backend ? absl::StrCat("/", watched.server()) : "", "; it has ",
                      there.empty() ? std::string("none") : absl::StrJoin(there, ", "),
                      are_all ? "" : " and more");
}

void AddConfigured(const HaproxyConfiguration& configuration, v1::LbServerFact* fact) {
  const auto found = configuration.backends.find(fact->backend());
  if (found == configuration.backends.end()) return;
  const HaproxyBackend& backend = found->second;
  fact->mutable_check_headers()->insert(backend.check_headers.begin(), backend.check_headers.end());
  const auto own = backend.user_timeouts.find(fact->server());
  *fact->mutable_user_timeout() =
      ToProto(own == backend.user_timeouts.end() ? backend.default_user_timeout : own->second);
  *fact->mutable_server_timeout() = ToProto(backend.server_timeout);
  fact->set_requests_survive_maint(!backend.shuts_down_sessions);
}

// In less time chance alone makes many errors of few.
constexpr absl::Duration kShortest = absl::Minutes(1);

// Counts that have fallen have begun anew: HAProxy was reloaded, or they were cleared.
bool FollowsFrom(const v1::ClientCount& now, const v1::ClientCount& before) {
  return now.requests() >= before.requests() && now.errors() >= before.errors() &&
         now.backend_requests() >= before.backend_requests() && now.backend_errors() >= before.backend_errors();
}

}  // namespace

LbObserver::LbObserver(Loop& loop, std::string socket, std::function<void(v1::HostChange)> on_change,
                       absl::Duration interval)
    : loop_(loop), socket_(loop, std::move(socket)), on_change_(std::move(on_change)), interval_(interval) {}

void LbObserver::SetWatched(std::vector<v1::WatchedServer> servers) {
  watched_ = std::move(servers);
  servers_.clear();
  next_.reset();
  if (!watched_.empty()) return Read([] {});
  v1::HostChange change;
  AddGone({}, &change);
  if (change.lb_servers_gone_size() > 0) on_change_(std::move(change));
}

void LbObserver::Read(std::function<void()> done) {
  if (watched_.empty()) return done();
  readings_.Request(std::move(done));
}

void LbObserver::Begin() {
  socket_.Ask("show info", kAnswerTimeout, [this](absl::StatusOr<std::string> text) { TakeInfo(std::move(text)); });
}

void LbObserver::TakeInfo(absl::StatusOr<std::string> text) {
  const absl::Status one_process = text.ok() ? CheckOneProcess(*text) : text.status();
  if (!one_process.ok()) return End(std::string(one_process.message()), {});
  if (const pid_t pid = AnsweringProcess(*text); std::exchange(answering_, pid) != pid) {
    earlier_ = OthersOfProgram(pid);
    configuration_ = ReadHaproxyConfigurationOf(pid).value_or(HaproxyConfiguration());
  }
  socket_.Ask("show stat", kAnswerTimeout, [this](absl::StatusOr<std::string> csv) { TakeStat(std::move(csv)); });
}

void LbObserver::TakeStat(absl::StatusOr<std::string> csv) {
  if (!csv.ok()) return End(std::string(csv.status().message()), {});
  absl::StatusOr<std::vector<v1::LbServerFact>> found = ParseShowStat(*csv);
  if (!found.ok()) return End(std::string(found.status().message()), {});
  socket_.Ask("show servers state", kAnswerTimeout,
              [this, found = *std::move(found)](absl::StatusOr<std::string> text) mutable {
                TakeStates(std::move(found), std::move(text));
              });
}

void LbObserver::TakeStates(std::vector<v1::LbServerFact> found, absl::StatusOr<std::string> text) {
  if (!text.ok()) return End(std::string(text.status().message()), {});
  if (const absl::Status read = ReadAdminStates(*text, &found); !read.ok()) return End(std::string(read.message()), {});
  moved_.Add(absl::Now(), &found);
  if (const absl::Status added = AddEarlier(&found); !added.ok()) return End(std::string(added.message()), {});
  for (v1::LbServerFact& fact : found) {
    fact.set_server_state(ReadServerState(fact));
    fact.set_is_down(ReadIsDown(fact));
    AddConfigured(configuration_, &fact);
  }
  End("", found);
}

absl::Status LbObserver::AddEarlier(std::vector<v1::LbServerFact>* found) {
  std::set<uint16_t> ports;
  for (const v1::LbServerFact& fact : *found) ports.insert(static_cast<uint16_t>(fact.port()));
  const auto left = LeftConnections(ports, &earlier_);
  if (!left.ok()) return left.status();
  for (v1::LbServerFact& fact : *found) {
    const auto held = left->find({fact.address(), fact.port()});
    if (held != left->end()) fact.set_current_sessions(fact.current_sessions() + held->second);
  }
  return absl::OkStatus();
}

void LbObserver::End(const std::string& error, const std::vector<v1::LbServerFact>& found) {
  v1::HostChange change;
  std::vector<v1::LbServerFact> now;
  for (const v1::WatchedServer& watched : watched_) {
    v1::LbServerFact fact;
    fact.set_backend(watched.backend());
    fact.set_server(watched.server());
    fact.set_error(error.empty() ? NotThere(watched, found) : error);
    for (const v1::LbServerFact& server : found) {
      if (server.backend() == watched.backend() && server.server() == watched.server()) fact = server;
    }
    fact.set_node(watched.node());
    now.push_back(std::move(fact));
  }
  AddUnmapped(found, &now);
  clients_.Add(absl::Now(), &now);
  for (v1::LbServerFact& fact : now) {
    *fact.mutable_observed_at() = ToProto(absl::Now());
    bool known = false;
    for (const v1::LbServerFact& earlier : servers_) known |= SameFact(earlier, fact);
    if (!known || readings_.is_requested()) *change.add_lb_servers() = fact;
  }
  // What HAProxy does not say is unknown, and not gone.
  if (error.empty()) AddGone(now, &change);
  for (const v1::LbServerFact& fact : change.lb_servers()) passed_on_.emplace(fact.backend(), fact.server());
  servers_ = std::move(now);
  if (change.lb_servers_size() + change.lb_servers_gone_size() > 0) on_change_(std::move(change));
  readings_.End();
  ScheduleNext();
}

void LbObserver::AddGone(const std::vector<v1::LbServerFact>& now, v1::HostChange* change) {
  std::set<std::pair<std::string, std::string>> present;
  for (const v1::LbServerFact& fact : now) present.emplace(fact.backend(), fact.server());
  for (auto passed_on = passed_on_.begin(); passed_on != passed_on_.end();) {
    if (present.contains(*passed_on)) {
      ++passed_on;
      continue;
    }
    v1::LbServerFact* const gone = change->add_lb_servers_gone();
    gone->set_backend(passed_on->first);
    gone->set_server(passed_on->second);
    passed_on = passed_on_.erase(passed_on);
  }
}

void LbObserver::AddUnmapped(const std::vector<v1::LbServerFact>& found, std::vector<v1::LbServerFact>* now) const {
  std::size_t unmapped = 0;
  std::set<std::pair<std::string, uint32_t>> ends;  // addresses and ports of what is watched
  for (const v1::LbServerFact& fact : *now) {
    if (!fact.address().empty()) ends.emplace(fact.address(), fact.port());
  }
  for (const v1::LbServerFact& server : found) {
    bool backend_watched = false;
    bool server_watched = false;
    for (const v1::WatchedServer& watched : watched_) {
      if (server.backend() != watched.backend()) continue;
      backend_watched = true;
      server_watched |= server.server() == watched.server();
    }
    // Clients of a backend that nobody described get to the same instances.
    const bool concerns_us = backend_watched || ends.contains({server.address(), server.port()});
    if (!concerns_us || server_watched || unmapped++ >= kMostUnmapped) continue;
    now->push_back(server);
  }
}

void LbObserver::ScheduleNext() {
  if (watched_.empty()) return;
  next_ = loop_.After(
      interval_, [this] { readings_.Begin(); }, interval_ / 10);
}

const ClientHistory::Count& ClientHistory::Worst(const std::deque<Count>& counts, absl::Time now,
                                                 const v1::ClientCount& clients) {
  const Count* worst = &counts.front();
  double most = 0;
  for (const Count& count : counts) {
    const uint64_t requests = clients.backend_requests() - count.clients.backend_requests();
    const uint64_t errors = clients.backend_errors() - count.clients.backend_errors();
    if (now - count.at < kShortest || requests == 0) continue;
    const double share = static_cast<double>(errors) / static_cast<double>(requests);
    if (share <= most) continue;
    most = share;
    worst = &count;
  }
  return *worst;
}

v1::RecentRequests ClientHistory::LastMinute(const std::deque<Count>& counts, absl::Time now,
                                             const v1::ClientCount& clients) {
  const Count& start = *absl::c_min_element(counts, [wanted = now - absl::Minutes(1)](const Count& a, const Count& b) {
    return absl::AbsDuration(a.at - wanted) < absl::AbsDuration(b.at - wanted);
  });
  v1::RecentRequests recent;
  *recent.mutable_period() = ToProto(now - start.at);
  recent.set_requests(clients.backend_requests() - start.clients.backend_requests());
  recent.set_errors(clients.backend_errors() - start.clients.backend_errors());
  return recent;
}

void ClientHistory::Add(absl::Time now, std::vector<v1::LbServerFact>* facts) {
  auto earlier = std::exchange(counts_, {});
  for (v1::LbServerFact& fact : *facts) {
    if (!fact.has_clients()) continue;
    const std::pair<std::string, std::string> key(fact.backend(), fact.server());
    std::deque<Count>& counts = counts_[key];
    counts = std::move(earlier[key]);
    const bool goes_on =
        !counts.empty() && now >= counts.back().at && FollowsFrom(fact.clients(), counts.back().clients);
    if (!goes_on) counts.clear();
    while (!counts.empty() && now - counts.front().at > kLooksBack) counts.pop_front();
    if (!counts.empty()) *fact.mutable_clients_before() = Worst(counts, now, fact.clients()).clients;
    if (!counts.empty() && !fact.passes_connections_on()) {
      *fact.mutable_recent_requests() = LastMinute(counts, now, fact.clients());
    }
    if (counts.empty() || now - counts.back().at >= kCountsEvery) counts.push_back({now, fact.clients()});
  }
}

}  // namespace jettyfleet
