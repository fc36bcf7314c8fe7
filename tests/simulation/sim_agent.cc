#include "tests/simulation/sim_agent.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/balancer_driver.h"
#include "common/drill/actions.h"
#include "common/proto_time.h"
#include "tests/simulation/sim_address.h"
#include "tests/simulation/sim_application.h"
#include "tests/simulation/sim_releases.h"

namespace jettyfleet {
namespace {

using Result = v1::ActionResult;

constexpr char kLockId[] = "jettyfleet-lock";
constexpr absl::Duration kFirstSweep = absl::Seconds(5);
constexpr absl::Duration kCibSweepAfter = absl::Seconds(10);

Result Make(Result::Outcome outcome, std::string message = "") {
  Result result;
  result.set_outcome(outcome);
  result.set_message(std::move(message));
  return result;
}

bool OnlyLooks(const v1::Action& action) {
  return action.has_look_at_fault_means() || action.has_look_at_leftovers() || action.has_predict_transition() ||
         action.has_stage_archive() || action.has_plan_task() || action.has_predict_actions() ||
         action.has_run_smoke_test();
}

// As it is set, or `before`.
int CloneMaxOf(const v1::SetMeta& set, int before) {
  for (const v1::MetaAttribute& meta : set.meta()) {
    int value = 0;
    if (meta.name() == "clone-max" && absl::SimpleAtoi(meta.value(), &value)) return value;
  }
  return before;
}

v1::SmokeTestResult SmokeVerdict(const SimCluster& cluster, const std::string& node, const v1::RunSmokeTest& test) {
  const std::string& resource = test.resource();
  const std::string& release = cluster.nodes().at(node).serves;
  const bool is_fault_missed =
      cluster.is_only_front_page_faulty && release == kSimNew && test.program().empty() && test.front_pages().empty();
  bool passes = cluster.Succeeds(node) && (!cluster.faulty_archives.contains(release) || is_fault_missed) &&
                !cluster.nodes().at(node).fails_smoke_test;
  for (const SimApplication* const other : cluster.others) {
    if (other->name() == resource) passes = other->Serves(node);
  }
  v1::SmokeTestResult verdict;
  verdict.set_passed(passes);
  if (passes) *verdict.mutable_passed_front_pages() = test.front_pages();
  if (!passes) verdict.set_problem("GET / returned 500");
  return verdict;
}

Result DoneUntil(absl::Time end) {
  Result result = Make(Result::OUTCOME_DONE);
  *result.mutable_lease_ends_at() = ToProto(end);
  return result;
}

}  // namespace

SimAgent::SimAgent(EventQueue* events, Chance* chance, History* history, SimCluster* cluster, SimBalancers* balancers,
                   std::string host, const Trouble* trouble)
    : events_(events),
      chance_(chance),
      history_(history),
      cluster_(cluster),
      balancers_(balancers),
      host_(std::move(host)),
      haproxy_(balancers->haproxies().contains(host_) ? balancers->haproxies().at(host_) : nullptr),
      trouble_(trouble),
      faults_(events, chance, history, cluster, host_, trouble) {
  faults_.on_leases_changed = [this] { OnLeasesChanged(); };
  faults_.sweep_after = [this](absl::Duration delay) { SoonSweep(delay); };
}

absl::Time SimAgent::LocalTime() const { return is_balancer() ? haproxy_->LocalTime() : cluster_->LocalTime(host_); }

absl::Duration SimAgent::Delay() {
  const absl::Duration usual = chance_->Between(absl::Milliseconds(1), absl::Milliseconds(12));
  return chance_->Percent(trouble_->message_late) ? usual + chance_->Between(absl::Milliseconds(500), absl::Seconds(7))
                                                  : usual;
}

void SimAgent::SetPeer(AgentsPeer* peer) {
  Disconnect();
  peer_ = peer;
  if (peer != nullptr) Dial(late_ + chance_->Between(absl::Milliseconds(50), absl::Milliseconds(900)));
}

void SimAgent::Dial(absl::Duration delay) {
  const uint64_t stream = stream_;
  delay = std::max(delay, cut_off_until_ - events_->WallNow());
  events_->After(delay, [this, stream] {
    if (stream != stream_ || connected_ || !powered_ || peer_ == nullptr) return;
    connected_ = true;
    connected_at_ = events_->WallNow();
    last_down_ = last_up_ = events_->WallNow();
    peer_->OnConnected(host_, process_);
    v1::AgentMessage snapshot;
    *snapshot.mutable_snapshot() = Snapshot();
    SendUp(std::move(snapshot));
  });
}

void SimAgent::AwaitSilence() {
  const uint64_t stream = stream_;
  // It was heard up to 5 s earlier. Not by chance, of which each draw changes all that follows.
  events_->After(absl::Seconds(17 + stream % 8), [this, stream] {
    if (stream == stream_ && !connected_ && powered_) EndInSilence();
  });
}

void SimAgent::EndInSilence() {
  for (const std::string& lease : std::exchange(end_in_silence_, {})) {
    const std::vector<std::string> server = absl::StrSplit(lease, '/');
    SimBackend* const backend = balancers_->Find(host_, server.front());
    if (backend != nullptr) {
      const bool is_bad = cluster_->node(server.back()).archive == kSimNew && cluster_->bad_archives.contains(kSimNew);
      if (is_bad && backend->leases().contains(server.back()) && backend->application() == nullptr) {
        history_->Add(events_->WallNow(), HistoryEvent::kUnverified).host = server.back();
      }
      backend->EndLease(server.back());
    } else if (cluster_->HasQuorum(host_)) {
      cluster_->RemoveEntry(host_, lease);
    } else {
      end_in_silence_.insert(lease);
    }
  }
  if (!end_in_silence_.empty()) AwaitSilence();
}

void SimAgent::Disconnect() {
  ++stream_;
  AwaitSilence();
  if (!connected_) return;
  connected_ = false;
  if (peer_ != nullptr) peer_->OnDisconnected(host_);
}

void SimAgent::BreakStream(absl::Duration down) {
  Disconnect();
  Dial(down);
}

void SimAgent::CutOff(absl::Duration lasts) {
  cut_off_until_ = events_->WallNow() + lasts;
  BreakStream(lasts);
}

void SimAgent::Restart(absl::Duration down) {
  if (!powered_) return;
  ++process_;
  running_.clear();
  waiting_.clear();
  busy_ = false;
  BreakStream(down);
  for (SimCheckPort* const port : balancers_->check_ports()) {
    events_->After(down, [this, port] { port->OnAgentStarted(host_); });
  }
  if (faults_.HasRecords()) SoonSweep(down + kFirstSweep);
}

void SimAgent::PowerOff() {
  powered_ = false;
  ++process_;
  running_.clear();
  waiting_.clear();
  busy_ = false;
  faults_.PowerOff();
  Disconnect();
}

void SimAgent::PowerOn() {
  powered_ = true;
  ++boots_;
  if (maintenance_.phase() == v1::MaintenanceFact::PHASE_TASK) RunTask();
  if (maintenance_.phase() == v1::MaintenanceFact::PHASE_REBOOT) {
    maintenance_.set_rebooted(true);
    EnterPhase(v1::MaintenanceFact::PHASE_OVER);
  }
  faults_.Boot();
  for (SimCheckPort* const port : balancers_->check_ports()) {
    port->OnBoot(host_);
    port->OnAgentStarted(host_);
  }
  Dial(chance_->Between(absl::Milliseconds(200), absl::Seconds(2)));
}

void SimAgent::SoonSweep(absl::Duration delay) {
  const uint64_t process = process_;
  events_->After(delay, [this, process] {
    if (powered_ && process == process_) faults_.Sweep();
  });
}

bool SimAgent::Dies() {
  if (trouble_->agent_dies == 0 || !chance_->Percent(trouble_->agent_dies)) return false;
  history_->Add(events_->WallNow(), HistoryEvent::kFault, absl::StrCat("the agent on ", host_, " dies during an act"));
  Restart(chance_->Between(absl::Milliseconds(100), absl::Seconds(5)));
  return true;
}

void SimAgent::Step(absl::Duration delay, std::function<void()> next) {
  if (Dies()) return;
  const uint64_t process = process_;
  events_->After(delay, [this, process, next = std::move(next)] {
    if (powered_ && process == process_) next();
  });
}

void SimAgent::SendUp(v1::AgentMessage message) { SendUp(std::move(message), v1::AgentMessage()); }

void SimAgent::SendUp(v1::AgentMessage message, v1::AgentMessage follows) {
  if (!connected_) return;
  if (message.has_result() && chance_->Percent(trouble_->message_lost)) return;
  const uint64_t stream = stream_;
  last_up_ = std::max(last_up_, events_->WallNow() + Delay());
  const int copies = message.has_result() && chance_->Percent(trouble_->message_doubled) ? 2 : 1;
  const auto both =
      std::make_shared<const std::pair<v1::AgentMessage, v1::AgentMessage>>(std::move(message), std::move(follows));
  for (int i = 0; i < copies; ++i) {
    events_->At(last_up_, [this, stream, both] {
      const auto heard = [this, stream] { return stream == stream_ && connected_ && peer_ != nullptr; };
      if (heard()) peer_->OnMessage(host_, both->first);
      if (heard() && both->second.kind_case() != v1::AgentMessage::KIND_NOT_SET) peer_->OnMessage(host_, both->second);
    });
  }
}

void SimAgent::Receive(const v1::CoordinatorMessage& message) {
  if (!connected_) return;
  if (message.has_action() && chance_->Percent(trouble_->message_lost)) return;
  const uint64_t stream = stream_;
  last_down_ = std::max(last_down_, events_->WallNow() + Delay());
  const int copies = message.has_action() && chance_->Percent(trouble_->message_doubled) ? 2 : 1;
  for (int i = 0; i < copies; ++i) {
    const absl::Duration again =
        i == 0 ? absl::ZeroDuration() : chance_->Between(absl::Milliseconds(1), absl::Seconds(4));
    events_->At(last_down_ + again, [this, stream, message] {
      if (stream != stream_ || !connected_) return;
      if (message.has_action()) Act(message.action());
      if (message.has_observe()) Observe(message.observe());
    });
  }
}

std::vector<v1::LeaseFact> SimAgent::Leases() const {
  std::vector<v1::LeaseFact> leases = faults_.Leases();
  for (v1::LeaseFact& lease : balancers_->ReadLeases(host_)) leases.push_back(std::move(lease));
  return leases;
}

void SimAgent::OnLeasesChanged() {
  v1::AgentMessage message;
  message.mutable_change()->set_leases_changed(true);
  for (v1::LeaseFact& lease : Leases()) *message.mutable_change()->add_leases() = std::move(lease);
  SendUp(std::move(message));
}

v1::HostReport SimAgent::Snapshot() const {
  v1::HostReport report;
  for (v1::LbServerFact& fact : balancers_->ReadServers(host_)) *report.add_lb_servers() = std::move(fact);
  for (v1::LeaseFact& lease : Leases()) *report.add_leases() = std::move(lease);
  if (is_balancer()) return report;
  *report.add_units() = cluster_->ReadUnit(host_);
  *report.add_ports() = cluster_->ReadPort(host_);
  *report.add_http() = cluster_->ReadHttp(host_);
  for (const SimApplication* const other : cluster_->others) {
    *report.add_units() = other->ReadUnit(host_);
    *report.add_ports() = other->ReadPort(host_);
    *report.add_http() = other->ReadHttp(host_);
  }
  *report.mutable_cluster() = cluster_->ReadCluster(host_);
  *report.mutable_cib() = cluster_->ReadCib(host_);
  if (!maintenance_.operation_id().empty()) *report.mutable_maintenance() = maintenance_;
  v1::HostChange releases;
  AddReleases(&releases);
  *report.mutable_releases() = releases.releases();
  return report;
}

void SimAgent::AddReleases(v1::HostChange* change) const {
  if (!second_target_.has_value() || is_balancer()) return;
  const SimCluster::Node& node = cluster_->nodes().at(host_);
  change->set_releases_changed(true);
  v1::ReleaseFact archive;
  archive.set_resource(kSimResource);
  archive.set_target(kSimArchive);
  archive.set_sha256(node.archive);
  archive.set_changed_since_start(node.unit != SimCluster::Unit::kInactive && node.serves != node.archive);
  *change->add_releases() = archive;
  if (second_target_->empty()) return;
  v1::ReleaseFact* const second = change->add_releases();
  second->set_resource(kSimResource);
  second->set_target(*second_target_);
  second->set_sha256(node.second_part);
}

void SimAgent::OnUnitChanged() {
  const bool is_changing = maintenance_.phase() == v1::MaintenanceFact::PHASE_TASK;
  if (is_changing && cluster_->node(host_).unit == SimCluster::Unit::kStarting) {
    history_->Add(events_->WallNow(), HistoryEvent::kLeft,
                  absl::StrCat("an instance that starts during a task on ", host_));
  }
  v1::AgentMessage message;
  *message.mutable_change()->add_units() = cluster_->ReadUnit(host_);
  *message.mutable_change()->add_ports() = cluster_->ReadPort(host_);
  for (const SimApplication* const other : cluster_->others) {
    *message.mutable_change()->add_units() = other->ReadUnit(host_);
    *message.mutable_change()->add_ports() = other->ReadPort(host_);
  }
  AddReleases(message.mutable_change());
  SendUp(std::move(message));
}

void SimAgent::OnCibChanged() {
  v1::AgentMessage message;
  *message.mutable_change()->mutable_cib() = cluster_->ReadCib(host_);
  SendUp(std::move(message));
}

void SimAgent::ReportChanges() {
  if (!connected_) return;
  v1::AgentMessage message;
  v1::HostChange* const change = message.mutable_change();
  for (v1::LbServerFact& fact : balancers_->ReadServers(host_)) *change->add_lb_servers() = std::move(fact);
  std::string state;
  for (const v1::LbServerFact& fact : change->lb_servers()) absl::StrAppend(&state, fact.status(), fact.admin_state());
  if (!is_balancer()) {
    v1::ClusterFact cluster = *change->mutable_cluster() = cluster_->ReadCluster(host_);
    cluster.clear_observed_at();
    *change->add_http() = cluster_->ReadHttp(host_);
    for (const SimApplication* const other : cluster_->others) *change->add_http() = other->ReadHttp(host_);
    for (const v1::HttpFact& fact : change->http()) absl::StrAppend(&state, fact.healthy());
    state += cluster.SerializeAsString();
    AddReleases(change);
    for (const v1::ReleaseFact& fact : change->releases()) state += fact.SerializeAsString();
  }
  if (std::exchange(reported_, state) != state) SendUp(std::move(message));
}

void SimAgent::Observe(const v1::Observe& observe) {
  const uint64_t process = process_;
  const absl::Duration takes = observe.cluster() ? absl::Milliseconds(40) : absl::Milliseconds(5);
  events_->After(takes, [this, process, observe] {
    if (process != process_) return;
    v1::AgentMessage message;
    v1::HostChange* change = message.mutable_change();
    if (is_balancer() || observe.lb_servers()) {
      for (v1::LbServerFact& fact : balancers_->ReadServers(host_)) *change->add_lb_servers() = std::move(fact);
    }
    if (is_balancer()) {
      change->set_leases_changed(true);
      for (v1::LeaseFact& lease : Leases()) *change->add_leases() = std::move(lease);
    } else {
      if (observe.cluster()) *change->mutable_cluster() = cluster_->ReadCluster(host_);
      if (observe.cib()) *change->mutable_cib() = cluster_->ReadCib(host_);
      if (observe.units()) *change->add_units() = cluster_->ReadUnit(host_);
      if (observe.units()) *change->add_ports() = cluster_->ReadPort(host_);
      if (observe.http()) *change->add_http() = cluster_->ReadHttp(host_);
      if (observe.arrivals()) arrivals_.Read(*balancers_, host_, events_->WallNow(), change);
      if (observe.responses()) balancers_->ReadResponses(host_, process_, change);
      if (observe.logs()) {
        if (!observe.units()) *change->add_units() = cluster_->ReadUnit(host_);
        change->mutable_units(0)->add_recent_log("a line of the application's log");
      }
      if (observe.next()) *change->add_next() = cluster_->ReadNext(host_);
      for (const SimApplication* const other : cluster_->others) {
        if (observe.units()) *change->add_units() = other->ReadUnit(host_);
        if (observe.units()) *change->add_ports() = other->ReadPort(host_);
        if (observe.http()) *change->add_http() = other->ReadHttp(host_);
      }
    }
    v1::AgentMessage done;
    done.mutable_observe_done()->set_id(observe.id());
    SendUp(std::move(message), std::move(done));
  });
}

bool SimAgent::Refuse(const v1::Action& action, Result* result) {
  if (action.epoch() < highest_epoch_ && !ignores_epoch) {
    *result = Make(Result::OUTCOME_REFUSED, "stale epoch");
    return true;
  }
  if (action.has_not_after() && LocalTime() > FromProto(action.not_after()) && !ignores_not_after) {
    *result = Make(Result::OUTCOME_REFUSED, "too late");
    return true;
  }
  // Somebody else may have taken the lock away.
  const bool takes_out = action.has_evict_node() || action.has_standby_node() || action.has_maintain_node() ||
                         action.has_set_operation() || action.has_set_meta() || action.has_remove_location() ||
                         IsFault(action);
  if (takes_out && !HoldsLock(action.operation_id()) && !ignores_lock) {
    *result = Make(Result::OUTCOME_REFUSED, "the operation's lock is not in the CIB");
    return true;
  }
  const bool on_this_host = action.has_set_lb_server() || action.has_set_lb_weight() || action.has_undo_fault() ||
                            action.has_switch_archive() || action.has_return_node() || OnlyLooks(action);
  if (on_this_host || IsFault(action)) return false;
  if (!cluster_->HasQuorum(host_)) {
    *result = Make(Result::OUTCOME_REFUSED, "no quorum");
    return true;
  }
  const bool takes_back = action.has_cleanup_resource() ||
                          (action.has_mark_releases() && OnlyNarrowsRules(*cluster_, host_, action.mark_releases()));
  if (takes_back && AnotherHoldsLock(action.operation_id())) {
    *result = Make(Result::OUTCOME_REFUSED, "another operation holds the lock");
    return true;
  }
  if (action.has_mark_releases() && !takes_back && !HoldsLock(action.operation_id()) && !ignores_lock) {
    *result = Make(Result::OUTCOME_REFUSED, "the operation's lock is not in the CIB");
    return true;
  }
  if (action.has_cleanup_resource() && !action.also_in_transition() && !cluster_->IsIdleFor(host_)) {
    *result = Make(Result::OUTCOME_REFUSED, "the cluster is in transition");
    result->set_in_transition(true);
    return true;
  }
  return false;
}

bool SimAgent::HoldsLock(const std::string& operation_id) const {
  if (is_balancer()) return false;
  const auto& cib = cluster_->node(host_).cib;
  const auto lock = cib.find(kLockId);
  return lock != cib.end() && lock->second.operation_id() == operation_id &&
         FromProto(lock->second.ends_at()) > LocalTime();
}

bool SimAgent::AnotherHoldsLock(const std::string& operation_id) const {
  const auto& cib = cluster_->node(host_).cib;
  const auto lock = cib.find(kLockId);
  return lock != cib.end() && lock->second.operation_id() != operation_id &&
         FromProto(lock->second.ends_at()) > LocalTime();
}

void SimAgent::Act(const v1::Action& action) {
  if (action.has_run_smoke_test() && std::exchange(loses_next_smoke_test, false)) return Restart(absl::Seconds(1));
  const auto done = done_.find(action.id());
  if (done != done_.end() && running_.count(action.id()) == 0) {
    v1::AgentMessage message;
    *message.mutable_result() = done->second;
    return SendUp(std::move(message));
  }
  if (refused_.count(action.id()) > 0 || !running_.insert(action.id()).second) return;
  const Job job{action, LocalTime(), events_->WallNow() + FromProto(action.timeout())};
  Result refused;
  if (Refuse(action, &refused)) return Answer(action, refused, job.began);
  if (OnlyLooks(action)) {
    highest_epoch_ = std::max(highest_epoch_, action.epoch());
    // A mirror may take its time.
    const bool is_slow = action.has_plan_task() && chance_->Percent(30);
    const absl::Duration takes = is_slow ? chance_->Between(absl::Seconds(40), absl::Minutes(4))
                                         : chance_->Between(absl::Milliseconds(50), absl::Milliseconds(400));
    const absl::Duration testing = action.has_run_smoke_test() ? cluster_->smoke_test_takes : absl::ZeroDuration();
    return Step(takes + testing, [this, job] { Answer(job.action, Look(job.action), job.began); });
  }
  waiting_.push_back(job);
  StartNext();
}

void SimAgent::StartNext() {
  if (busy_ || waiting_.empty()) return;
  busy_ = true;
  const Job job = waiting_.front();
  waiting_.pop_front();
  Result refused = Make(Result::OUTCOME_REFUSED, "the action's time ran out while another action was running");
  if (events_->WallNow() < job.until && !Refuse(job.action, &refused)) return Carry(job);
  busy_ = false;
  Answer(job.action, refused, job.began);
}

void SimAgent::Carry(const Job& job) {
  const v1::Action& action = job.action;
  HistoryEvent& event = history_->Add(events_->WallNow(), HistoryEvent::kBegun);
  event.action = action;
  event.host = host_;
  event.local = LocalTime();
  event.highest_epoch = highest_epoch_;
  event.locked = HoldsLock(action.operation_id());
  highest_epoch_ = std::max(highest_epoch_, action.epoch());
  if (IsFault(action)) return CarryFault(job);

  const uint64_t process = process_;
  const absl::Duration left = job.until - events_->WallNow();
  if (chance_->Percent(trouble_->act_hangs)) {
    hangs_until_ = job.until;
    // The tool may have had its effect before it hung.
    if (chance_->Percent(50)) {
      events_->After(chance_->Between(std::min(left, absl::Milliseconds(50)), left), [this, process, job] {
        if (powered_ && process == process_) Effect(job.action, job.began);
      });
    }
    return Step(left, [this, job] {
      busy_ = false;
      Answer(job.action, Make(Result::OUTCOME_TIMED_OUT, "killed at its deadline"), job.began);
    });
  }
  const bool fails = chance_->Percent(trouble_->act_fails);
  const bool has_effect = !fails || chance_->Percent(50);
  const absl::Duration takes = action.has_set_lb_server() || action.has_undo_fault()
                                   ? chance_->Between(absl::Milliseconds(2), absl::Milliseconds(20))
                                   : chance_->Between(absl::Milliseconds(50), absl::Milliseconds(900));
  const absl::Duration waits = action.has_switch_archive() ? cluster_->switch_waits : absl::ZeroDuration();
  events_->After(waits + takes, [this, process, job, fails, has_effect] {
    if (!powered_) return;
    // A tool that was started outlives the agent that started it, as often as not.
    if (process != process_ && chance_->Percent(50)) return;
    Result result;
    if (has_effect) result = Effect(job.action, job.began);
    if (process != process_ || Dies()) return;
    if (fails) result = Make(Result::OUTCOME_FAILED, "exit 1");
    busy_ = false;
    Answer(job.action, result, job.began);
  });
  Dies();
}

void SimAgent::CarryFault(const Job& job) {
  const uint64_t process = process_;
  SimFaults::Hands hands;
  hands.step = [this](absl::Duration delay, std::function<void()> next) { Step(delay, std::move(next)); };
  hands.note_begun = [this, job] {
    Result unknown = Make(Result::OUTCOME_FAILED, "the agent stopped during this action");
    unknown.set_action_id(job.action.id());
    *unknown.mutable_began_at() = *unknown.mutable_ended_at() = ToProto(job.began);
    done_[job.action.id()] = unknown;
  };
  hands.timeout = job.until - events_->WallNow();
  hands.done = [this, job, process](Result result) {
    if (process != process_) return;
    busy_ = false;
    Answer(job.action, std::move(result), job.began);
  };
  faults_.Carry(job.action, hands);
}

void SimAgent::Answer(const v1::Action& action, Result result, absl::Time began) {
  result.set_action_id(action.id());
  *result.mutable_began_at() = ToProto(began);
  *result.mutable_ended_at() = ToProto(LocalTime());
  running_.erase(action.id());
  if (result.outcome() == Result::OUTCOME_REFUSED) {
    refused_.insert(action.id());
  } else {
    done_[action.id()] = result;
  }
  const uint64_t process = process_;
  // On disk, and not yet sent.
  Dies();
  if (process == process_) {
    v1::AgentMessage message;
    *message.mutable_result() = std::move(result);
    if (action.has_switch_archive() && second_target_.has_value()) {
      v1::AgentMessage releases;
      AddReleases(releases.mutable_change());
      SendUp(std::move(releases), std::move(message));
    } else {
      SendUp(std::move(message));
    }
  }
  StartNext();
}

Result SimAgent::HoldOut(const v1::Action& action, absl::Time began) {
  const bool evict = action.has_evict_node();
  const std::string id = evict ? action.evict_node().lease_id() : action.standby_node().lease_id();
  const auto& cib = cluster_->node(host_).cib;
  if (!HoldsLock(action.operation_id())) return Make(Result::OUTCOME_REFUSED, "the operation does not hold the lock");
  if (const auto taken = cib.find(id); taken != cib.end() && !action.standby_node().renews()) {
    if (FromProto(taken->second.ends_at()) <= LocalTime()) return Make(Result::OUTCOME_REFUSED, "the lease is over");
    return DoneUntil(FromProto(taken->second.ends_at()));
  }
  v1::CibEntryFact entry;
  entry.set_kind(evict ? v1::CibEntryFact::KIND_EVICT_RULE : v1::CibEntryFact::KIND_STANDBY_SET);
  entry.set_id(id);
  entry.set_node(evict ? action.evict_node().node() : action.standby_node().node());
  const absl::Time end = began + FromProto(evict ? action.evict_node().duration() : action.standby_node().duration());
  *entry.mutable_ends_at() = ToProto(end);
  const bool is_for_address = evict && action.evict_node().clone() == kSimAddress;
  if (is_for_address) {
    cluster_->address_rules.insert(id);
    events_->After(end - LocalTime() + kCibSweepAfter, [this, id, boots = boots_] { SweepExpiredEntry(id, boots); });
  } else {
    HistoryEvent& event = history_->Add(events_->WallNow(), HistoryEvent::kRuleWritten);
    event.host = entry.node();
    event.over_by = events_->WallNow() + (end - LocalTime());
  }
  cluster_->PutEntry(host_, entry);
  const bool ends_in_silence = evict ? action.evict_node().ends_in_silence() : action.standby_node().ends_in_silence();
  if (ends_in_silence) end_in_silence_.insert(id);
  return DoneUntil(end);
}

void SimAgent::SweepExpiredEntry(const std::string& id, int boots) {
  // After a boot, an agent leaves the entry to the DC's sweep, which comes only every ten minutes.
  if (boots != boots_) return;
  const auto& cib = cluster_->node(host_).cib;
  const auto entry = cib.find(id);
  if (entry == cib.end() || FromProto(entry->second.ends_at()) > LocalTime()) return;
  if (powered_ && cluster_->HasQuorum(host_)) return cluster_->RemoveEntry(host_, id);
  events_->After(kCibSweepAfter, [this, id, boots] { SweepExpiredEntry(id, boots); });
}

Result SimAgent::TakeLock(const v1::Action& action, absl::Time began) {
  const bool renews = action.has_renew_lock();
  const std::string holder = renews ? action.renew_lock().holder() : action.acquire_lock().holder();
  const auto& cib = cluster_->node(host_).cib;
  const auto found = cib.find(kLockId);
  const bool ours =
      found != cib.end() && found->second.holder() == holder && found->second.operation_id() == action.operation_id();
  if (renews && !ours) return Make(Result::OUTCOME_REFUSED, "the lock is gone from the CIB");
  if (!renews && found != cib.end() && !ours && FromProto(found->second.ends_at()) > LocalTime()) {
    Result result = Make(Result::OUTCOME_REFUSED, "another operation is running");
    *result.mutable_lock() = found->second;
    return result;
  }
  v1::CibEntryFact lock;
  lock.set_kind(v1::CibEntryFact::KIND_LOCK);
  lock.set_id(kLockId);
  lock.set_holder(holder);
  lock.set_epoch(action.epoch());
  lock.set_operation_id(action.operation_id());
  const absl::Time end = began + FromProto(renews ? action.renew_lock().duration() : action.acquire_lock().duration());
  *lock.mutable_ends_at() = ToProto(end);
  cluster_->PutEntry(host_, lock);
  return DoneUntil(end);
}

Result SimAgent::SetServer(const v1::Action& action) {
  const v1::SetLbServer& set = action.set_lb_server();
  const std::string name = absl::StrCat(set.backend(), "/", set.server());
  SimBackend* const backend = balancers_->Find(host_, set.backend());
  if (backend == nullptr || backend->HostOf(set.server()) != host_) {
    history_->Add(events_->WallNow(), HistoryEvent::kNotOurs, name);
    return Make(Result::OUTCOME_DONE);
  }
  const auto held = backend->leases().find(set.server());
  if (held != backend->leases().end() && held->second.id != set.lease_id()) {
    return Make(Result::OUTCOME_REFUSED, absl::StrCat(name, " is held by another lease: ", held->second.id));
  }
  if (set.state() != v1::LbServerFact::ADMIN_STATE_READY && !set.may_be_last() && backend->IsLastServer(set.server())) {
    return Make(Result::OUTCOME_REFUSED, absl::StrCat(name, " is the last ready server that is not down"));
  }
  end_in_silence_.erase(name);
  if (set.ends_in_silence() && DriverOf(set.backend()).empty()) end_in_silence_.insert(name);
  Result result = Make(Result::OUTCOME_DONE);
  if (set.state() == v1::LbServerFact::ADMIN_STATE_READY) {
    backend->Release(set.server(), set.until_checked());
  } else {
    result = DoneUntil(backend->Hold(set.server(), set.state(), set.lease_id(), action.operation_id(),
                                     FromProto(set.duration()), set.until_checked()));
  }
  result.set_until_checked(set.until_checked() && backend->CanAwaitCheck());
  return result;
}

Result SimAgent::MaintainNode(const v1::Action& action) {
  if (maintenance_.operation_id() == action.operation_id()) return Make(Result::OUTCOME_DONE);
  const auto& cib = cluster_->node(host_).cib;
  const bool is_held = std::any_of(cib.begin(), cib.end(), [this](const auto& entry) {
    return entry.second.kind() == v1::CibEntryFact::KIND_STANDBY_SET && entry.second.node() == host_ &&
           FromProto(entry.second.ends_at()) > LocalTime();
  });
  if (!is_held) return Make(Result::OUTCOME_REFUSED, "not in standby");
  maintenance_.Clear();
  maintenance_.set_operation_id(action.operation_id());
  maintenance_.set_task(action.maintain_node().task().name());
  if (action.maintain_node().task().has_by_hand()) maintenance_.set_out_by(action.maintain_node().who());
  cluster_->node(host_).has_run_task = !action.maintain_node().task().has_by_hand();
  cluster_->NoteHit(host_);
  cluster_->StopCluster(host_);
  RunTask();
  return Make(Result::OUTCOME_DONE);
}

void SimAgent::StartOutByHand() {
  maintenance_.set_operation_id("d0");
  maintenance_.set_task("by-hand");
  maintenance_.set_out_by("operator test");
  maintenance_.set_phase(v1::MaintenanceFact::PHASE_TASK);
  SimCluster::Node& node = cluster_->node(host_);
  node.unit = SimCluster::Unit::kInactive;
  node.port = node.http = false;
  cluster_->StopCluster(host_);
}

void SimAgent::ReturnNode() {
  maintenance_.set_result(v1::MaintenanceFact::RESULT_DONE);
  cluster_->StartCluster(host_);
  EnterPhase(v1::MaintenanceFact::PHASE_OVER);
}

void SimAgent::RunTask() {
  EnterPhase(v1::MaintenanceFact::PHASE_TASK);
  // A node that is out by hand stays so until `node back`, also over boots.
  if (IsOutByHand()) return;
  const int boots = boots_;
  // Half of them outlast every lease.
  const absl::Duration takes = chance_->Percent(50) ? chance_->Between(absl::Seconds(2), absl::Seconds(90))
                                                    : chance_->Between(absl::Minutes(2), absl::Minutes(6));
  events_->After(takes, [this, boots] {
    if (!powered_ || boots != boots_) return;
    const bool fails = chance_->Percent(trouble_->task_fails);
    maintenance_.set_result(fails ? v1::MaintenanceFact::RESULT_FAILED : v1::MaintenanceFact::RESULT_DONE);
    if (fails || chance_->Percent(30)) {
      cluster_->StartCluster(host_);
      return EnterPhase(v1::MaintenanceFact::PHASE_OVER);
    }
    EnterPhase(v1::MaintenanceFact::PHASE_REBOOT);
    cluster_->node(host_).held = false;  // everything is installed
    cluster_->Reboot(host_, chance_->Between(absl::Seconds(8), absl::Seconds(20)));
  });
}

void SimAgent::EnterPhase(v1::MaintenanceFact::Phase phase) {
  maintenance_.set_phase(phase);
  v1::AgentMessage message;
  *message.mutable_change()->mutable_maintenance() = maintenance_;
  SendUp(std::move(message));
}

Result SimAgent::Look(const v1::Action& action) const {
  if (action.has_look_at_fault_means()) return faults_.LookAtMeans();
  if (action.has_look_at_leftovers()) return faults_.LookAtLeftovers(action.look_at_leftovers());
  Result result = Make(Result::OUTCOME_DONE);
  if (action.has_predict_actions()) {
    int clone_max = cluster_->clone_max();
    for (const v1::Action& predicted : action.predict_actions().actions()) {
      if (predicted.has_set_meta()) clone_max = CloneMaxOf(predicted.set_meta(), clone_max);
      *result.add_predictions() = cluster_->PredictCloneMax(clone_max);
    }
    return result;
  }
  if (action.has_plan_task()) {
    result.mutable_task_plan()->set_reboot_due(v1::ANSWER_YES);
    // One node needs a second call to finish its downloads.
    result.mutable_task_plan()->set_unfinished(host_ == "node-03" && action.id().ends_with(".1"));
    return result;
  }
  if (action.has_run_smoke_test()) {
    *result.mutable_smoke_test() = SmokeVerdict(*cluster_, host_, action.run_smoke_test());
    const bool is_own = action.run_smoke_test().resource() == kSimResource;
    if (is_own && cluster_->on_smoke_test) {
      cluster_->on_smoke_test(host_, action.run_smoke_test().is_trial(), result.smoke_test().passed());
    }
    return result;
  }
  if (action.has_stage_archive()) return SimStageArchive(*cluster_, host_, action.stage_archive());
  for (const v1::Prediction& prediction : cluster_->Predict(host_, action.predict_transition())) {
    *result.add_predictions() = prediction;
  }
  return result;
}

Result SimAgent::Effect(const v1::Action& action, absl::Time began) {
  switch (action.kind_case()) {
    case v1::Action::kAcquireLock:
    case v1::Action::kRenewLock:
      return TakeLock(action, began);
    case v1::Action::kReleaseLock: {
      const auto& cib = cluster_->node(host_).cib;
      const auto lock = cib.find(kLockId);
      if (lock != cib.end() && lock->second.holder() == action.release_lock().holder()) {
        cluster_->RemoveEntry(host_, kLockId);
      }
      return Make(Result::OUTCOME_DONE);
    }
    case v1::Action::kEvictNode:
    case v1::Action::kStandbyNode:
      return HoldOut(action, began);
    case v1::Action::kRemoveCibLease:
      end_in_silence_.erase(action.remove_cib_lease().lease_id());
      cluster_->RemoveEntry(host_, action.remove_cib_lease().lease_id());
      return Make(Result::OUTCOME_DONE);
    case v1::Action::kSetLbServer:
      return SetServer(action);
    case v1::Action::kUndoFault:
      return faults_.Undo(action.undo_fault().lease_id());
    case v1::Action::kCleanupResource:
      cluster_->CleanUp(host_, action.cleanup_resource().node());
      return Make(Result::OUTCOME_DONE);
    case v1::Action::kFailInstance:
      ++cluster_->node(action.fail_instance().node()).fail_count;
      return Make(Result::OUTCOME_DONE);
    case v1::Action::kSwitchArchive:
      return SimSwitchArchive(cluster_, host_, action.switch_archive());
    case v1::Action::kMaintainNode:
      return MaintainNode(action);
    case v1::Action::kReturnNode:
      if (IsOutByHand()) ReturnNode();
      return Make(Result::OUTCOME_DONE);
    case v1::Action::kSetOperation:
      cluster_->monitor_seconds = static_cast<int>(action.set_operation().interval().seconds());
      return Make(Result::OUTCOME_DONE);
    case v1::Action::kSetMeta:
      cluster_->SetCloneMax(CloneMaxOf(action.set_meta(), cluster_->clone_max()));
      return Make(Result::OUTCOME_DONE);
    case v1::Action::kSetLbWeight: {
      const v1::SetLbWeight& set = action.set_lb_weight();
      if (haproxy_ == nullptr) return Make(Result::OUTCOME_REFUSED, "a check port is only open or closed");
      if (set.mode() != v1::SetLbWeight::MODE_LEASED) {
        haproxy_->RestoreWeight(set.server());
        return Make(Result::OUTCOME_DONE);
      }
      return DoneUntil(haproxy_->SetWeight(set.server(), set.weight(), set.lease_id(), action.operation_id(),
                                           FromProto(set.duration())));
    }
    case v1::Action::kMarkReleases:
      return SimMarkReleases(cluster_, host_, action.mark_releases());
    case v1::Action::kRemoveLocation:
      return SimRemoveReleaseRule(cluster_, host_, action.remove_location().id());
    default:  // no operation sends anything else
      break;
  }
  return Make(Result::OUTCOME_UNIMPLEMENTED, "not simulated");
}

}  // namespace jettyfleet
