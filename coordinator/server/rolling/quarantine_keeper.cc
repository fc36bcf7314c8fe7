#include "coordinator/server/rolling/quarantine_keeper.h"

#include <algorithm>
#include <memory>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/rollout/kept_out.h"
#include "coordinator/server/rolling/late_action.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kPollInterval = absl::Seconds(1);
constexpr absl::Duration kMaxHealthAge = absl::Seconds(3);
// A request to a load balancer's agent is repeated after this time.
constexpr absl::Duration kAnswerTimeout = absl::Seconds(10);
// A lease is renewed when half of this is left. The node gets clients if the coordinator stays away for longer.
constexpr absl::Duration kQuarantineLease = absl::Minutes(30);
// A quarantine ends if no other server has taken clients for this long.
constexpr absl::Duration kNoPeersTime = absl::Seconds(5);
constexpr std::size_t kMaxRememberedOperations = 64;

const v1::MaintenanceFact& TaskOf(const ClusterView& view, const std::string& node) {
  const auto host = view.nodes.find(node);
  return host == view.nodes.end() ? v1::MaintenanceFact::default_instance() : host->second.report.maintenance();
}

bool IsTaskRunning(const v1::MaintenanceFact& task) {
  return !task.operation_id().empty() && task.phase() != v1::MaintenanceFact::PHASE_OVER;
}

bool IsUnitActive(const ClusterView& view, const v1::QuarantinedNode& quarantine) {
  const HostView* const host = ConnectedNode(view, quarantine.node());
  const v1::ResourceDescription* const resource = FindResource(view, quarantine.resource());
  return host != nullptr && resource != nullptr && UnitActive(*host, *resource) == v1::ANSWER_YES;
}

// Returns true if the cluster is at rest with all of the application's instances on other nodes.
bool IsSpareNode(const ClusterView& view, const v1::QuarantinedNode& quarantine) {
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const resource = FindResource(view, quarantine.resource());
  if (dc == nullptr || resource == nullptr) return false;
  const v1::ClusterFact& fact = dc->report.cluster();
  const v1::ClusterNodeFact* const member = FindMember(fact.nodes(), quarantine.node());
  return fact.idle() == v1::ANSWER_YES && member != nullptr && member->online() &&
         IsSpare(*resource, StartedOn(fact, *resource), quarantine.node());
}

// A load balancer may have no health checks at all, as nginx has none.
bool MaySendClientsToStoppedNode(const ServerRef& server) {
  return !server.kind().ReportsChecksAndTraffic() && !server.kind().IsSteeredOnEachNode();
}

// Returns a node on which the application serves clients, or "" if there is none.
std::string FindServingPeer(const ClusterView& view, const std::string& resource) {
  for (const ServerRef& server : ServersOf(view)) {
    const bool serves = server.resource->name() == resource && ServesClients(view, server);
    if (serves && ConnectedNode(view, server.node) != nullptr) return server.node;
  }
  return "";
}

}  // namespace

void QuarantineKeeper::Step(const std::string& cluster) {
  const ClusterView* const view = registry_.Find(cluster);
  if (view == nullptr) return;
  const absl::Time now = clock_.WallNow();
  std::erase_if(sent_at_, [now](const auto& sent) { return absl::AbsDuration(now - sent.second) >= kAnswerTimeout; });
  for (const auto& [node, record] : view->hosts_out) {
    if (IsWithAPerson(*view, node) && claims_.HolderOf(cluster) != record.operation_id()) KeepClientsAway(*view, node);
  }
  Entries& entries = entries_[cluster];
  UpdateEntries(*view, &entries);
  for (auto& [key, entry] : entries) Advance(*view, &entry);
  Publish(cluster);
  if (!entries.empty()) later_.Post(cluster, kPollInterval);
}

void QuarantineKeeper::KeepClientsAway(const ClusterView& view, const std::string& node) {
  const std::string& operation_id = TaskOf(view, node).operation_id();
  int index = 0;
  for (const ServerRef& server : ServersOf(view, node)) {
    const ServerChange change{.backend = server.backend,
                              .server = server.server,
                              .state = v1::LbServerFact::ADMIN_STATE_MAINT,
                              .lease_id = LbLeaseId(operation_id, node, index++),
                              .lease = kQuarantineLease};
    const bool is_open = server.IsPutInto(v1::LbServerFact::ADMIN_STATE_READY) && server.Lease(kServerLease) == nullptr;
    if (!is_open || !MaySendClientsToStoppedNode(server)) continue;
    const std::string key = absl::StrCat(server.host, "/", change.lease_id);
    if (!sent_at_.try_emplace({key, change.state}, clock_.WallNow()).second) continue;
    SendServerChange(view, server.host, operation_id, change, [](const v1::ActionResult&) {});
  }
}

void QuarantineKeeper::UpdateEntries(const ClusterView& view, Entries* entries) {
  const std::string running = claims_.HolderOf(view.cluster);
  Entries current;
  for (const ServerRef& server : ServersOf(view)) {
    const v1::LeaseFact* const lease = server.Lease(kServerLease);
    const Entries::key_type key{server.node, server.resource->name()};
    const auto known = entries->find(key);
    // A failed node that was returned as the last server is reported until it passes, or an operation takes it out.
    const bool has_clients = known != entries->end() && known->second.quarantine.has_clients();
    const bool is_taken_out =
        has_clients && lease != nullptr && lease->operation_id() != known->second.quarantine.operation_id();
    const bool is_known = known != entries->end() && !is_taken_out;
    // The lease of a load balancer whose agent is not connected is presumed to be there still.
    if (lease == nullptr && server.lb != nullptr && !has_clients) continue;
    const bool has_new_owner = lease != nullptr && lease->operation_id() != running &&
                               (!is_known || lease->operation_id() != known->second.quarantine.operation_id());
    std::optional<Entry> adopted = has_new_owner ? Adopt(view, server, *lease) : std::nullopt;
    if (adopted.has_value()) {
      // An operation that has stopped before it changed the node leaves the reason for the quarantine as it was.
      if (is_known && adopted->phase == Phase::kAwaitingHealth && known->second.phase == Phase::kFailed &&
          !adopted->quarantine.has_new_release()) {
        adopted = known->second;
        adopted->quarantine.set_operation_id(lease->operation_id());
      }
      current.insert_or_assign(key, *std::move(adopted));
    } else if (is_known) {
      current.try_emplace(key, known->second);
    }
  }
  for (const auto& [key, entry] : *entries) {
    if (current.contains(key) || entry.phase != Phase::kFailed || !running.empty()) continue;
    events_.Add(
        view.cluster, key.first,
        absl::StrCat("the quarantine of ", key.second, " on ", key.first, " is over, because its lease has expired"));
  }
  *entries = std::move(current);
}

std::optional<QuarantineKeeper::Entry> QuarantineKeeper::Adopt(const ClusterView& view, const ServerRef& server,
                                                               const v1::LeaseFact& lease) {
  const Operation* const operation = EndedOperation(lease.operation_id());
  if (operation == nullptr) return std::nullopt;
  const bool is_after_task = TaskOf(view, server.node).operation_id() == operation->id;
  if (!is_after_task && !IsKeptOut(*operation, server.node)) return std::nullopt;
  Entry entry;
  entry.quarantine = QuarantineAfter(*operation, view.description, server.node, server.resource->name());
  if (!entry.quarantine.problem().empty()) entry.phase = Phase::kFailed;
  entry.needs_smoke_test = operation->spec.rollout().smoke_test() != v1::SMOKE_TEST_MODE_OFF;
  return entry;
}

const Operation* QuarantineKeeper::EndedOperation(const std::string& id) {
  auto known = ended_.find(id);
  if (known == ended_.end()) {
    Operation operation;
    const absl::Status read = journal_.ReadOperation(
        id, [&operation](const v1::JournalRecord& record) { return Apply(record, &operation).ok(); });
    // Only a final answer is remembered: the operation has ended, or the id is not that of an operation.
    if (!read.ok() || (!operation.id.empty() && !operation.end.has_value())) return nullptr;
    if (ended_.size() >= kMaxRememberedOperations) ended_.clear();
    known = ended_.emplace(id, std::nullopt).first;
    if (operation.end.has_value()) known->second = std::move(operation);
  }
  return known->second.has_value() ? &*known->second : nullptr;
}

void QuarantineKeeper::Advance(const ClusterView& view, Entry* entry) {
  const v1::QuarantinedNode& quarantine = entry->quarantine;
  const absl::Time now = clock_.WallNow();
  const bool is_task_running = IsTaskRunning(TaskOf(view, quarantine.node()));
  const bool is_active = !is_task_running && IsUnitActive(view, quarantine);
  const bool is_needed = is_active && IsLastServer(view, quarantine.node(), quarantine.resource());
  entry->no_peers_since = is_needed ? std::min(entry->no_peers_since, now) : absl::InfiniteFuture();
  const bool is_out = entry->phase != Phase::kCleared && !quarantine.has_clients();
  const bool has_to_serve = is_out && is_needed && now >= entry->no_peers_since + kNoPeersTime;
  if (has_to_serve && entry->phase == Phase::kFailed) {
    entry->quarantine.set_has_clients(true);
    events_.Add(view.cluster, quarantine.node(), DescribeQuarantine(quarantine));
  } else if (has_to_serve) {
    Clear(view, "no other node serves", entry);
  } else if (entry->phase == Phase::kAwaitingHealth && is_active) {
    StartTestWhenHealthy(view, entry);
  } else if (entry->phase == Phase::kAwaitingHealth && !is_task_running && IsSpareNode(view, quarantine)) {
    Clear(view, "it is a spare node without an instance", entry);
  }
  RenewOrEndLeases(view, *entry);
}

void QuarantineKeeper::StartTestWhenHealthy(const ClusterView& view, Entry* entry) {
  const v1::QuarantinedNode& quarantine = entry->quarantine;
  // An operation that has taken the lease over tests the node itself.
  const bool is_taken_over = absl::c_any_of(
      ServersFor(view, quarantine.resource(), quarantine.node()), [&quarantine](const ServerRef& server) {
        const v1::LeaseFact* const lease = server.Lease(kServerLease);
        return lease != nullptr && lease->operation_id() != quarantine.operation_id();
      });
  if (is_taken_over) return;
  const HostView& host = *ConnectedNode(view, quarantine.node());
  const absl::Duration age = clock_.WallNow() - host.fresh.http;
  if (age >= kPollInterval) {
    v1::Observe observe;
    observe.set_http(true);
    agents_.Observe(view.cluster, host.host, observe);
  }
  const v1::ResourceDescription& resource = *FindResource(view, quarantine.resource());
  if (age > kMaxHealthAge + FromProto(resource.health().timeout()) || HttpHealthy(host, resource) != v1::ANSWER_YES) {
    return;
  }
  std::optional<SmokeTestPlan> plan =
      PlanSmokeTest(view.description, quarantine.resource(), quarantine.has_new_release());
  if (!entry->needs_smoke_test || !plan.has_value()) return Clear(view, "it passes its health check", entry);
  const TestRun run{view.cluster, {quarantine.node(), quarantine.resource()}, ++tests_, *std::move(plan)};
  if (!SendTest(view, host.host, run.plan, std::bind_front(&QuarantineKeeper::OnTestEnded, this, run))) return;
  entry->phase = Phase::kTesting;
  entry->test_number = run.number;
}

bool QuarantineKeeper::SendTest(const ClusterView& view, const std::string& node, const SmokeTestPlan& plan,
                                Agents::Answered done) {
  return agents_.Look(view, node, NewOperationId("p", clock_.WallNow()), absl::StrCat("smoke-", plan.test.resource()),
                      SmokeTestAction(plan, view, node), SmokeTestTimeout(plan), std::move(done));
}

void QuarantineKeeper::OnTestEnded(const TestRun& run, const v1::ActionResult& result) {
  const ClusterView* const view = registry_.Find(run.cluster);
  if (view == nullptr) return;
  // An implicit test counts only if a node that serves passes it.
  const std::optional<SmokeTestPlan> trial = PlanSmokeTrial(view->description, run.key.second);
  const bool needs_trial = run.plan.is_implicit && trial.has_value() && !HasPassedSmokeTest(result);
  const auto on_trial_ended = [this, run, result](const v1::ActionResult& of_peer) {
    EndTest(run, result, /*fails_on_peer=*/!HasPassedSmokeTest(of_peer));
  };
  if (needs_trial && SendTest(*view, FindServingPeer(*view, run.key.second), *trial, on_trial_ended)) return;
  EndTest(run, result, /*fails_on_peer=*/false);
}

void QuarantineKeeper::EndTest(const TestRun& run, const v1::ActionResult& result, bool fails_on_peer) {
  const ClusterView* const view = registry_.Find(run.cluster);
  Entries& entries = entries_[run.cluster];
  const auto found = entries.find(run.key);
  if (view == nullptr || found == entries.end()) return;
  Entry& entry = found->second;
  if (entry.phase != Phase::kTesting || entry.test_number != run.number) return;
  const bool is_answer_lost = result.outcome() == v1::ActionResult::OUTCOME_TIMED_OUT && !result.has_began_at();
  const bool is_unsupported = run.plan.is_implicit && result.outcome() == v1::ActionResult::OUTCOME_UNIMPLEMENTED;
  if (is_answer_lost) {
    entry.phase = Phase::kAwaitingHealth;
  } else if (HasPassedSmokeTest(result)) {
    Clear(*view, "it has passed its smoke test", &entry);
  } else if (fails_on_peer || is_unsupported) {
    Clear(*view, "it passes its health check (the path in traffic.url cannot be tested directly on a node)", &entry);
  } else {
    entry.phase = Phase::kFailed;
    entry.quarantine.set_problem(absl::StrCat("it ", DescribeSmokeTestProblem(result)));
    *entry.quarantine.mutable_output() = result.smoke_test().output();
    events_.Add(run.cluster, run.key.first, DescribeQuarantine(entry.quarantine));
  }
  OnChanged(run.cluster);
}

void QuarantineKeeper::Clear(const ClusterView& view, const std::string& why, Entry* entry) {
  entry->phase = Phase::kCleared;
  v1::QuarantinedNode& quarantine = entry->quarantine;
  quarantine.clear_problem();
  quarantine.clear_output();
  quarantine.clear_has_clients();
  events_.Add(view.cluster, quarantine.node(),
              absl::StrCat(quarantine.resource(), " on ", quarantine.node(), " returns to rotation, because ", why));
}

void QuarantineKeeper::RenewOrEndLeases(const ClusterView& view, const Entry& entry) {
  const v1::QuarantinedNode& quarantine = entry.quarantine;
  const v1::MaintenanceFact& task = TaskOf(view, quarantine.node());
  const bool has_failed = entry.phase == Phase::kFailed;
  const bool is_cleared = entry.phase == Phase::kCleared || quarantine.has_clients();
  // The lease of a node on which nothing runs is left to expire if the load balancer's checks keep clients away.
  const bool is_needed = has_failed || (IsTaskRunning(task) ? !IsOutByHand(task) : IsUnitActive(view, quarantine));
  const absl::Time now = clock_.WallNow();
  for (const ServerRef& server : ServersFor(view, quarantine.resource(), quarantine.node())) {
    const v1::LeaseFact* const lease = server.Lease(kServerLease);
    if (lease == nullptr || lease->operation_id() != quarantine.operation_id()) continue;
    // The rollback that follows a failed rollout takes the lease over, and a renewal could cross that.
    const bool is_awaited = claims_.HolderOf(view.cluster).starts_with(FollowingRollbackId(quarantine.operation_id()));
    const absl::Duration renew_within = is_awaited ? 2 * kAnswerTimeout : kQuarantineLease / 2;
    const bool ends_early =
        FromProto(lease->ends_at()) - now < renew_within || (has_failed && lease->ends_in_silence());
    if (!is_cleared && !((is_needed || MaySendClientsToStoppedNode(server)) && ends_early)) continue;
    const auto state = is_cleared ? v1::LbServerFact::ADMIN_STATE_READY : v1::LbServerFact::ADMIN_STATE_MAINT;
    if (!sent_at_.try_emplace({absl::StrCat(server.host, "/", lease->id()), state}, now).second) continue;
    const ServerChange change{.backend = server.backend,
                              .server = server.server,
                              .state = state,
                              .lease_id = lease->id(),
                              .lease = is_cleared ? std::nullopt : std::optional(kQuarantineLease),
                              .until_checked = is_cleared};
    // Without a new report, `status` would show the server in maintenance without a lease for some seconds.
    const auto observe_server = [this, cluster = view.cluster, host = server.host](const v1::ActionResult&) {
      v1::Observe observe;
      observe.set_lb_servers(true);
      agents_.Observe(cluster, host, observe);
    };
    SendServerChange(view, server.host, quarantine.operation_id(), change, observe_server);
  }
}

bool QuarantineKeeper::SendServerChange(const ClusterView& view, const std::string& host,
                                        const std::string& operation_id, const ServerChange& change,
                                        Agents::Answered done) {
  LateAction late{
      .host = host, .subject = change.lease_id, .operation_id = operation_id, .action = SetServerAction(change)};
  const absl::Duration extra_time = KindOfBackend(change.backend).ExtraActionTime();
  *late.action.mutable_timeout() = ToProto(kLbActionTimeout);
  return agents_.Ask(view.cluster, host, RecordLateAction(std::move(late), view, clock_.WallNow(), &journal_),
                     kAnswerTimeout + extra_time, std::move(done));
}

void QuarantineKeeper::ReturnNode(const std::string& cluster, const v1::ReturnNodeRequest& request,
                                  const std::string& who, Done done) {
  const std::string& node = request.node();
  const ClusterView* const view = registry_.Find(cluster);
  if (view == nullptr || !view->nodes.contains(node)) {
    return done(absl::NotFoundError(absl::StrCat("cluster ", cluster, " has no node ", node)));
  }
  const HostView& host = view->nodes.at(node);
  const bool is_out_by_hand = IsOutByHand(host.report.maintenance());
  Entries& entries = entries_[cluster];
  const auto is_of_node = [&node](const Entries::value_type& entry) { return entry.first.first == node; };
  if (!is_out_by_hand && absl::c_none_of(entries, is_of_node)) {
    return done(absl::FailedPreconditionError(
        absl::StrCat("nobody has taken ", node, " out manually, and it is not in quarantine")));
  }
  if (!host.connected) {
    return done(absl::FailedPreconditionError(
        absl::StrCat("the agent of ", node, " is not connected; switch the node on, and try again once 'jettyfleet ",
                     "status ", cluster, "' shows its agent")));
  }
  for (auto& [key, entry] : entries) {
    if (key.first != node || entry.phase == Phase::kCleared) continue;
    entry.phase = Phase::kAwaitingHealth;
    entry.needs_smoke_test = !request.skip_smoke_test();
    entry.quarantine.clear_problem();
    entry.quarantine.clear_output();
    events_.Add(cluster, node,
                absl::StrCat(who, " asked to return ", key.second, " on ", node, " to rotation",
                             request.skip_smoke_test() ? " without a smoke test" : "",
                             request.why().empty() ? "" : ": ", request.why()));
  }
  Publish(cluster);
  OnChanged(cluster);
  if (!is_out_by_hand) return done(absl::OkStatus());
  auto start = [this, cluster, request, who, done = std::move(done)] {
    StartClusterServices(cluster, request, who, done);
  };
  if (request.skip_smoke_test()) return start();
  DisableServers(*view, host, std::move(start));
}

// A load balancer that is unreachable or refuses does not hold the node up, because its return is an undo.
void QuarantineKeeper::DisableServers(const ClusterView& view, const HostView& node, std::function<void()> then) {
  const std::string operation_id = node.report.maintenance().operation_id();
  const auto unanswered = std::make_shared<int>(1);
  const auto count_answer = [unanswered, then = std::move(then)] {
    if (--*unanswered == 0) then();
  };
  int index = 0;
  for (const ServerRef& server : ServersOf(view, node.host)) {
    const v1::LeaseFact* const held = server.Lease(kServerLease);
    const std::string lease_id = LbLeaseId(operation_id, node.host, index++);
    const bool has_test = PlanSmokeTest(view.description, server.resource->name(), false).has_value();
    if (!has_test || held != nullptr || server.lb == nullptr) continue;
    const ServerChange change{.backend = server.backend,
                              .server = server.server,
                              .state = v1::LbServerFact::ADMIN_STATE_MAINT,
                              .lease_id = lease_id,
                              .lease = kQuarantineLease,
                              .ends_in_silence = true};
    const auto on_answer = [this, count_answer, cluster = view.cluster, name = server.Name(),
                            host = node.host](const v1::ActionResult& result) {
      if (result.outcome() != v1::ActionResult::OUTCOME_DONE) {
        events_.Add(cluster, host,
                    absl::StrCat(name, " could not be kept out of rotation for a smoke test: ", result.message()));
      }
      count_answer();
    };
    if (SendServerChange(view, server.host, operation_id, change, on_answer)) ++*unanswered;
  }
  count_answer();
}

void QuarantineKeeper::StartClusterServices(const std::string& cluster, const v1::ReturnNodeRequest& request,
                                            const std::string& who, const Done& done) {
  const std::string& node = request.node();
  const auto on_answer = [node, done](const v1::ActionResult& result) {
    if (result.outcome() == v1::ActionResult::OUTCOME_DONE) return done(absl::OkStatus());
    done(absl::FailedPreconditionError(
        absl::StrCat(node, " was not returned to service: ",
                     result.message().empty() ? "its agent did not answer; try again" : result.message())));
  };
  const ClusterView* const view = registry_.Find(cluster);
  if (view == nullptr) return on_answer({});
  LateAction late{.host = node,
                  .subject = "return",
                  .operation_id = TaskOf(*view, node).operation_id(),
                  .who = who,
                  .why = request.why()};
  late.action.mutable_return_node();
  *late.action.mutable_timeout() = ToProto(kLbActionTimeout);
  const v1::Action action = RecordLateAction(std::move(late), *view, clock_.WallNow(), &journal_);
  if (!agents_.Ask(cluster, node, action, kAnswerTimeout, on_answer)) on_answer({});
}

void QuarantineKeeper::Publish(const std::string& cluster) {
  ClusterView* const view = registry_.Find(cluster);
  view->quarantined.clear();
  for (const auto& [key, entry] : entries_[cluster]) view->quarantined.push_back(entry.quarantine);
}

}  // namespace jettyfleet
