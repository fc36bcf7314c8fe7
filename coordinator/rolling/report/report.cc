#include "coordinator/rolling/report/report.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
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
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "coordinator/rolling/report/application_reports.h"
#include "coordinator/rolling/report/remarks.h"
#include "coordinator/rolling/rollout/late_rollback.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/smoke/smoke_progress.h"
#include "coordinator/rolling/traffic/cut_connections.h"

namespace jettyfleet {
namespace {

bool WasDc(const Operation& operation, const NodeRun& run) {
  for (const IssuedAction& action : operation.actions) {
    // Evictions and standbys are always sent to the DC's agent, so the node was the DC if its own eviction or standby
    // was sent to it.
    const bool in_cib = action.action.has_evict_node() || action.action.has_standby_node();
    if (in_cib && action.node == run.node && action.host == run.node) return true;
  }
  return false;
}

// Returns when the node's eviction or fault was first requested, or InfinitePast if it was not.
absl::Time ActedAt(const Operation& operation, const NodeRun& run) {
  const auto attempts = ActAttempts(operation, run);
  return attempts.empty() ? absl::InfinitePast() : attempts.front()->issued_at;
}

// Adds to `report` the virtual IPs that were moved off the node before its drain.
void AddAddresses(const Operation& operation, const NodeRun& run, const ClusterView& view, v1::NodeReport* report) {
  const HostView* const dc = DcView(view);
  std::set<std::string> reported;
  for (const IssuedAction& action : operation.actions) {
    const v1::EvictNode& rule = action.action.evict_node();
    if (action.node != run.node || action.role != v1::ActionIssued::ROLE_ADDRESS_BAN) continue;
    if (dc == nullptr || !reported.insert(rule.clone()).second) continue;
    for (const v1::PrimitiveFact& primitive : dc->report.cib().primitives()) {
      const bool is_moved = primitive.id() == rule.clone() || primitive.group() == rule.clone();
      if (primitive.virtual_address().empty() || !is_moved) continue;
      v1::AddressMove* const move = report->add_addresses();
      move->set_resource(primitive.id());
      move->set_address(primitive.virtual_address());
      const absl::Time moved = run.Reached(v1::NODE_STEP_ADDRESS_MOVED);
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
  const bool is_paused = !operation.paused_by.empty() && operation.Current() == nullptr;
  return is_paused ? v1::OPERATION_STATE_PAUSED : v1::OPERATION_STATE_RUNNING;
}

}  // namespace

namespace {

// Returns true if systemd has restarted the crashed instance before Pacemaker noticed the crash.
bool IsRestartedBySystemd(const Operation& operation, const NodeRun& run, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  const HostView* const host = ConnectedNode(view, run.node);
  const bool is_back = operation.policy.crashes_instance && run.HasReached(v1::NODE_STEP_UNIT_ACTIVE);
  if (!is_back || run.HasReached(v1::NODE_STEP_NOTICED) || resource == nullptr || host == nullptr) return false;
  const v1::UnitFact* const unit = UnitOf(*host, *resource);
  return unit != nullptr && unit->restarts() > 0;
}

}  // namespace

v1::NodeReport BuildNodeReport(const Operation& operation, const NodeRun& run, const ClusterView& view,
                               const TrafficView& traffic) {
  using R = v1::NodeReport;
  R report;
  report.set_node(run.node);
  // The smoke test runs in the state LB_READY, but the node is not shown as ready for clients before it has passed.
  const bool awaits_smoke_test =
      run.step == v1::NODE_STEP_LB_READY && run.HasReached(v1::NODE_STEP_HTTP_READY) &&
      !IsClearedBySmokeTest(operation, view.description, run.node, operation.spec.resource());
  report.set_step(awaits_smoke_test ? v1::NODE_STEP_HTTP_READY : run.step);
  report.set_was_dc(WasDc(operation, run) || run.HasReached(v1::NODE_STEP_IS_DC));
  const absl::Time began = run.Entered(v1::NODE_STEP_GATE);
  if (began != absl::InfinitePast()) *report.mutable_began_at() = ToProto(began);
  SetSpan(run.Entered(v1::NODE_STEP_DRAIN), run.Reached(v1::NODE_STEP_MAINT), &R::mutable_drain, &report);
  SetSpan(run.Entered(v1::NODE_STEP_ACT), run.Reached(v1::NODE_STEP_LEAVE), &R::mutable_leave, &report);
  const absl::Time acted = ActedAt(operation, run);
  SetSpan(acted, run.Reached(v1::NODE_STEP_NOTICED), &R::mutable_noticed, &report);
  SetSpan(acted, run.Reached(v1::NODE_STEP_NEW_DC), &R::mutable_new_dc, &report);
  // A node that was only drained has never stopped, so it has no times for its return.
  const bool has_left = run.Entered(v1::NODE_STEP_ACT) != absl::InfinitePast();
  const absl::Time back = has_left ? run.Entered(v1::NODE_STEP_RESTORE) : absl::InfinitePast();
  if (!has_left && operation.is_stopped() && run.Entered(v1::NODE_STEP_RESTORE) != absl::InfinitePast()) {
    report.set_step(v1::NODE_STEP_RESTORE);
  }
  SetSpan(back, run.Reached(v1::NODE_STEP_CLUSTER_START), &R::mutable_return_cluster, &report);
  SetSpan(back, run.Reached(v1::NODE_STEP_UNIT_ACTIVE), &R::mutable_return_unit, &report);
  SetSpan(back, run.Reached(v1::NODE_STEP_PORT_BOUND), &R::mutable_return_port, &report);
  SetSpan(back, run.Reached(v1::NODE_STEP_HTTP_READY), &R::mutable_return_http, &report);
  SetSpan(back, run.Reached(v1::NODE_STEP_LB_READY), &R::mutable_return_lb, &report);
  SetSpan(back, run.Reached(v1::NODE_STEP_CLUSTER_IDLE), &R::mutable_return_idle, &report);
  const auto baseline = traffic.windows.find(BaselineWindow(operation, run));
  if (baseline != traffic.windows.end()) *report.mutable_baseline() = baseline->second;
  const auto felt = traffic.windows.find(VisitWindow(run));
  if (felt != traffic.windows.end()) *report.mutable_traffic() = felt->second;
  const auto clients = traffic.clients.find(VisitWindow(run));
  if (clients != traffic.clients.end()) *report.mutable_clients() = clients->second;
  report.set_cut_connections(CutConnections(operation, run));
  AddAddresses(operation, run, view, &report);
  report.set_instance_went_to(run.instance_went_to);
  report.set_restarted_by_systemd(IsRestartedBySystemd(operation, run, view));
  if (run.audit.has_value()) {
    *report.mutable_audit() = run.audit->findings();
    *report.mutable_surprises() = run.audit->surprises();
  }
  for (v1::ApplicationReport& other : BuildNodeReportsOfOtherApplications(operation, run, view, traffic)) {
    *report.add_applications() = std::move(other);
  }
  ReportTask(operation, run, view, &report);
  if (const v1::SmokeTestResult* const verdict = SmokeVerdictOn(operation, run.node)) {
    *report.mutable_smoke_test() = *verdict;
  }
  if (operation.policy.changes_release()) {
    const std::string version =
        run.HasReached(v1::NODE_STEP_HTTP_READY) ? VersionOf(view, operation.spec.resource(), run.node) : "";
    *report.mutable_release() = ReleaseOf(operation, run.node, version);
  }
  return report;
}

v1::OperationState Outcome(const Operation& operation) {
  if (!operation.stop.has_value() || HasRollbackPassedLate(operation)) return v1::OPERATION_STATE_PASSED;
  const v1::StopRequested::Cause cause = operation.stop->cause();
  // If Prometheus does not answer before any node was touched, the operation is refused instead of aborted.
  if (cause == v1::StopRequested::CAUSE_ALERTS_UNKNOWN && !operation.Touched()) return v1::OPERATION_STATE_REFUSED;
  if (ConsequenceOf(operation).next() == v1::Consequence::NEXT_ABORT) return v1::OPERATION_STATE_ABORTED;
  return operation.Touched() ? v1::OPERATION_STATE_FAILED : v1::OPERATION_STATE_REFUSED;
}

v1::OperationReport Report(const Operation& operation, const ClusterView& view, const TrafficView& traffic) {
  v1::OperationReport report;
  report.set_id(operation.id);
  *report.mutable_spec() = operation.spec;
  report.set_state(State(operation));
  *report.mutable_began_at() = ToProto(operation.began_at);
  for (const NodeRun& run : operation.visits) {
    *report.add_nodes() = run.ended ? run.report : BuildNodeReport(operation, run, view, traffic);
  }
  for (const std::string& node : operation.nodes) {
    if (FindBy(operation.visits, &NodeRun::node, node) != nullptr) continue;
    v1::NodeReport* waiting = report.add_nodes();
    waiting->set_node(node);
    waiting->set_step(v1::NODE_STEP_WAITING);
  }
  report.set_current_node(absl::StrJoin(operation.NodesUnderWay(), ", "));
  if (!operation.paused_by.empty()) report.set_reason(absl::StrCat("paused by ", operation.paused_by));
  if (operation.stop.has_value()) {
    report.set_reason(operation.stop->reason());
    report.set_code(operation.stop->code());
    *report.mutable_consequence() = ConsequenceOf(operation);
    // A node can fail after its turn, while another one is out.
    for (v1::NodeReport& node : *report.mutable_nodes()) {
      const bool has_failed = absl::c_linear_search(report.consequence().failed_nodes(), node.node());
      if (has_failed && node.problem().empty()) node.set_problem(operation.stop->reason());
    }
  }
  report.mutable_unit_failures()->Add(operation.unit_failures.begin(), operation.unit_failures.end());
  report.set_keeps_no_sessions(KeepsNoSessions(operation, view));
  report.set_can_drain_sessions(WhySessionsCannotBeDrained(view, operation.spec.resource(), /*node=*/"").empty());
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
