#include "tests/simulation/sim_coordinator.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/leases.h"
#include "coordinator/releases/catch_up.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/rollout/suspect_release.h"
#include "coordinator/rolling/spec.h"

namespace jettyfleet {
namespace {

constexpr uint32_t kAnswerMicroseconds = 3000;
constexpr absl::Duration kTrafficEnds = absl::Milliseconds(400);
constexpr absl::Duration kObserveTimeout = absl::Seconds(10);
constexpr absl::Duration kChangeTick = absl::Milliseconds(100);

WalkAnswer KeptSession(const WalkOrder& order) {
  WalkAnswer answer;
  answer.requests = answer.kept = answer.counted = order.requests;
  for (uint32_t i = 0; i < order.requests; ++i) answer.nodes.push_back(order.urls[i % order.urls.size()]);
  return answer;
}

bool Covers(const v1::Observe& under_way, const v1::Observe& wanted) {
  return under_way.cluster() >= wanted.cluster() && under_way.cib() >= wanted.cib() &&
         under_way.units() >= wanted.units() && under_way.http() >= wanted.http() &&
         under_way.lb_servers() >= wanted.lb_servers() && under_way.next() >= wanted.next() &&
         under_way.arrivals() >= wanted.arrivals() && under_way.responses() >= wanted.responses() &&
         under_way.logs() >= wanted.logs();
}

}  // namespace

SimCoordinator::SimCoordinator(EventQueue* events, const Clock* clock, History* history, MemoryJournal* journal,
                               std::map<std::string, std::unique_ptr<SimAgent>>* agents, SimBalancers* balancers,
                               const SimCluster* cluster, const v1::ClusterDescription& description, uint64_t epoch,
                               const std::string& own_node, OperationRunner::Decider decide)
    : events_(events),
      clock_(*clock),
      history_(history),
      journal_(journal),
      agents_(agents),
      balancers_(balancers),
      cluster_(cluster),
      decide_(std::move(decide)),
      registry_(kSimCoordinator, epoch, own_node) {
  registry_.SetDescription(description);
}

HostKey SimCoordinator::KeyOf(const std::string& host) const {
  return balancers_->haproxies().contains(host) ? HostKey{"", host} : HostKey{kSimCluster, host};
}

absl::Status SimCoordinator::Begin(const std::string& operation_id, const v1::DrillSpec& spec) {
  v1::JournalRecord began;
  *began.mutable_at() = ToProto(clock_.WallNow());
  began.set_cluster(kSimCluster);
  began.set_operation_id(operation_id);
  began.set_who(spec.who());
  began.set_why(spec.why());
  *began.mutable_operation_began()->mutable_spec() = spec;
  MarkSuspectNodes(view(), PolicyOf(began.operation_began().spec()), began.mutable_operation_began()->mutable_spec());
  auto runner = std::make_unique<OperationRunner>(*journal_, *this, clock_, decide_);
  const absl::Status status = runner->Begin(std::move(began));
  if (status.ok()) {
    input_ = OperationInput();
    real_traffic_ = RealTrafficWatch();
    acting_.clear();
    runner_ = std::move(runner);
    FollowOperation();
    Dirty();
  }
  return status;
}

absl::Status SimCoordinator::Resume() {
  const auto unfinished = UnfinishedOperations(*journal_);
  if (!unfinished.ok()) return unfinished.status();
  if (unfinished->empty()) return absl::OkStatus();
  runner_ = std::make_unique<OperationRunner>(*journal_, *this, clock_, decide_);
  const absl::Status status = runner_->Resume(unfinished->front(), kSimCoordinator, view().epoch);
  FollowOperation();
  Dirty();
  return status;
}

absl::Status SimCoordinator::StartReadmission(NoteStore* notes, ReadmissionController::Decider decide) {
  ReadmissionController::Hooks hooks{.decide = std::move(decide)};
  hooks.post = std::bind_front(&SimCoordinator::Post, this);
  hooks.holder = [this](const std::string&) { return Holder(); };
  hooks.add_event = std::bind_front(&SimCoordinator::AddEvent, this);
  hooks.work_on_release = [this](const std::string&, const ReleaseWork& work, ReadmissionController::Done done) {
    events_->After(absl::Milliseconds(5), [this, work, done = std::move(done)] {
      if (!dead_) done(BeginCatchUp(work));
    });
  };
  hooks.on_return = [](const std::string&, const std::string&, const v1::MaintenanceFact&) {};
  readmission_ = std::make_unique<ReadmissionController>(registry_, clock_, *this, *journal_, *notes, std::move(hooks));
  return readmission_->Open();
}

std::string SimCoordinator::Holder() const {
  if (running_.ended != nullptr) return running_.id;
  return runner_ == nullptr || runner_->ended() ? "" : runner_->operation().id;
}

void SimCoordinator::FollowOperation() {
  if (readmission_ != nullptr && !dead_) readmission_->OnOperation(runner_->operation());
}

absl::Status SimCoordinator::BeginCatchUp(const ReleaseWork& work) {
  if (!Holder().empty()) return absl::UnavailableError("another operation has the cluster");
  v1::DrillSpec spec = CatchUpSpec(work.node);
  const std::string& own = cluster_->nodes().at(work.node.node).archive;
  const bool may_keep_files = work.kind == ReleaseWork::Kind::kCatchUpOrKeepFiles;
  if (may_keep_files && spec.rollout().target() == kSimArchive && IsSitesOwnRelease(view(), spec, own)) {
    spec = KeepingSpec(std::move(spec), own);
  }
  spec.set_cluster(kSimCluster);
  spec.set_who(kAutomaticRepairAuthor);
  FillDefaults(view(), &spec);
  return Begin(absl::StrCat("ro-", absl::ToUnixSeconds(Now()), "c"), spec);
}

void SimCoordinator::BeginChange(const std::string& id, std::unique_ptr<ChangeRun> run, ChangeEnded ended) {
  running_ = {.id = id};
  running_.change = std::make_unique<Change>(ActBook{id, kSimCluster, "operator test", "patch night"}, std::move(run));
  running_.outlet =
      std::make_unique<ChangeOutlet>(kSimCluster, id, *journal_, *this, [this](const TrafficCommand& command) {
        if (command.kind == TrafficCommand::kStart) input_.traffic = {};  // new clients
        Traffic(command);
      });
  running_.ended = std::move(ended);
  // By then everybody has connected, and has answered also where messages are late.
  events_->After(absl::Seconds(2), [this] {
    v1::Observe all;
    all.set_cluster(true);
    all.set_cib(true);
    all.set_units(true);
    all.set_http(true);
    all.set_lb_servers(true);
    running_.change->BeginAt(clock_.WallNow());
    for (const auto& [host, agent] : *agents_) Observe(host, all);
    events_->After(absl::Seconds(8), [this] { StepChange(); });
  });
}

void SimCoordinator::StepChange() {
  if (dead_ || bugs.stands_still) return;
  const ChangeInput input{running_.outlet->TakeAnswers(), running_.unsent, std::exchange(running_.walked, std::nullopt),
                          input_.traffic};
  const ChangeDecision decided = running_.change->Step(Seen(), input, clock_.WallNow());
  running_.unsent = running_.outlet->CarryOut(decided);
  if (decided.walk.has_value()) {
    events_->After(absl::Milliseconds(200), [this, order = *decided.walk] { running_.walked = KeptSession(order); });
  }
  for (const v1::RouteProgress& line : decided.said) {
    running_.lock_given_up |= line.step() == "unlock" && line.state() == v1::RouteProgress::STATE_FAILED;
  }
  if (!decided.ended.has_value() || dead_) return events_->After(kChangeTick, [this] { StepChange(); });
  const ChangeEnded ended = std::exchange(running_.ended, nullptr);  // it may begin the next change
  ended(*decided.ended, running_.lock_given_up);
}

const ClusterView& SimCoordinator::Seen() {
  if (bugs.see == nullptr) return view();
  believed_ = view();
  bugs.see(&believed_);
  return believed_;
}

void SimCoordinator::Deliver(SimAgent* agent, const v1::Action& action) {
  v1::CoordinatorMessage message;
  *message.mutable_action() = action;
  if (bugs.tamper == nullptr || bugs.tamper(message.mutable_action())) return agent->Receive(message);
  v1::AgentMessage done;
  done.mutable_result()->set_action_id(action.id());
  done.mutable_result()->set_outcome(v1::ActionResult::OUTCOME_DONE);
  events_->After(absl::Milliseconds(10), [this, agent, done] { OnMessage(agent->host(), done); });
}

bool SimCoordinator::Abort(const std::string& who_why) {
  if (dead_) return false;
  if (running_.ended != nullptr) {
    running_.change->Abort(who_why);
    return true;
  }
  if (runner_ == nullptr) return false;
  input_.aborted_by = who_why;
  Dirty();
  return true;
}

void SimCoordinator::SetAlerts(const std::string& firing) {
  if (std::exchange(alerts_, firing) != firing) Dirty();
}

void SimCoordinator::Pause(bool pause) {
  if (runner_ == nullptr || dead_) return;
  input_.pause_request = {pause, "operator test", clock_.WallNow()};
  Dirty();
}

void SimCoordinator::Post(absl::Duration delay, std::function<void()> call) {
  events_->After(std::max(delay, decision_time), [this, call = std::move(call)] {
    if (!dead_) call();
  });
}

// The owner of held nodes says which bans of a virtual IP have to stay. In a run without that owner, all of them stay.
void SimCoordinator::PostStrayRemoval(absl::Duration delay, std::function<void()> call) {
  Post(delay, [this, call = std::move(call)] {
    const HostView* const dc = DcView(view());
    if (readmission_ != nullptr || dc == nullptr) return call();
    Registry::Holds holds;
    for (const v1::CibEntryFact& entry : dc->report.cib().ours()) {
      if (IsAddressBanOf(entry, OperationOf(entry))) holds.quarantine_bans.insert(entry.id());
    }
    if (holds.quarantine_bans.empty()) return call();
    registry_.SetHolds(kSimCluster, std::move(holds));
    call();
    registry_.SetHolds(kSimCluster, {});
  });
}

void SimCoordinator::AddEvent(const std::string& /*cluster*/, const std::string& host, const std::string& text) {
  history_->Add(events_->WallNow(), HistoryEvent::kFault, absl::StrCat("event of ", host, ": ", text));
}

void SimCoordinator::Dirty() {
  if (readmission_ != nullptr && !dead_) readmission_->OnChanged(kSimCluster);
  if (dirty_ || dead_) return;
  dirty_ = true;
  events_->At(std::max(events_->WallNow(), stepped_at_ + decision_time), [this] {
    dirty_ = false;
    Step();
    strays_.OnChanged(kSimCluster);
  });
}

void SimCoordinator::Step() {
  if (dead_ || runner_ == nullptr || runner_->ended() || bugs.stands_still) return;
  stepped_at_ = events_->WallNow();
  input_.alerts = alerts_;
  real_traffic_.Update(runner_->operation(), view(), clock_.WallNow(), &input_.traffic);
  const bool was_silent = !input_.stop_on.problem.empty();
  if (stop_on) input_.stop_on = stop_on(clock_.WallNow());
  if (was_silent && input_.stop_on.problem.empty()) input_.prometheus_returned_at = clock_.WallNow();
  const absl::Status status = runner_->Step(Seen(), input_);
  if (!status.ok() && !dead_)
    history_->Add(events_->WallNow(), HistoryEvent::kNotAtRest, std::string(status.message()));
  FollowOperation();
}

void SimCoordinator::NoteSent(const std::string& host, const v1::Action& action, bool undo) {
  HistoryEvent& event = history_->Add(events_->WallNow(), HistoryEvent::kSent);
  event.action = action;
  event.host = host;
  event.undo = undo;
  if (!action.has_set_lb_server()) return;
  const SimBackend* const backend = balancers_->Find(host, action.set_lb_server().backend());
  if (backend == nullptr) {
    event.text = action.set_lb_server().backend();
  } else if (backend->application() != nullptr) {
    event.text = backend->application()->name();
  }
}

void SimCoordinator::Send(const SendAction& action) {
  if (dead_) return;
  NoteSent(action.host, action.action, action.undo);
  if (sends_unrecorded) {
    SendAction more = action;
    more.action.set_id(absl::StrCat(action.action.id(), "-more"));
    NoteSent(more.host, more.action, more.undo);
  }
  const auto agent = agents_->find(action.host);
  if (agent != agents_->end() && agent->second->connected()) {
    acting_[action.action.id()] = action.host;
    Deliver(agent->second.get(), action.action);
  }
  if (dies_after_sends.has_value() && --*dies_after_sends <= 0) Die();
}

void SimCoordinator::Observe(const std::string& /*cluster*/, const std::string& host, v1::Observe wanted) {
  if (dead_) return;
  const auto agent = agents_->find(host);
  if (agent == agents_->end() || !agent->second->connected()) return;
  const absl::Time now = clock_.WallNow();
  for (const auto& [id, under_way] : observing_) {
    if (under_way.host == host && Covers(under_way.observe, wanted) && now - under_way.sent_at < kObserveTimeout) {
      return;
    }
  }
  wanted.set_id(next_observe_++);
  observing_[wanted.id()] = {host, wanted, now};
  v1::CoordinatorMessage message;
  *message.mutable_observe() = wanted;
  agent->second->Receive(message);
}

bool SimCoordinator::Ask(const std::string& /*cluster*/, const std::string& host, const v1::Action& action,
                         absl::Duration patience, Answered done) {
  if (dead_) return false;
  NoteSent(host, action, /*undo=*/false);
  const auto agent = agents_->find(host);
  if (agent == agents_->end() || !agent->second->connected()) return false;
  questions_[action.id()] = {host, std::move(done)};
  events_->After(patience, [this, id = action.id()] {
    v1::ActionResult late;
    late.set_action_id(id);
    late.set_outcome(v1::ActionResult::OUTCOME_TIMED_OUT);
    if (!dead_) Answer(late);
  });
  Deliver(agent->second.get(), action);
  return true;
}

void SimCoordinator::Answer(const v1::ActionResult& result) {
  const auto question = questions_.extract(result.action_id());
  if (!question.empty()) question.mapped().done(result);
}

void SimCoordinator::Traffic(const TrafficCommand& command) {
  if (dead_) return;
  TrafficView& traffic = input_.traffic;
  switch (command.kind) {
    case TrafficCommand::kStart:
      if (traffic.running) return;
      traffic.running = true;
      traffic.windows[""];
      Probe();
      return;
    case TrafficCommand::kWindow:
      window_ = command.window;
      return;
    case TrafficCommand::kNewUsers:
    case TrafficCommand::kReconnect:
    case TrafficCommand::kNewVisitors:
      return;  // its users are bound to no node
    case TrafficCommand::kStop:
      if (!input_.traffic_stopped_at.has_value()) input_.traffic_stopped_at = Now();
      // Requests that are under way are waited for.
      events_->After(kTrafficEnds, [this] {
        input_.traffic.running = false;
        Dirty();
      });
      return;
  }
}

void SimCoordinator::ResetTestRequest() {
  if (dead_ || !input_.traffic.running) return;
  for (const std::string& window : {std::string(), window_}) {
    v1::TrafficSummary& summary = input_.traffic.windows[window];
    summary.set_requests(summary.requests() + 1);
    summary.set_failures(summary.failures() + 1);
    ++(*summary.mutable_failures_by_kind())["reset"];
    if (window_.empty()) break;
  }
  Dirty();
}

void SimCoordinator::Probe() {
  events_->After(absl::Seconds(1) / view().description.traffic().requests_per_second(), [this] {
    if (dead_ || !input_.traffic.running) return;
    const std::string node = balancers_->NextServer();
    const bool served = !node.empty() && cluster_->Succeeds(node);
    for (const std::string& window : {std::string(), window_}) {
      v1::TrafficSummary& summary = input_.traffic.windows[window];
      summary.set_requests(summary.requests() + 1);
      if (!served) {
        summary.set_failures(summary.failures() + 1);
      } else if (runner_ != nullptr && runner_->operation().spec.budget().slower_percent() > 0) {
        v1::NodeLatency& latency = (*summary.mutable_by_node())[node];
        latency.set_answers(latency.answers() + 1);
        latency.set_p50_us(kAnswerMicroseconds);
        latency.set_total_us(latency.answers() * kAnswerMicroseconds);
      }
      if (window_.empty()) break;
    }
    if (!served) Dirty();
    Probe();
  });
}

void SimCoordinator::WakeAt(const std::string& /*operation_id*/, absl::Time time) {
  if (dead_) return;
  const uint64_t wake = ++wake_;
  events_->After(time - clock_.WallNow(), [this, wake] {
    if (wake == wake_) Dirty();
  });
}

void SimCoordinator::OnConnected(const std::string& host, uint64_t restart_sequence) {
  if (dead_) return;
  v1::Hello hello;
  hello.set_reports_arrivals(true);
  hello.set_counts_responses(true);
  hello.set_compares_archives(true);
  hello.set_restart_sequence(restart_sequence);
  registry_.Connected(KeyOf(host), hello, clock_.WallNow());
  Dirty();
}

void SimCoordinator::OnDisconnected(const std::string& host) {
  if (dead_) return;
  registry_.Disconnected(KeyOf(host), clock_.WallNow());
  std::erase_if(observing_, [&host](const auto& entry) { return entry.second.host == host; });
  std::vector<v1::ActionResult> broken;
  for (const auto& [id, question] : questions_) {
    if (question.host != host) continue;
    v1::ActionResult& result = broken.emplace_back();
    result.set_action_id(id);
    result.set_outcome(v1::ActionResult::OUTCOME_TIMED_OUT);
  }
  for (const v1::ActionResult& result : broken) Answer(result);
  for (const auto& [id, told] : acting_) {
    if (told != host || input_.results.count(id) > 0) continue;
    // As the server reports an agent that went away with an action.
    v1::ActionResult result;
    result.set_action_id(id);
    result.set_outcome(v1::ActionResult::OUTCOME_TIMED_OUT);
    result.set_message("outcome unknown");
    input_.results[id] = result;
  }
  Dirty();
}

void SimCoordinator::OnMessage(const std::string& host, const v1::AgentMessage& message) {
  if (dead_) return;
  const absl::Time now = clock_.WallNow();
  switch (message.kind_case()) {
    case v1::AgentMessage::kSnapshot:
      registry_.TakeSnapshot(KeyOf(host), message.snapshot(), now);
      break;
    case v1::AgentMessage::kChange:
      registry_.TakeChange(KeyOf(host), message.change(), now);
      break;
    case v1::AgentMessage::kResult:
      Answer(message.result());
      input_.results[message.result().action_id()] = message.result();
      break;
    case v1::AgentMessage::kObserveDone: {
      const auto asked = observing_.find(message.observe_done().id());
      if (asked == observing_.end()) break;
      registry_.TakeObserved(KeyOf(host), asked->second.observe, asked->second.sent_at, now);
      observing_.erase(asked);
      break;
    }
    case v1::AgentMessage::kHello:
    case v1::AgentMessage::kPong:
    case v1::AgentMessage::KIND_NOT_SET:
      break;
  }
  Dirty();
}

std::string SimCoordinator::DifferenceFromJournal() {
  if (runner_ == nullptr) return "";
  // As the next coordinator would read it, which puts in order what a clock that was set back has left.
  OperationRunner next(*journal_, *this, clock_, decide_);
  const absl::Status status =
      next.Resume(journal_->RecordsOf(runner_->operation().id), kSimCoordinator, registry_.Find(kSimCluster)->epoch);
  if (!status.ok()) return std::string(status.message());
  const std::string live = DescribeOperation(runner_->operation());
  const std::string rebuilt = DescribeOperation(next.operation());
  return live == rebuilt ? "" : absl::StrCat("live:\n", live, "\nrebuilt from the journal:\n", rebuilt);
}

namespace {

// Equal for equal messages: maps have an order of their own otherwise.
std::string Bytes(const google::protobuf::MessageLite& message) {
  std::string bytes;
  google::protobuf::io::StringOutputStream out(&bytes);
  google::protobuf::io::CodedOutputStream coded(&out);
  coded.SetSerializationDeterministic(true);
  message.SerializeToCodedStream(&coded);
  coded.Trim();
  return bytes;
}

}  // namespace

std::string DescribeOperation(const Operation& operation) {
  std::string text = absl::StrCat(operation.id, " stop=", operation.stop.has_value() ? operation.stop->reason() : "-",
                                  " resumes=", operation.resumes, " ended=", operation.end.has_value(), "\n");
  absl::StrAppend(&text, "paused by ", operation.paused_by, " audit@", absl::ToUnixNanos(operation.audit_began_at), " ",
                  operation.audit.has_value() ? Bytes(*operation.audit) : "", "\n");
  for (const std::string& node : operation.nodes) absl::StrAppend(&text, node, " ");
  for (const auto& [resource, nodes] : operation.others) {
    absl::StrAppend(&text, resource, " on ", absl::StrJoin(nodes, ", "), " ");
  }
  for (const NodeVisit& visit : operation.visits) {
    absl::StrAppend(&text, "\nvisit ", visit.node, " along with ", visit.along_with, " step ", visit.step, " ended ",
                    visit.ended);
    for (const auto& [step, at] : visit.entered) absl::StrAppend(&text, " e", step, "@", absl::ToUnixNanos(at));
    for (const auto& [step, at] : visit.reached) absl::StrAppend(&text, " r", step, "@", absl::ToUnixNanos(at));
    for (const auto& [resource, other] : visit.others) {
      absl::StrAppend(&text, " ", resource, " went to ", other.instance_went_to);
      for (const auto& [step, at] : other.reached) absl::StrAppend(&text, " r", step, "@", absl::ToUnixNanos(at));
    }
    if (visit.audit_baseline.has_value()) absl::StrAppend(&text, " b", Bytes(*visit.audit_baseline));
    if (visit.predicted.has_value()) absl::StrAppend(&text, " p", Bytes(*visit.predicted));
    if (visit.audit.has_value()) absl::StrAppend(&text, " a", Bytes(*visit.audit));
  }
  for (const IssuedAction& action : operation.actions) {
    absl::StrAppend(&text, "\naction ", action.action.id(), " on ", action.host, " undo ", action.undo, " ended ",
                    action.ended, " unanswered ", action.unanswered, " outcome ", action.result.outcome());
  }
  return text;
}

}  // namespace jettyfleet
