#include "coordinator/server/rolling/operation_desk.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/description/url_login.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/own_traffic.h"
#include "coordinator/history/seconds_keeper.h"
#include "coordinator/journal/records.h"
#include "coordinator/probe/traffic_requests.h"
#include "coordinator/rolling/duration/time_spent.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "coordinator/rolling/procedure/apply.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/real_traffic/real_traffic_watch.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/report/report.h"
#include "coordinator/rolling/rollout/rollback_summary.h"
#include "coordinator/rolling/rollout/suspect_release.h"
#include "coordinator/rolling/spec.h"
#include "coordinator/rpc/grpc_status.h"
#include "coordinator/server/outlet/change_outlet.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kOperationTick = absl::Milliseconds(250);
// A watcher hears at least this often.
constexpr absl::Duration kTellAgain = absl::Seconds(1);
constexpr std::size_t kMostListed = 200;
// An estimate uses up to kRunsForEstimate typical runs among the latest kCandidatesForEstimate operations of its kind.
constexpr std::size_t kRunsForEstimate = 5;
constexpr std::size_t kCandidatesForEstimate = 20;

}  // namespace

struct OperationDesk::Running final : Dispatcher {
  Running(OperationDesk& the_desk, ClusterClaims::Claim the_claim)
      : desk(the_desk),
        claim(std::move(the_claim)),
        cluster(*claim),
        runner(the_desk.journal_, *this, the_desk.clock_),
        clients(the_desk.clock_.WallNow()),
        seconds(the_desk.history_, the_desk.clock_) {}

  void Send(const SendAction& action) override {
    const auto take = [&core_desk = desk, name = cluster, id = runner.operation().id](const v1::ActionResult& result) {
      // An operation that no longer runs needs no answer.
      if (core_desk.RunningOn(name) == id) core_desk.running_.at(name)->input.results[result.action_id()] = result;
    };
    // The engine has its own patience.
    if (!desk.agents_.Ask(cluster, action.host, action.action, absl::InfiniteDuration(), take)) {
      LogWarning(absl::StrCat("action ", action.action.id(), " was not sent: no agent on ", action.host));
    }
  }

  void Observe(const std::string& host, const v1::Observe& facts) override {
    desk.agents_.Observe(cluster, host, facts);
  }

  void Traffic(const TrafficCommand& command) override {
    switch (command.kind) {
      case TrafficCommand::kStart:
        return StartProbes();
      case TrafficCommand::kWindow:
        return OnEachProbe([&command](TrafficProbe& each) { each.EnterWindow(command.window); });
      case TrafficCommand::kNewUsers:
        return OnEachProbe([](TrafficProbe& each) { each.ReplaceUsers(); });
      case TrafficCommand::kReconnect:
        return OnEachProbe([](TrafficProbe& each) { each.Reconnect(/*as_new_visitor=*/false); });
      case TrafficCommand::kNewVisitors:
        return OnEachProbe([](TrafficProbe& each) { each.Reconnect(/*as_new_visitor=*/true); });
      case TrafficCommand::kStop:
        if (!input.traffic_stopped_at.has_value()) input.traffic_stopped_at = desk.clock_.WallNow();
        return OnEachProbe([](TrafficProbe& each) { each.Stop(); });
    }
  }

  void StartProbes() {
    const v1::ClusterDescription& description = desk.registry_.Find(cluster)->description;
    for (const v1::ResourceDescription& resource : description.resources()) {
      const bool is_own = resource.name() == runner.operation().spec.resource();
      std::unique_ptr<TrafficProbe>& its = is_own ? probe : others[resource.name()];
      const v1::TrafficDescription traffic =
          is_own ? TrafficOf(description, resource.name()).traffic : TrafficBeside(description, resource.name());
      if (its != nullptr || traffic.url().empty()) continue;
      its = desk.make_probe_();
      const absl::Status started = its->Start(WithUrlLogin(traffic, desk.registry_.Find(cluster)->url_logins));
      if (!started.ok()) {
        // The engine sees that no traffic runs and says so in its report.
        LogWarning(
            absl::StrCat("cannot start test traffic for ", resource.name(), ": ", std::string(started.message())));
        its.reset();
      }
    }
  }

  void CountClients() {
    const NodeVisit* const visit = runner.operation().Current();
    const bool is_out = visit != nullptr && visit->step > v1::NODE_STEP_BASELINE;
    for (const NodeVisit* const out : runner.operation().UnderWay()) {
      if (out->open_connections > 0) clients.ExpectCutConnections(out->node, out->open_connections);
    }
    clients.SetRepairsOver(AreRepairsOver(runner.operation()), input.traffic.windows);
    clients.Take(*desk.registry_.Find(cluster), is_out ? VisitWindow(*visit) : "");
  }

  // What all clients have felt so far.
  TrafficView Felt() const {
    TrafficView felt = probe == nullptr ? TrafficView() : probe->Snapshot();
    const v1::ClusterDescription& description = desk.registry_.Find(cluster)->description;
    felt.is_guessed = TrafficOf(description, runner.operation().spec.resource()).is_guessed;
    for (const auto& [resource, other] : others) {
      if (other == nullptr) continue;
      TrafficView its = other->Snapshot();
      felt.running = felt.running || its.running;
      felt.others[resource] = std::move(its.windows);
      felt.other_users[resource] = std::move(its.users);
    }
    felt.clients = clients.Counted(felt.windows);
    return felt;
  }

  void LimitTestRates() {
    for (const auto& [resource, limit] : input.traffic.test_rate_limits) {
      const auto other = others.find(resource);
      TrafficProbe* const its = resource == runner.operation().spec.resource() ? probe.get()
                                : other == others.end()                        ? nullptr
                                                                               : other->second.get();
      if (its != nullptr) its->LimitRate(limit);
    }
  }

  void OnEachProbe(absl::FunctionRef<void(TrafficProbe&)> command) {
    if (probe != nullptr) command(*probe);
    for (const auto& [resource, other] : others) {
      if (other != nullptr) command(*other);
    }
  }

  void WakeAt(const std::string&, absl::Time time) override {
    if (time >= wake_at && wake_at > desk.clock_.WallNow()) return;
    wake_at = time;
    desk.core_.PostAfter(std::max(absl::ZeroDuration(), time - desk.clock_.WallNow()),
                         [&core_desk = desk, name = cluster] { core_desk.OnChanged(name); });
  }

  OperationDesk& desk;
  const ClusterClaims::Claim claim;
  const std::string cluster;
  OperationRunner runner;
  ClientErrors clients;
  RealTrafficWatch real_traffic;
  OperationInput input;
  std::unique_ptr<TrafficProbe> probe;                          // the operation's own application's
  std::map<std::string, std::unique_ptr<TrafficProbe>> others;  // by resource; nullptr: not measured
  SecondsKeeper seconds;
  absl::Time wake_at = absl::InfiniteFuture();
  std::vector<std::shared_ptr<WatchStream>> watchers;
  absl::Time told_at = absl::InfinitePast();
  std::string told;
};

OperationDesk::OperationDesk(const Desk& desk, AgentDesk& agents, Journal& journal, HistoryStore& history,
                             ClusterClaims& claims, ProbeFactory make_probe)
    : Desk(desk),
      agents_(agents),
      journal_(journal),
      history_(history),
      claims_(claims),
      make_probe_(std::move(make_probe)) {}

OperationDesk::~OperationDesk() = default;

absl::Status OperationDesk::Resume(const std::string& coordinator_uuid, uint64_t epoch) {
  absl::StatusOr<std::vector<std::vector<v1::JournalRecord>>> unfinished = UnfinishedOperations(journal_);
  if (!unfinished.ok()) return unfinished.status();
  for (const std::vector<v1::JournalRecord>& records : *unfinished) {
    const std::string& cluster = records.front().cluster();
    absl::StatusOr<ClusterClaims::Claim> claim =
        TakeCluster(records.front().operation_began().spec(), records.front().operation_id());
    if (!claim.ok()) return claim.status();
    auto running = std::make_unique<Running>(*this, *std::move(claim));
    if (const absl::Status resumed = running->runner.Resume(records, coordinator_uuid, epoch); !resumed.ok()) {
      // One operation's records must not keep the coordinator from serving all clusters.
      set_aside_[cluster] = absl::StrCat(
          "operation ", records.front().operation_id(),
          " was set aside, because it cannot be resumed: ", resumed.message(),
          ". Its leases expire automatically; to end them now, run 'jettyfleet restore CLUSTER --why TEXT'");
      LogError(set_aside_[cluster]);
      continue;
    }
    running->seconds.Resume(records.front().operation_id());
    LogInfo(absl::StrCat("operation ", records.front().operation_id(), " on ", cluster, " resumes"));
    follower_(running->runner.operation());
    registry_.Expect(cluster);
    running_[cluster] = std::move(running);
    core_.Post([this, cluster] { Tick(cluster); });
  }
  return absl::OkStatus();
}

void OperationDesk::OnClockSetBack() {
  for (auto& [cluster, running] : running_) {
    if (const absl::Status moved = running->runner.OnClockSetBack(); !moved.ok()) {
      LogError(absl::StrCat("operation ", running->runner.operation().id, ": ", moved.message()));
    }
    running->wake_at = absl::InfiniteFuture();
    running->told_at = absl::InfinitePast();
    core_.Post([this, name = cluster] { OnChanged(name); });
  }
}

std::string OperationDesk::RunningOn(const std::string& cluster) const {
  const auto found = running_.find(cluster);
  return found == running_.end() ? "" : found->second->runner.operation().id;
}

const Operation* OperationDesk::FindPaused(const std::string& cluster) const {
  const auto found = running_.find(cluster);
  const bool is_paused = found != running_.end() && ReportOf(*found->second).state() == v1::OPERATION_STATE_PAUSED;
  return is_paused ? &found->second->runner.operation() : nullptr;
}

std::vector<v1::Wait> OperationDesk::CurrentWaits(const std::string& cluster) const {
  const auto found = running_.find(cluster);
  return found == running_.end() ? std::vector<v1::Wait>() : found->second->runner.waits();
}

absl::StatusOr<ClusterClaims::Claim> OperationDesk::TakeCluster(const v1::DrillSpec& spec,
                                                                const std::string& operation_id) {
  const auto abort = [this, cluster = spec.cluster(), operation_id](const std::string& by) {
    if (RunningOn(cluster) == operation_id) running_.at(cluster)->input.aborted_by = by;
    core_.Post([this, cluster] { OnChanged(cluster); });
  };
  return claims_.Take(spec.cluster(), {operation_id, spec.who(), spec.why(), abort});
}

absl::Status OperationDesk::Start(v1::DrillSpec spec, std::string* operation_id) {
  const ClusterView& view = *registry_.Find(spec.cluster());
  const std::string id =
      operation_id->empty() ? NewOperationId(spec.has_rollout() ? "ro" : "d", clock_.WallNow()) : *operation_id;
  absl::StatusOr<ClusterClaims::Claim> claim = TakeCluster(spec, id);
  if (!claim.ok()) return claim.status();
  FillDefaults(view, &spec);
  if (const absl::Status valid = CheckSpec(view.description, spec); !valid.ok()) return valid;
  if (absl::Status usable = CheckTrafficFiles(view.description, view.url_logins); !usable.ok()) return usable;
  // A rollback keeps `despite_alerts` of the rollout that it takes back.
  if (spec.rollout().rolls_back().empty()) {
    if (spec.despite_alerts() && (!spec.has_rollout() || spec.why().empty())) {
      return absl::InvalidArgumentError("--despite-alerts is for rollouts, and needs a reason; add --why TEXT");
    }
    spec.clear_versions();
    if (PolicyOf(spec).changes_release() && !spec.rollout().version().empty())
      *spec.mutable_versions() = version_source_(view, spec);
  } else if (spec.has_versions()) {
    *spec.mutable_versions() = version_source_(view, spec);
  }
  const HostView* const dc = DcView(view);
  for (const std::string& node : spec.nodes()) {
    // One that is off, and any for a moment, may not have been heard since the coordinator began.
    const bool may_be = dc == nullptr || FindMember(dc->report.cluster().nodes(), node) != nullptr;
    if (!view.nodes.contains(node) && !may_be && spec.rollout().rolls_back().empty()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "cluster ", spec.cluster(), " has no node ", node, " with an agent; nodes with an agent: ",
          absl::StrJoin(view.nodes, ", ", [](std::string* out, const auto& entry) { out->append(entry.first); })));
    }
  }
  *operation_id = id;
  return Begin(spec, id, *std::move(claim));
}

absl::Status OperationDesk::StartFollowing(const v1::DrillSpec& spec, const std::string& operation_id) {
  absl::StatusOr<ClusterClaims::Claim> claim = TakeCluster(spec, operation_id);
  if (!claim.ok()) return claim.status();
  registry_.Expect(spec.cluster());
  if (const absl::Status valid = CheckSpec(registry_.Find(spec.cluster())->description, spec); !valid.ok()) {
    return valid;
  }
  return Begin(spec, operation_id, *std::move(claim));
}

absl::Status OperationDesk::Begin(v1::DrillSpec spec, const std::string& operation_id, ClusterClaims::Claim claim) {
  MarkSuspectNodes(*registry_.Find(spec.cluster()), PolicyOf(spec), &spec);
  const v1::JournalRecord began =
      OperationBeganRecord({clock_.WallNow(), operation_id, spec.cluster(), spec.who(), spec.why()}, spec);
  auto running = std::make_unique<Running>(*this, std::move(claim));
  if (const absl::Status begun = running->runner.Begin(began); !begun.ok()) return begun;
  set_aside_.erase(spec.cluster());
  follower_(running->runner.operation());
  running_[spec.cluster()] = std::move(running);
  core_.Post([this, cluster = spec.cluster()] { Tick(cluster); });
  return absl::OkStatus();
}

absl::Status OperationDesk::SetPause(const std::string& operation_id, bool pause, const std::string& who,
                                     const std::string& why) {
  Running* const running = FindRunning(operation_id);
  if (running == nullptr) {
    return absl::NotFoundError(absl::StrCat("operation ", operation_id, " is not running; see 'jettyfleet status'"));
  }
  running->input.pause_request = {pause, why.empty() ? who : absl::StrCat(who, ": ", why), clock_.WallNow()};
  core_.Post([this, cluster = running->cluster] { OnChanged(cluster); });
  return absl::OkStatus();
}

void OperationDesk::Watch(const std::string& cluster, const std::string& operation_id,
                          std::shared_ptr<WatchStream> stream) {
  for (const auto& [name, running] : running_) {
    const std::string& id = running->runner.operation().id;
    if ((!cluster.empty() && name != cluster) || (!operation_id.empty() && id != operation_id)) continue;
    running->watchers.push_back(std::move(stream));
    running->told.clear();
    Tell(running.get());
    return;
  }
  v1::WatchOperationResponse response;
  const absl::Status got = Get(cluster, operation_id, response.mutable_report());
  if (got.ok()) stream->Write(std::move(response));
  stream->Close(got);
}

absl::Status OperationDesk::List(const v1::ListOperationsRequest& request, v1::ListOperationsResponse* response) const {
  std::vector<std::pair<uint64_t, std::string>> newest;  // by their first record
  bool earlier = false;
  const auto take = [&](const v1::JournalRecord& record) {
    const char* const kind = record.operation_began().spec().has_rollout() ? "rollout" : "drill";
    if (!request.kind().empty() && request.kind() != kind) return true;
    earlier = newest.size() == kMostListed;
    if (!earlier) newest.emplace_back(record.sequence(), record.operation_id());
    return !earlier;
  };
  if (const absl::Status read = journal_.ReadBeginnings(request.cluster(), request.before(), take); !read.ok()) {
    return read;
  }
  std::vector<v1::OperationReport> reports;
  std::size_t bytes = 0;
  for (const auto& [sequence, id] : newest) {
    if (request.in_pages() && bytes >= kPageBytes) {
      earlier = true;
      break;
    }
    if (const absl::Status got = ReadReport("", id, &reports.emplace_back()); !got.ok()) return got;
    bytes += reports.back().ByteSizeLong();
  }
  if (!request.in_pages() && bytes > kLongestAnswerBytes) {
    return absl::OutOfRangeError(
        "there are too many operations for this version of the client; name a cluster, or update the client");
  }
  if (request.in_pages() && earlier) response->set_next(newest[reports.size() - 1].first);
  for (auto report = reports.rbegin(); report != reports.rend(); ++report) {
    *response->add_operations() = std::move(*report);
  }
  return absl::OkStatus();
}

absl::Status OperationDesk::Recall(const std::string& cluster, const std::function<bool(const v1::DrillSpec&)>& wanted,
                                   v1::ListOperationsResponse* response) const {
  std::vector<std::string> newest;
  const absl::Status read = journal_.ReadBeginnings(cluster, 0, [&](const v1::JournalRecord& record) {
    if (wanted(record.operation_began().spec())) newest.push_back(record.operation_id());
    return newest.size() < kMostListed;
  });
  if (!read.ok()) return read;
  for (auto id = newest.rbegin(); id != newest.rend(); ++id) {
    if (const absl::Status got = ReadReport("", *id, response->add_operations()); !got.ok()) return got;
  }
  return absl::OkStatus();
}

absl::Status OperationDesk::Get(const std::string& cluster, const std::string& operation_id,
                                v1::OperationReport* report) const {
  if (const absl::Status read = ReadReport(cluster, operation_id, report); !read.ok()) return read;
  if (!report->has_ended_at() || !PolicyOf(report->spec()).changes_release()) return absl::OkStatus();
  std::string rollback_id;
  const absl::Status searched =
      journal_.ReadBeginnings(report->spec().cluster(), 0, [&](const v1::JournalRecord& newer) {
        if (newer.operation_began().spec().rollout().rolls_back() == report->id()) rollback_id = newer.operation_id();
        if (newer.operation_began().spec().rollout().continues().id() == report->id()) {
          report->set_continued_as(newer.operation_id());
        }
        return rollback_id.empty() && newer.operation_id() != report->id();
      });
  if (!searched.ok() || rollback_id.empty()) return searched;
  v1::OperationReport rollback;
  if (const absl::Status read = ReadReport("", rollback_id, &rollback); !read.ok()) return read;
  AddRollbackSummary(rollback, report);
  return absl::OkStatus();
}

absl::Status OperationDesk::ReadReport(const std::string& cluster, const std::string& operation_id,
                                       v1::OperationReport* report) const {
  std::string id = operation_id;
  if (id.empty()) {
    const absl::Status read = journal_.ReadBeginnings(cluster, 0, [&id](const v1::JournalRecord& record) {
      id = record.operation_id();
      return false;
    });
    if (!read.ok()) return read;
    if (id.empty()) {
      return absl::NotFoundError(absl::StrCat("cluster ", cluster, " has had no operation yet"));
    }
  }
  if (const Running* const running = FindRunning(id); running != nullptr) {
    *report = ReportOf(*running);
    return absl::OkStatus();
  }
  Operation operation;
  if (const absl::Status replayed = Replay(cluster, id, &operation); !replayed.ok()) return replayed;
  // With its nodes as they are now: in the morning people ask whether they serve.
  const ClusterView* const view = registry_.Find(operation.cluster);
  *report = Report(operation, view == nullptr ? ClusterView() : *view, TrafficView());
  return absl::OkStatus();
}

absl::Status OperationDesk::GetWithSeconds(const std::string& cluster, const std::string& operation_id,
                                           v1::OperationReport* report) const {
  if (const absl::Status got = Get(cluster, operation_id, report); !got.ok()) return got;
  absl::StatusOr<std::vector<v1::TrafficSecond>> rows;
  std::vector<v1::StepMark> marks;
  std::vector<v1::StepSpan> spans;
  auto& node_errors = *report->mutable_seconds()->mutable_node_errors();
  if (const Running* const running = FindRunning(report->id()); running != nullptr) {
    rows = running->seconds.Rows(running->probe.get());
    marks = StepMarks(running->runner.operation());
    spans = StepSpans(running->runner.operation(), clock_.WallNow());
    node_errors.Assign(running->input.traffic.node_errors.begin(), running->input.traffic.node_errors.end());
  } else {
    Operation operation;
    if (const absl::Status replayed = Replay("", report->id(), &operation); !replayed.ok()) return replayed;
    rows = history_.FindSeconds(report->id());
    marks = StepMarks(operation);
    spans = StepSpans(operation, clock_.WallNow());
    if (operation.end.has_value()) node_errors = operation.end->node_errors();
  }
  if (!rows.ok()) return rows.status();
  *report->mutable_seconds()->mutable_rows() = {rows->begin(), rows->end()};
  *report->mutable_seconds()->mutable_marks() = {marks.begin(), marks.end()};
  *report->mutable_seconds()->mutable_spans() = {spans.begin(), spans.end()};
  return absl::OkStatus();
}

absl::Status OperationDesk::Replay(const std::string& cluster, const std::string& operation_id,
                                   Operation* operation) const {
  std::optional<v1::OperationEnded> set_aside;
  absl::Time last_at;
  bool any = false;
  const absl::Status read = journal_.ReadOperation(operation_id, [&](const v1::JournalRecord& record) {
    any |= record.has_operation_began();
    if (!any) return false;
    last_at = FromProto(record.at());
    if (const absl::Status applied = Apply(record, operation); !applied.ok() && !set_aside.has_value()) {
      set_aside.emplace().set_state(v1::OPERATION_STATE_ABORTED);
      set_aside->set_code(v1::RESULT_CODE_COORDINATOR_FAULT);
      set_aside->set_reason(absl::StrCat("set aside, because it cannot be resumed: ", applied.message()));
    }
    return true;
  });
  if (!read.ok()) return read;
  if (set_aside.has_value() && !operation->end.has_value()) {
    operation->end = set_aside;
    operation->ended_at = last_at;
  }
  if (any && (cluster.empty() || operation->cluster == cluster)) return absl::OkStatus();
  return absl::NotFoundError(absl::StrCat("unknown operation ", operation_id, "; 'jettyfleet events' shows the IDs"));
}

v1::OperationReport OperationDesk::ReportOf(const Running& running) const {
  v1::OperationReport report =
      Report(running.runner.operation(), *registry_.Find(running.cluster), running.input.traffic);
  report.mutable_waits()->Add(running.runner.waits().begin(), running.runner.waits().end());
  return report;
}

OperationDesk::Running* OperationDesk::FindRunning(const std::string& operation_id) const {
  for (const auto& [name, running] : running_) {
    if (running->runner.operation().id == operation_id) return running.get();
  }
  return nullptr;
}

absl::StatusOr<std::map<std::string, std::string>> OperationDesk::Newest(absl::Time since,
                                                                         bool (*wanted)(const v1::DrillSpec&)) const {
  std::map<std::string, std::string> newest;
  const absl::Status read = journal_.ReadBeginnings("", 0, [&](const v1::JournalRecord& record) {
    if (FromProto(record.at()) < since) return false;
    if (wanted(record.operation_began().spec())) newest.emplace(record.cluster(), record.operation_id());
    return true;
  });
  if (!read.ok()) return read;
  return newest;
}

v1::DurationEstimate OperationDesk::Estimate(const v1::DrillSpec& spec, const PlannedVisits& visits) const {
  std::vector<std::string> candidates;
  const absl::Status read = journal_.ReadBeginnings(spec.cluster(), 0, [&](const v1::JournalRecord& record) {
    if (DoSameWork(record.operation_began().spec(), spec)) candidates.push_back(record.operation_id());
    return candidates.size() < kCandidatesForEstimate;
  });
  if (!read.ok()) LogWarning(absl::StrCat("cannot read earlier operations to estimate the duration: ", read.message()));
  std::vector<Operation> earlier;
  for (const std::string& id : candidates) {
    Operation operation;
    if (Replay(spec.cluster(), id, &operation).ok() && IsTypicalRun(operation)) earlier.push_back(std::move(operation));
    if (earlier.size() == kRunsForEstimate) break;
  }
  return EstimateDuration(spec, visits, earlier);
}

void OperationDesk::Tick(const std::string& cluster) {
  // What follows it by itself ticks for itself.
  const std::string id = RunningOn(cluster);
  OnChanged(cluster);
  if (!id.empty() && RunningOn(cluster) == id) core_.PostAfter(kOperationTick, [this, cluster] { Tick(cluster); });
}

void OperationDesk::OnChanged(const std::string& cluster) {
  const auto found = running_.find(cluster);
  if (found == running_.end()) return;
  Running& running = *found->second;
  running.CountClients();
  running.input.traffic = running.Felt();
  running.real_traffic.Update(running.runner.operation(), *registry_.Find(cluster), clock_.WallNow(),
                              &running.input.traffic);
  running.LimitTestRates();
  adviser_(running.runner.operation(), *registry_.Find(cluster), &running.input);
  if (running.probe != nullptr) running.seconds.Keep(running.runner.operation().id, *running.probe);
  if (const absl::Status stepped = running.runner.Step(*registry_.Find(cluster), running.input); !stepped.ok()) {
    LogError(absl::StrCat("operation ", running.runner.operation().id, ": ", std::string(stepped.message())));
  }
  onlooker_(running.runner.operation(), *registry_.Find(cluster));
  Tell(&running);
  if (!running.runner.ended()) return;
  if (running.probe != nullptr) running.seconds.KeepLast(running.runner.operation().id, *running.probe);
  const Operation ended = running.runner.operation();
  LogInfo(absl::StrCat("operation ", ended.id, " on ", cluster, " has ended"));
  for (const std::shared_ptr<WatchStream>& watcher : running.watchers) watcher->Close(absl::OkStatus());
  running_.erase(found);
  // Last: it may begin what follows.
  follower_(ended);
}

void OperationDesk::Tell(Running* running) {
  if (running->watchers.empty()) return;
  const absl::Time now = clock_.WallNow();
  const bool ended = running->runner.ended();
  if (!ended && now - running->told_at < kOperationTick / 2) return;
  v1::WatchOperationResponse response;
  *response.mutable_report() = ReportOf(*running);
  std::string text = response.SerializeAsString();
  if (!ended && text == running->told && now - running->told_at < kTellAgain) return;
  running->told = std::move(text);
  running->told_at = now;
  std::erase_if(running->watchers, [](const auto& watcher) { return watcher->over(); });
  for (const std::shared_ptr<WatchStream>& watcher : running->watchers) watcher->Write(response);
}

}  // namespace jettyfleet
