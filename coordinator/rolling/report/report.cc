#include "coordinator/rolling/report/report.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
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
#include "coordinator/rolling/report/application_reports.h"
#include "coordinator/rolling/report/remarks.h"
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
    if (action.node != visit.node || action.role != v1::ActionIssued::ROLE_ADDRESS_BAN) continue;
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

void AddRemark(const v1::Remark& remark, v1::OperationReport* report) {
  report->add_remarks(remark.text());
  *report->add_coded_remarks() = remark;
}

v1::OperationState State(const Operation& operation) {
  if (operation.end.has_value()) return operation.end->state();
  if (operation.stop.has_value()) return v1::OPERATION_STATE_RESTORING;
  const bool rests = !operation.paused_by.empty() && operation.Current() == nullptr;
  return rests ? v1::OPERATION_STATE_PAUSED : v1::OPERATION_STATE_RUNNING;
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
  const bool awaits_smoke_test =
      visit.step == v1::NODE_STEP_LB_READY && visit.HasReached(v1::NODE_STEP_HTTP_READY) &&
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
  if (IsAborted(operation)) return v1::OPERATION_STATE_ABORTED;
  return operation.Touched() ? v1::OPERATION_STATE_FAILED : v1::OPERATION_STATE_REFUSED;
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
  if (operation.stop.has_value()) {
    report.set_reason(operation.stop->reason());
    report.set_code(operation.stop->code());
  }
  report.mutable_unit_failures()->Add(operation.unit_failures.begin(), operation.unit_failures.end());
  report.set_keeps_no_sessions(KeepsNoSessions(operation, view));
  if (operation.audit.has_value()) *report.mutable_audit() = operation.audit->findings();
  if (operation.end.has_value()) {
    *report.mutable_ended_at() = ToProto(operation.ended_at);
    report.set_reason(operation.end->reason());
    *report.mutable_traffic() = operation.end->traffic();
    report.set_code(operation.end->code());
    for (int i = 0; i < operation.end->remarks_size(); ++i) {
      const bool has_code = i < operation.end->remark_codes_size();
      AddRemark(MakeRemark(has_code ? operation.end->remark_codes(i) : v1::REMARK_CODE_UNSPECIFIED,
                           operation.end->remarks(i)),
                &report);
    }
    *report.mutable_kept_out() = operation.end->kept_out();
    *report.mutable_applications() = operation.end->applications();
    if (operation.end->has_clients()) *report.mutable_clients() = operation.end->clients();
    *report.mutable_real_traffic() = operation.end->real_traffic();
    for (v1::TimeSpent& spent : ReportTimeSpent(operation)) *report.add_time_spent() = std::move(spent);
    if (operation.policy.runs_task) ReportTasksNow(view, &report);
    return report;
  }
  if (operation.alerts_unwatched.has_value()) AddRemark(UnwatchedAlertsRemark(*operation.alerts_unwatched), &report);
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
