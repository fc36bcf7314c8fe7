#include "coordinator/rolling/report/report.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/own_traffic.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/duration/time_spent.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/report/application_reports.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/rollout/kept_out.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/smoke/smoke_progress.h"
#include "coordinator/rolling/traffic/cut_connections.h"

namespace jettyfleet {
namespace {

bool WasDc(const Operation& operation, const NodeVisit& visit) {
  for (const IssuedAction& action : operation.actions) {
    // Acts on the cluster go to the DC's agent.
    const bool in_cib = action.action.has_evict_node() || action.action.has_standby_node();
    if (in_cib && action.node == visit.node && action.host == visit.node) return true;
  }
  return false;
}

// When the node was hit; InfinitePast: it was not.
absl::Time ActedAt(const Operation& operation, const NodeVisit& visit) {
  const auto attempts = operation.Attempts(ActPurpose(operation, visit));
  return attempts.empty() ? absl::InfinitePast() : attempts.front()->issued_at;
}

// Virtual IPs that were made to leave the node first.
void AddAddresses(const Operation& operation, const NodeVisit& visit, const ClusterView& view, v1::NodeReport* report) {
  const HostView* const dc = DcView(view);
  std::set<std::string> told;
  for (const IssuedAction& action : operation.actions) {
    const v1::EvictNode& rule = action.action.evict_node();
    if (action.node != visit.node || !IsAddressLease(rule.lease_id(), operation.id, visit.node)) continue;
    if (dc == nullptr || !told.insert(rule.clone()).second) continue;
    for (const v1::PrimitiveFact& primitive : dc->report.cib().primitives()) {
      const bool is_moved = primitive.id() == rule.clone() || primitive.group() == rule.clone();
      if (primitive.virtual_address().empty() || !is_moved) continue;
      v1::AddressMove* const move = report->add_addresses();
      move->set_resource(primitive.id());
      move->set_address(primitive.virtual_address());
      const absl::Time moved = visit.Reached(v1::NODE_STEP_ADDRESS_MOVED);
      if (moved != absl::InfinitePast()) *move->mutable_away() = ToProto(moved - action.issued_at);
    }
  }
}

v1::OperationState State(const Operation& operation) {
  if (operation.end.has_value()) return operation.end->state();
  if (operation.stop.has_value()) return v1::OPERATION_STATE_RESTORING;
  const bool rests = !operation.paused_by.empty() && operation.Current() == nullptr;
  return rests ? v1::OPERATION_STATE_PAUSED : v1::OPERATION_STATE_RUNNING;
}

// Of what was removed from the CIB once more after it had been taken out.
std::vector<std::string> BroughtBack(const Operation& operation) {
  std::vector<std::string> remarks;
  for (const Lease& lease : LeasesOf(operation)) {
    const bool again = std::any_of(lease.undos.begin(), lease.undos.end(), [&lease](const IssuedAction* undo) {
      return undo != lease.undos.back() &&
             (undo->Answered(v1::ActionResult::OUTCOME_DONE) || undo->result.written_back());
    });
    if (!lease.in_cib() || !again) continue;
    remarks.push_back(absl::StrCat(lease.id,
                                   " reappeared in the CIB and had to be removed a second time: a pcs "
                                   "command may have written back an older copy of the configuration"));
  }
  return remarks;
}

}  // namespace

namespace {

// The cluster has found no failure of what was broken, and systemd has counted a restart of its own.
bool IsRestartedBySystemd(const Operation& operation, const NodeVisit& visit, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  const HostView* const host = ConnectedNode(view, visit.node);
  const bool is_back = operation.policy.crashes_instance && visit.HasReached(v1::NODE_STEP_UNIT_ACTIVE);
  if (!is_back || visit.HasReached(v1::NODE_STEP_NOTICED) || resource == nullptr || host == nullptr) return false;
  const v1::UnitFact* const unit = UnitOf(*host, *resource);
  return unit != nullptr && unit->restarts() > 0;
}

}  // namespace

v1::NodeReport BuildNodeReport(const Operation& operation, const NodeVisit& visit, const ClusterView& view,
                               const TrafficView& traffic) {
  using R = v1::NodeReport;
  R report;
  report.set_node(visit.node);
  // The smoke test runs in the state LB_READY, but the node is not shown as ready for clients before it has passed.
  const bool awaits_smoke_test = visit.step == v1::NODE_STEP_LB_READY && visit.HasReached(v1::NODE_STEP_HTTP_READY) &&
                                 !IsClearedBySmokeTest(operation, view.description, visit.node, operation.spec.resource());
  report.set_step(awaits_smoke_test ? v1::NODE_STEP_HTTP_READY : visit.step);
  report.set_was_dc(WasDc(operation, visit) || visit.HasReached(v1::NODE_STEP_IS_DC));
  const absl::Time began = visit.Entered(v1::NODE_STEP_GATE);
  if (began != absl::InfinitePast()) *report.mutable_began_at() = ToProto(began);
  SetSpan(visit.Entered(v1::NODE_STEP_DRAIN), visit.Reached(v1::NODE_STEP_MAINT), &R::mutable_drain, &report);
  SetSpan(visit.Entered(v1::NODE_STEP_ACT), visit.Reached(v1::NODE_STEP_LEAVE), &R::mutable_leave, &report);
  const absl::Time acted = ActedAt(operation, visit);
  SetSpan(acted, visit.Reached(v1::NODE_STEP_NOTICED), &R::mutable_noticed, &report);
  SetSpan(acted, visit.Reached(v1::NODE_STEP_NEW_DC), &R::mutable_new_dc, &report);
  const absl::Time back = visit.Entered(v1::NODE_STEP_RESTORE);
  SetSpan(back, visit.Reached(v1::NODE_STEP_CLUSTER_START), &R::mutable_return_cluster, &report);
  SetSpan(back, visit.Reached(v1::NODE_STEP_UNIT_ACTIVE), &R::mutable_return_unit, &report);
  SetSpan(back, visit.Reached(v1::NODE_STEP_PORT_BOUND), &R::mutable_return_port, &report);
  SetSpan(back, visit.Reached(v1::NODE_STEP_HTTP_READY), &R::mutable_return_http, &report);
  SetSpan(back, visit.Reached(v1::NODE_STEP_LB_READY), &R::mutable_return_lb, &report);
  SetSpan(back, visit.Reached(v1::NODE_STEP_CLUSTER_IDLE), &R::mutable_return_idle, &report);
  const auto baseline = traffic.windows.find(BaselineWindow(operation, visit));
  if (baseline != traffic.windows.end()) *report.mutable_baseline() = baseline->second;
  const auto felt = traffic.windows.find(VisitWindow(visit));
  if (felt != traffic.windows.end()) *report.mutable_traffic() = felt->second;
  const auto clients = traffic.clients.find(VisitWindow(visit));
  if (clients != traffic.clients.end()) *report.mutable_clients() = clients->second;
  report.set_cut_connections(CutConnections(operation, visit));
  AddAddresses(operation, visit, view, &report);
  report.set_instance_went_to(visit.instance_went_to);
  report.set_restarted_by_systemd(IsRestartedBySystemd(operation, visit, view));
  if (visit.audit.has_value()) {
    *report.mutable_audit() = visit.audit->findings();
    *report.mutable_surprises() = visit.audit->surprises();
  }
  for (v1::ApplicationReport& other : BuildNodeReportsOfOtherApplications(operation, visit, view, traffic)) {
    *report.add_applications() = std::move(other);
  }
  ReportTask(operation, visit, view, &report);
  if (const v1::SmokeTestResult* const verdict = SmokeVerdictOn(operation, visit.node)) {
    *report.mutable_smoke_test() = *verdict;
  }
  if (operation.policy.changes_release()) {
    const std::string version =
        visit.HasReached(v1::NODE_STEP_HTTP_READY) ? VersionOf(view, operation.spec.resource(), visit.node) : "";
    *report.mutable_release() = ReleaseOf(operation, visit.node, version);
  }
  return report;
}

namespace {

// A rollback that took longer than it was given, and after which every node serves what it had before.
bool IsBackAfterAll(const Operation& operation) {
  if (!operation.policy.tolerates_timeouts || operation.stop->cause() != v1::StopRequested::CAUSE_DEADLINE)
    return false;
  return std::all_of(operation.nodes.begin(), operation.nodes.end(), [&operation](const std::string& node) {
    return IsInPlace(operation, node) &&
           std::any_of(operation.visits.begin(), operation.visits.end(), [&node](const NodeVisit& visit) {
             return visit.node == node && visit.HasReached(v1::NODE_STEP_HTTP_READY);
           });
  });
}

}  // namespace

v1::OperationState Outcome(const Operation& operation) {
  if (!operation.stop.has_value() || IsBackAfterAll(operation)) return v1::OPERATION_STATE_PASSED;
  const v1::StopRequested::Cause cause = operation.stop->cause();
  // A Prometheus that does not answer closes the first gate like any other obstacle.
  if (cause == v1::StopRequested::CAUSE_ALERTS_UNKNOWN && !operation.Touched()) return v1::OPERATION_STATE_REFUSED;
  if (IsAbort(cause)) return v1::OPERATION_STATE_ABORTED;
  return operation.Touched() ? v1::OPERATION_STATE_FAILED : v1::OPERATION_STATE_REFUSED;
}

namespace {

// An archive was put in place and Jetty answers, but nothing says from which release.
bool IsUnproven(const Operation& operation, const ClusterView& view) {
  if (!operation.policy.changes_release()) return false;
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  return resource != nullptr && resource->health().version().empty() &&
         !VersionToServe(operation.spec.rollout(), *resource).empty() &&
         Outcome(operation) == v1::OPERATION_STATE_PASSED;
}

bool KeepsNoSessions(const Operation& operation, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  return resource != nullptr && resource->sessions().store() == v1::SessionsDescription::STORE_NONE;
}

std::string UnwatchedAlertsRemark(const v1::AlertsUnwatched& unwatched) {
  return absl::StrCat("alerts were not watched for part of the operation: ", unwatched.problem());
}

const char* ExplainSessionCounts(const v1::TrafficSummary& traffic) {
  if (traffic.sessions_lost() + traffic.sessions_regressed() > 0) {
    return "Without a session store, Jetty keeps sessions in memory, so they are lost when their node leaves, even if "
           "no request fails";
  }
  return "It is unknown whether sessions created before the coordinator's restart survived";
}

bool DoSessionCountsNeedRemark(const Operation& operation, const v1::TrafficSummary& traffic) {
  return traffic.sessions_lost() + traffic.sessions_regressed() > 0 || operation.resumes > 0;
}

// Returns the nodes that finished without the check of their response time, because a restart of the coordinator had
// lost the measurement from before their change.
std::vector<std::string> NodesWithLostLatencyBaseline(const Operation& operation, const v1::TrafficSummary& traffic) {
  std::vector<std::string> nodes;
  if (operation.resumes == 0 || operation.spec.budget().slower_percent() == 0 || traffic.requests() == 0) return nodes;
  for (const NodeVisit& visit : operation.visits) {
    const bool was_changed = visit.ended && visit.report.step() == v1::NODE_STEP_DONE && operation.Touched(visit.node);
    const bool began_before_restart = visit.Entered(v1::NODE_STEP_BASELINE) < operation.resumed_at;
    if (was_changed && began_before_restart && visit.report.baseline().requests() == 0) nodes.push_back(visit.node);
  }
  return nodes;
}

}  // namespace

std::vector<std::string> Remarks(const Operation& operation, const ClusterView& view,
                                 const v1::TrafficSummary& traffic) {
  if (!operation.policy.affects_clients) return ReleaseRemarks(operation);
  std::vector<std::string> remarks;
  if (view.description.traffic().url().empty() && view.description.resources_size() <= 1) {
    remarks.push_back(
        "no traffic was sent, because the description has no traffic.url, so the effect on clients is unknown");
  } else if (TrafficOf(view.description, operation.spec.resource()).traffic.url().empty()) {
    remarks.push_back(
        absl::StrCat("no traffic was sent to ", operation.spec.resource(),
                     ", because the description has no 'traffic' for this resource, so the effect on its clients "
                     "is unknown"));
  } else if (operation.Touched() && !KeepsNoSessions(operation, view) &&
             DoSessionCountsNeedRemark(operation, traffic)) {
    remarks.push_back(absl::StrCat("sessions: ", traffic.sessions_kept(), " kept, ", traffic.sessions_moved(),
                                   " moved, ", traffic.sessions_regressed(), " regressed, ", traffic.sessions_lost(),
                                   " lost. ", ExplainSessionCounts(traffic)));
  }
  if (IncludesRepairs(operation) && traffic.failures() > 0) {
    remarks.push_back(absl::StrCat(traffic.failures(), traffic.failures() == 1 ? " request" : " requests",
                                   operation.policy.release != Policy::Release::kPrevious
                                       ? " failed before all nodes were serving again"
                                       : " failed before all nodes had their previous archive back"));
  }
  for (const NodeVisit& visit : operation.visits) {
    // The node had no clients who could feel anything.
    const bool was_out = visit.entered.contains(v1::NODE_STEP_MAINT) && !visit.entered.contains(v1::NODE_STEP_DRAIN);
    if (was_out || visit.health == v1::NODE_HEALTH_SICK || !HadInstance(operation, visit)) continue;
    std::string not_measured = NotMeasured(visit.node, visit.report.baseline());
    if (!not_measured.empty()) remarks.push_back(std::move(not_measured));
  }
  for (const NodeVisit& visit : operation.visits) {
    if (!visit.predicted.has_value()) continue;
    const bool known = visit.predicted->error().empty();
    if (known && visit.predicted->has_on_return()) continue;
    remarks.push_back(
        known
            ? absl::StrCat("Pacemaker's reaction to the return of ", visit.node,
                           " was not predicted, because the DC's agent is older than the coordinator; update the agent")
            : absl::StrCat("Pacemaker's reaction on ", visit.node,
                           " could not be predicted: ", visit.predicted->error()));
  }
  if (operation.resumes > 0) {
    remarks.push_back(absl::StrCat("the coordinator was restarted during the operation (", operation.resumes,
                                   operation.resumes == 1 ? " time" : " times",
                                   "), so the traffic counts omit the requests sent before the restart"));
  }
  if (const std::vector<std::string> nodes = NodesWithLostLatencyBaseline(operation, traffic); !nodes.empty()) {
    remarks.push_back(absl::StrCat("--budget-slower was not checked on ", absl::StrJoin(nodes, ", "),
                                   ", because the baseline response times were lost when the coordinator restarted; "
                                   "compare the response times manually"));
  }
  if (operation.alerts_unwatched.has_value()) remarks.push_back(UnwatchedAlertsRemark(*operation.alerts_unwatched));
  if (operation.cut_offs > 0) {
    remarks.push_back(absl::StrCat("the coordinator lost its connections to all agents during the operation (",
                                   operation.cut_offs, operation.cut_offs == 1 ? " time" : " times",
                                   "); check its host's network"));
  }
  if (traffic.stood_still_ms() > 0) {
    remarks.push_back(absl::StrCat("the coordinator was paused for ",
                                   absl::FormatDuration(absl::Seconds((traffic.stood_still_ms() + 500) / 1000)),
                                   " (its process was stopped, or its host paused), so no requests were sent, and the "
                                   "effect on clients is unknown"));
  }
  if (std::string unseen = UnseenBalancer(view.description, operation.spec.resource()); !unseen.empty()) {
    remarks.push_back(std::move(unseen));
  }
  if (view.description.load_balancers_size() == 0) {
    remarks.push_back("the description has no load balancers, so nothing was drained");
  }
  for (const auto& [host, record] : view.hosts_out) {
    if (view.nodes.contains(host)) continue;
    remarks.push_back(
        absl::StrCat("load balancer ", host, " is marked as out of service, so its servers were not drained"));
  }
  for (const NodeVisit& visit : operation.visits) {
    if (visit.HasReached(v1::NODE_STEP_DRAIN_UNVERIFIED)) {
      remarks.push_back(absl::StrCat("the drain of ", visit.node, " was not verified, because its agent did not report ",
                                     "whether requests still arrived; the agent may be too old, or lack CAP_NET_RAW"));
    }
    for (const v1::AddressMove& move : visit.report.addresses()) {
      remarks.push_back(absl::StrCat(
          move.resource(), " (", move.address(), "), the address that clients connect to, ",
          move.has_away() ? "moved off " : "was due to move off ", visit.node, " before the node was drained",
          move.has_away() ? absl::StrCat("; the move took ", absl::FormatDuration(absl::Trunc(FromProto(move.away()),
                                                                                              absl::Milliseconds(100))))
                          : ""));
    }
  }
  for (const NodeVisit& visit : operation.visits) {
    if (visit.instance_went_to.empty()) continue;
    remarks.push_back(absl::StrCat("the instance that moved off ", visit.node, " stayed on ", visit.instance_went_to));
  }
  for (const NodeVisit& visit : operation.visits) {
    if (!visit.report.restarted_by_systemd()) continue;
    remarks.push_back(absl::StrCat("on ", visit.node,
                                   ", systemd restarted the instance before Pacemaker noticed, because the unit sets "
                                   "Restart=. This drill therefore does not show how the cluster recovers the "
                                   "instance"));
  }
  for (std::string& remark : BroughtBack(operation)) remarks.push_back(std::move(remark));
  for (std::string& remark : SmokeTestRemarks(operation, view.description)) remarks.push_back(std::move(remark));
  for (std::string& remark : ReleaseRemarks(operation)) remarks.push_back(std::move(remark));
  for (std::string& remark : KeptOutRemarks(operation, view.description)) remarks.push_back(std::move(remark));
  if (IsUnproven(operation, view)) {
    remarks.push_back("the running release was not verified over HTTP, because the description has no health.version");
  }
  const bool omits_rollback = Outcome(operation) == v1::OPERATION_STATE_FAILED && operation.policy.changes_release() &&
                              operation.spec.rollout().on_failure() == v1::ON_FAILURE_ROLLBACK &&
                              (HasRepairFailed(operation) || StoppedAfterRepairs(operation));
  if (omits_rollback) {
    remarks.emplace_back(
        "the changed nodes are not rolled back, because they were not serving with the previous release either");
  } else if (std::string pause = PauseRemark(operation, Outcome(operation)); !pause.empty()) {
    remarks.push_back(std::move(pause));
  }
  return remarks;
}

v1::OperationReport Report(const Operation& operation, const ClusterView& view, const TrafficView& traffic) {
  v1::OperationReport report;
  report.set_id(operation.id);
  *report.mutable_spec() = operation.spec;
  report.set_state(State(operation));
  *report.mutable_began_at() = ToProto(operation.began_at);
  for (const NodeVisit& visit : operation.visits) {
    *report.add_nodes() = visit.ended ? visit.report : BuildNodeReport(operation, visit, view, traffic);
  }
  for (const std::string& node : operation.nodes) {
    if (FindBy(operation.visits, &NodeVisit::node, node) != nullptr) continue;
    v1::NodeReport* waiting = report.add_nodes();
    waiting->set_node(node);
    waiting->set_step(v1::NODE_STEP_WAITING);
  }
  report.set_current_node(absl::StrJoin(operation.NodesUnderWay(), ", "));
  if (!operation.paused_by.empty()) report.set_reason(absl::StrCat("paused by ", operation.paused_by));
  if (operation.stop.has_value()) report.set_reason(operation.stop->reason());
  report.mutable_unit_failures()->Add(operation.unit_failures.begin(), operation.unit_failures.end());
  report.set_keeps_no_sessions(KeepsNoSessions(operation, view));
  if (operation.audit.has_value()) *report.mutable_audit() = operation.audit->findings();
  if (operation.end.has_value()) {
    *report.mutable_ended_at() = ToProto(operation.ended_at);
    report.set_reason(operation.end->reason());
    *report.mutable_traffic() = operation.end->traffic();
    *report.mutable_remarks() = operation.end->remarks();
    *report.mutable_kept_out() = operation.end->kept_out();
    *report.mutable_applications() = operation.end->applications();
    if (operation.end->has_clients()) *report.mutable_clients() = operation.end->clients();
    *report.mutable_real_traffic() = operation.end->real_traffic();
    for (v1::TimeSpent& spent : ReportTimeSpent(operation)) *report.add_time_spent() = std::move(spent);
    if (operation.policy.runs_task) ReportTasksNow(view, &report);
    return report;
  }
  if (operation.alerts_unwatched.has_value()) report.add_remarks(UnwatchedAlertsRemark(*operation.alerts_unwatched));
  const auto all = traffic.windows.find("");
  if (all != traffic.windows.end()) *report.mutable_traffic() = all->second;
  const auto clients = traffic.clients.find("");
  if (clients != traffic.clients.end()) *report.mutable_clients() = clients->second;
  report.mutable_real_traffic()->Add(traffic.real_traffic.begin(), traffic.real_traffic.end());
  for (v1::ApplicationReport& other : BuildTrafficReportsOfOtherApplications(operation, view, traffic)) {
    *report.add_applications() = std::move(other);
  }
  return report;
}

}  // namespace jettyfleet
