#include "coordinator/server/agent/agent_desk.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/obedience.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/health_request.h"
#include "coordinator/fleet/host_news.h"
#include "coordinator/limits/time_limits.h"

namespace jettyfleet {
namespace {

constexpr uint32_t kProtocol = 1;
constexpr absl::Duration kHeartbeat = absl::Seconds(5);
// A request to observe is sent again once its answer is this late.
constexpr absl::Duration kObserveGrace = absl::Seconds(2);
// An agent gives systemd 5 s to answer.
constexpr absl::Duration kSearchTimeout = absl::Seconds(6);

// Everything that `wanted` asks for is asked for by `under_way` too.
bool Covers(const v1::Observe& under_way, const v1::Observe& wanted) {
  return (under_way.cluster() || !wanted.cluster()) && (under_way.cib() || !wanted.cib()) &&
         (under_way.units() || !wanted.units()) && (under_way.http() || !wanted.http()) &&
         (under_way.lb_servers() || !wanted.lb_servers()) && (under_way.next() || !wanted.next()) &&
         (under_way.arrivals() || !wanted.arrivals()) && (under_way.responses() || !wanted.responses()) &&
         (under_way.logs() || !wanted.logs());
}

bool AsksApplication(const v1::Observe& observe) { return observe.http() || observe.next(); }

v1::Watch WatchOf(Registry& registry, const HostKey& key) {
  v1::Watch watch = registry.WatchFor(key);
  const ClusterView* const cluster = key.is_load_balancer() ? nullptr : registry.Find(key.cluster);
  if (cluster != nullptr) AddHealthRequests(*cluster, &watch);
  return watch;
}

// Such an agent reconnects after 22 s without a message. Its record of a lease can outlast the operation, as when the
// next DC has ended the standby that this node had begun.
bool HasLeaseThatEndsInSilence(Registry& registry, const HostKey& key) {
  const HostView& host =
      key.is_load_balancer() ? registry.load_balancers().at(key.host) : registry.Find(key.cluster)->nodes.at(key.host);
  return std::ranges::any_of(host.report.leases(), &v1::LeaseFact::ends_in_silence);
}

// HAProxy's checks say something else than is known: the nodes' agents have to say it as well.
template <typename Servers>
bool ChecksOtherwise(const HostView* balancer, const Servers& servers) {
  return std::any_of(servers.begin(), servers.end(), [balancer](const v1::LbServerFact& server) {
    const v1::LbServerFact* const known =
        balancer == nullptr ? nullptr : FindServer(*balancer, server.backend(), server.server());
    const std::map<std::string, std::string> now(server.check_headers().begin(), server.check_headers().end());
    return known == nullptr ? !now.empty()
                            : now != std::map<std::string, std::string>(known->check_headers().begin(),
                                                                        known->check_headers().end());
  });
}

// A snapshot or a change, in which an agent that could not ask as described is named.
template <typename News>
News Judged(Registry& registry, const HostKey& key, News news) {
  const ClusterView* const cluster = key.is_load_balancer() ? nullptr : registry.Find(key.cluster);
  if (cluster == nullptr) return news;
  NameOldAgent(cluster->description, key.host, news.mutable_http());
  NameOldAgentInReadyForNext(cluster->description, key.host, news.mutable_next());
  return news;
}

// The answer to an action that has none.
v1::ActionResult Unanswered(const std::string& action_id, const std::string& why) {
  v1::ActionResult result;
  result.set_action_id(action_id);
  result.set_outcome(v1::ActionResult::OUTCOME_TIMED_OUT);
  result.set_message(why);
  return result;
}

}  // namespace

void AgentDesk::Start() { Heartbeat(); }

absl::Status AgentDesk::OnHello(const std::shared_ptr<AgentSession>& session, const Identity& caller,
                                const v1::Hello& hello) {
  const bool is_balancer = caller.role == Role::kLb;
  if (!is_balancer && caller.role != Role::kAgent) return absl::PermissionDeniedError("only agents may open a session");
  if (hello.host() != caller.name || hello.cluster() != caller.cluster) {
    return absl::PermissionDeniedError(absl::StrCat(
        "the agent identifies itself as ", hello.cluster(), "/", hello.host(), ", but its certificate was issued to ",
        caller.cluster, "/", caller.name, "; give the agent its own certificate"));
  }
  if (hello.kind() != (is_balancer ? v1::Hello::KIND_LOAD_BALANCER : v1::Hello::KIND_NODE)) {
    return absl::PermissionDeniedError(
        "the certificate is for another kind of agent; give the agent its own certificate");
  }
  if (hello.protocol_min() > kProtocol || hello.protocol_max() < kProtocol) {
    return absl::FailedPreconditionError(absl::StrCat("the agent speaks protocol ", hello.protocol_min(), " to ",
                                                      hello.protocol_max(), ", but this coordinator speaks protocol ",
                                                      kProtocol, "; upgrade the older of the two"));
  }
  const HostKey key{caller.cluster, caller.name};
  if (!Obeys(hello.obeyed_coordinator(), hello.highest_epoch(), coordinator_uuid_, registry_.epoch())) {
    NoteRefusal(key, hello.highest_epoch());
    return absl::FailedPreconditionError(absl::StrCat(
        "the agent refuses this coordinator (epoch ", registry_.epoch(), "): the agent has already accepted ",
        hello.obeyed_coordinator().empty() ? "another coordinator" : hello.obeyed_coordinator(), " up to epoch ",
        hello.highest_epoch(), "; `jettyfleet status` says what to do"));
  }
  if (const auto old = peers_.find(key); old != peers_.end()) {
    if (old->second.boot_id == hello.boot_id() && old->second.restart_sequence > hello.restart_sequence()) {
      return absl::AlreadyExistsError(absl::StrCat("a newer agent process on ", key.host, " is connected"));
    }
    old->second.session->Close(absl::AbortedError("a newer connection from this host took over"));
    DropPeer(key);
  }
  const absl::Time now = clock_.WallNow();
  const auto peer = peers_.emplace(key, Peer{session, hello.boot_id(), hello.restart_sequence(),
                                             next_turn_++ % turns_.size(), Pulse(clock_.MonotonicNow())});
  turns_[peer.first->second.turn].insert(&*peer.first);
  keys_[session.get()] = key;
  registry_.Connected(key, hello, now, session->certificate_ends_at());
  v1::CoordinatorMessage message;
  v1::Welcome* const welcome = message.mutable_welcome();
  welcome->set_protocol(kProtocol);
  welcome->set_coordinator(coordinator_uuid_);
  welcome->set_epoch(registry_.epoch());
  *welcome->mutable_heartbeat() = ToProto(kHeartbeat);
  welcome->set_knows_enabled_servers(true);
  session->Send(std::move(message));
  PushWatch(key, peer.first->second);
  const std::string news = arrivals_[key].OnConnected(
      hello.boot_id(), absl::StrCat("agent connected (", hello.version(), ", start ", hello.restart_sequence(), ")"),
      clock_.MonotonicNow());
  if (!news.empty()) Event(key, news);
  return absl::OkStatus();
}

void AgentDesk::OnMessage(const std::shared_ptr<AgentSession>& session, const v1::AgentMessage& message) {
  const HostKey* const known = KeyOf(session.get());
  if (known == nullptr) return;
  const HostKey key = *known;
  Peer& peer = peers_.at(key);
  const absl::Time now = clock_.WallNow();
  peer.pulse.Heard(clock_.MonotonicNow());
  switch (message.kind_case()) {
    case v1::AgentMessage::kSnapshot: {
      peer.has_reported = true;
      registry_.TakeSnapshot(key, Judged(registry_, key, message.snapshot()), now);
      NoteStarts(key, message.snapshot().http(), /*is_first=*/true);
      if (ChecksOtherwise(nullptr, message.snapshot().lb_servers())) PushWatchesTo(registry_.ClustersOf(key));
      // Facts that a gate may believe come from a question that was asked after the gate began; ask the first now.
      v1::Observe all;
      all.set_units(true);
      all.set_http(true);
      all.set_cluster(!key.is_load_balancer());
      all.set_cib(!key.is_load_balancer());
      all.set_lb_servers(true);
      Observe(key.cluster, key.host, all);
      break;
    }
    case v1::AgentMessage::kChange: {
      if (TakeApplications(key, message.change())) return;
      ReportDifferences(key, message.change());
      const bool checks_otherwise =
          ChecksOtherwise(registry_.FindBalancer(key.cluster, key.host), message.change().lb_servers());
      registry_.TakeChange(key, Judged(registry_, key, message.change()), now);
      NoteStarts(key, message.change().http(), /*is_first=*/false);
      if (checks_otherwise) PushWatchesTo(registry_.ClustersOf(key));
      break;
    }
    case v1::AgentMessage::kResult:
      Answer(key, message.result());
      break;
    case v1::AgentMessage::kObserveDone: {
      const auto asked = peer.observing.find(message.observe_done().id());
      if (asked == peer.observing.end()) return OnSearched(key, message.observe_done().id());
      registry_.TakeObserved(key, asked->second.observe, asked->second.sent_at, now);
      peer.observing.erase(asked);
      break;
    }
    case v1::AgentMessage::kPong:
      registry_.TakeObserved(key, v1::Observe(), now, now);
      return;
    case v1::AgentMessage::kHello:
    case v1::AgentMessage::KIND_NOT_SET:
      return session->Close(
          absl::InvalidArgumentError("the agent sent a message of an unknown type, or a second handshake (hello)"));
  }
  Changed(key);
}

void AgentDesk::OnClosed(const std::shared_ptr<AgentSession>& session) {
  const HostKey* const known = KeyOf(session.get());
  if (known == nullptr) return;
  const HostKey key = *known;
  const bool has_reported = peers_.at(key).has_reported;
  DropPeer(key);
  // An agent before version 0.2 does not say that it has obeyed another coordinator: it goes when it is greeted.
  if (!has_reported && registry_.epoch() < kFirstEpochOfClock) return NoteRefusal(key, kFirstEpochOfClock);
  if (arrivals_[key].told()) Event(key, "agent disconnected; the state of its host is unknown until it reconnects");
  Changed(key);
}

void AgentDesk::NoteRefusal(const HostKey& key, uint64_t epoch) {
  // It tries again every five seconds.
  if (!registry_.Refused(key, epoch, clock_.WallNow())) return;
  LogWarning(
      absl::StrCat(key.cluster, key.cluster.empty() ? "" : "/", key.host,
                   ": its agent has accepted a newer coordinator, and refuses this one; `jettyfleet status` says "
                   "what to "
                   "do"));
  Changed(key);
}

void AgentDesk::DropPeer(const HostKey& key) {
  const auto found = peers_.find(key);
  turns_[found->second.turn].erase(&*found);
  Peer peer = std::move(found->second);
  peers_.erase(found);
  keys_.erase(peer.session.get());
  registry_.Disconnected(key, clock_.WallNow());
  for (const auto& [id, done] : peer.acting) {
    done(Unanswered(id, absl::StrCat("the agent on ", key.host, " disconnected before it answered; outcome unknown")));
  }
}

bool AgentDesk::Ask(const std::string& cluster, const std::string& host, const v1::Action& action,
                    absl::Duration patience, Answered done) {
  const auto found = Find(cluster, host);
  if (found == nullptr) return false;
  auto& [key, peer] = *found;
  peer.acting[action.id()] = std::move(done);
  v1::CoordinatorMessage message;
  *message.mutable_action() = action;
  peer.session->Send(std::move(message));
  if (patience == absl::InfiniteDuration()) return true;
  core_.PostAfter(patience, [this, key = key, id = action.id(), patience] {
    const auto asked = peers_.find(key);
    if (asked == peers_.end() || !asked->second.acting.contains(id)) return;
    Answer(key, Unanswered(id, absl::StrCat("the agent on ", key.host, " did not answer within ",
                                            absl::FormatDuration(patience))));
    Changed(key);
  });
  return true;
}

void AgentDesk::Answer(const HostKey& key, const v1::ActionResult& result) {
  // Taken out first: whoever is answered may ask for more.
  const auto asked = peers_.at(key).acting.extract(result.action_id());
  if (!asked.empty()) asked.mapped()(result);
}

void AgentDesk::Observe(const std::string& cluster, const std::string& host, v1::Observe observe) {
  const auto found = Find(cluster, host);
  if (found == nullptr) return;
  const ClusterView* const view = registry_.Find(cluster);
  const absl::Duration usual = LimitsFor({}, {}).observation;
  const absl::Duration slowest = view == nullptr ? usual : LimitsFor(view->description, {}).observation;
  if (slowest > usual && AsksApplication(observe)) {
    // An application that hangs must not hold up the other facts for a long health timeout.
    v1::Observe pages;
    pages.set_http(observe.http());
    pages.set_next(observe.next());
    SendObserve(pages, slowest, &found->second);
    observe.clear_http();
    observe.clear_next();
    if (Covers(v1::Observe(), observe)) return;
  }
  SendObserve(std::move(observe), usual, &found->second);
}

void AgentDesk::SendObserve(v1::Observe observe, absl::Duration takes, Peer* peer) {
  const absl::Time now = clock_.WallNow();
  for (auto asked = peer->observing.begin(); asked != peer->observing.end();) {
    if (now - asked->second.sent_at > asked->second.timeout) {
      asked = peer->observing.erase(asked);
      continue;
    }
    if (Covers(asked->second.observe, observe)) return;
    ++asked;
  }
  observe.set_id(next_observe_id_++);
  peer->observing[observe.id()] = {observe, now, takes + kObserveGrace};
  v1::CoordinatorMessage message;
  *message.mutable_observe() = observe;
  peer->session->Send(std::move(message));
}

void AgentDesk::FindApplications(const std::string& cluster, std::function<void(const JavaUnits&)> done) {
  const ClusterView& view = *registry_.Find(cluster);
  const uint64_t id = next_observe_id_++;
  Search& search = searches_[id] = {cluster, {}, {}, std::move(done)};
  v1::CoordinatorMessage message;
  message.mutable_observe()->set_id(id);
  message.mutable_observe()->set_units(true);
  message.mutable_observe()->set_applications(true);
  for (const auto& [node, host] : view.nodes) {
    const auto peer = peers_.find({cluster, node});
    if (peer == peers_.end()) continue;
    search.awaited_nodes.insert(node);
    peer->second.session->Send(message);
  }
  if (search.awaited_nodes.empty()) return EndSearch(id);
  core_.PostAfter(kSearchTimeout, [this, id] { EndSearch(id); });
}

bool AgentDesk::TakeApplications(const HostKey& key, const v1::HostChange& change) {
  if (change.units().empty() || change.units(0).java_listeners().empty()) return false;
  for (auto& [id, search] : searches_) {
    if (search.cluster != key.cluster || !search.awaited_nodes.contains(key.host)) continue;
    std::map<std::string, v1::UnitFact>& units = search.found[key.host];
    units.clear();
    for (const v1::UnitFact& unit : change.units()) units[unit.unit()] = unit;
  }
  return true;
}

void AgentDesk::OnSearched(const HostKey& key, uint64_t id) {
  const auto entry = searches_.find(id);
  if (entry == searches_.end()) return;
  Search& search = entry->second;
  if (search.cluster != key.cluster || search.awaited_nodes.erase(key.host) == 0) return;
  search.found.try_emplace(key.host);
  if (search.awaited_nodes.empty()) EndSearch(id);
}

void AgentDesk::EndSearch(uint64_t id) {
  const auto search = searches_.extract(id);
  if (!search.empty()) search.mapped().done(search.mapped().found);
}

void AgentDesk::MoveBack(absl::Duration by) {
  for (auto& [key, peer] : peers_) {
    for (auto& [id, asked] : peer.observing) asked.sent_at -= by;
  }
}

void AgentDesk::PushWatches() {
  for (const auto& [key, peer] : peers_) PushWatch(key, peer);
}

void AgentDesk::PushWatchesTo(const std::vector<std::string>& clusters) {
  for (const auto& [key, peer] : peers_) {
    if (std::find(clusters.begin(), clusters.end(), key.cluster) != clusters.end()) PushWatch(key, peer);
  }
}

void AgentDesk::PushWatch(const HostKey& key, const Peer& peer) {
  v1::CoordinatorMessage message;
  *message.mutable_watch() = WatchOf(registry_, key);
  peer.session->Send(std::move(message));
}

const HostKey* AgentDesk::KeyOf(const AgentSession* session) const {
  const auto found = keys_.find(session);
  return found == keys_.end() ? nullptr : &found->second;
}

auto AgentDesk::Find(const std::string& cluster, const std::string& host) -> std::map<HostKey, Peer>::pointer {
  auto found = peers_.find(HostKey{cluster, host});
  if (found == peers_.end()) found = peers_.find(HostKey{"", host});
  return found == peers_.end() ? nullptr : &*found;
}

void AgentDesk::Changed(const HostKey& key) {
  for (const std::string& cluster : registry_.ClustersOf(key)) callbacks_.on_changed(cluster);
}

void AgentDesk::Event(const HostKey& key, const std::string& text) {
  LogInfo(absl::StrCat(key.cluster, key.cluster.empty() ? "" : "/", key.host, ": ", text));
  events_.Add(key.cluster, key.host, text);
}

void AgentDesk::ReportDifferences(const HostKey& key, const v1::HostChange& change) {
  if (key.is_load_balancer()) return;
  for (const HostNews& news : NewsIn(change, registry_.Find(key.cluster)->nodes.at(key.host))) {
    Event({key.cluster, news.host}, news.text);
  }
}

void AgentDesk::NoteStarts(const HostKey& key, const google::protobuf::RepeatedPtrField<v1::HttpFact>& answers,
                           bool is_first) {
  if (key.is_load_balancer()) return;
  const ClusterView& cluster = *registry_.Find(key.cluster);
  starts_.Take(cluster, cluster.nodes.at(key.host), answers, is_first);
  if (!answers.empty()) registry_.SetStartTimes(key.cluster, starts_.Longest(key.cluster));
}

void AgentDesk::RecallStarts(StartTimes::Times known, StartTimes::Keeper keeper) {
  starts_.Begin(std::move(known), std::move(keeper));
  for (const auto& [cluster, view] : registry_.clusters()) registry_.SetStartTimes(cluster, starts_.Longest(cluster));
}

bool AgentDesk::IsBusy(const HostKey& key) const {
  const std::vector<std::string> clusters = registry_.ClustersOf(key);
  return std::any_of(clusters.begin(), clusters.end(), callbacks_.is_claimed);
}

void AgentDesk::Heartbeat() {
  const absl::Duration now = clock_.MonotonicNow();
  std::vector<std::pair<std::shared_ptr<AgentSession>, absl::Status>> to_end;
  turn_ = (turn_ + 1) % turns_.size();
  for (const auto entry : turns_[turn_]) {
    auto& [key, peer] = *entry;
    if (peer.pulse.IsGone(now)) {
      to_end.emplace_back(peer.session, absl::DeadlineExceededError("timed out waiting for a message from this agent"));
      continue;
    }
    if (const absl::Status welcome = callbacks_.still_welcome(peer.session->serial()); !welcome.ok()) {
      to_end.emplace_back(peer.session, welcome);
      continue;
    }
    const bool busy = IsBusy(key);
    if (!peer.pulse.Beat(busy || HasLeaseThatEndsInSilence(registry_, key), now)) continue;
    v1::CoordinatorMessage message;
    message.mutable_ping()->set_id(next_ping_id_++);
    message.mutable_ping()->set_operation_runs(busy);
    peer.session->Send(std::move(message));
  }
  for (const auto& [session, why] : to_end) {
    session->Close(why);
    OnClosed(session);
  }
  core_.PostAfter(kHeartbeat / static_cast<int64_t>(turns_.size()), [this] { Heartbeat(); });
}

}  // namespace jettyfleet
