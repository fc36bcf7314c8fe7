#include "coordinator/rolling/model/node_task.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {
namespace {

// Whether clients get answers from the node. Unset: not known, or it is to run no instance.
v1::Answer Serves(const ClusterView& view, const std::string& name, const std::string& node) {
  const v1::ResourceDescription* const resource = FindResource(view, name);
  const HostView* const dc = DcView(view);
  const HostView* const host = ConnectedNode(view, node);
  if (resource == nullptr || dc == nullptr) return v1::ANSWER_UNSPECIFIED;
  const std::set<std::string> started = StartedOn(dc->report.cluster(), *resource);
  const std::vector<ServerRef> servers = ServersFor(view, name, node);
  const bool is_for_clients = servers.empty() ? started.count(node) > 0 : !IsSpare(*resource, started, node);
  if (!is_for_clients) return v1::ANSWER_UNSPECIFIED;
  if (servers.empty()) return host == nullptr ? v1::ANSWER_UNSPECIFIED : HttpHealthy(*host, *resource);
  v1::Answer serves = v1::ANSWER_NO;
  for (const ServerRef& server : servers) {
    if (server.fact == nullptr) {
      serves = v1::ANSWER_UNSPECIFIED;
    } else if (ServesClients(view, server)) {
      return v1::ANSWER_YES;
    }
  }
  return serves;
}

void AddWarnings(const google::protobuf::RepeatedPtrField<std::string>& warnings, v1::MaintenanceFact* task) {
  for (const std::string& warning : warnings) {
    const auto& known = task->warnings();
    if (std::find(known.begin(), known.end(), warning) == known.end()) task->add_warnings(warning);
  }
}

void AddWarningsOfPlan(v1::TaskPlan plan, v1::MaintenanceFact* task) {
  if (plan.unfinished()) {
    plan.add_warnings(
        "the task's downloads had not finished when the node was taken out, so the node may be out of service for "
        "longer");
  }
  AddWarnings(plan.warnings(), task);
}

// As its host has it, with what was warned of before: the plan may have found a source of packages gone.
void TakeTask(const v1::MaintenanceFact& task, v1::NodeReport* report) {
  const v1::MaintenanceFact before = report->maintenance();
  *report->mutable_maintenance() = task;
  AddWarnings(before.warnings(), report->mutable_maintenance());
}

}  // namespace

const v1::MaintenanceFact* FindTask(const Operation& operation, const ClusterView& view, const std::string& node) {
  const auto host = view.nodes.find(node);
  if (host == view.nodes.end()) return nullptr;
  const v1::MaintenanceFact& fact = host->second.report.maintenance();
  return fact.operation_id() == operation.id ? &fact : nullptr;
}

absl::Time TaskPlannedAt(const Operation& operation, const std::string& node) {
  const IssuedAction* const last = operation.LastAttempt(PurposeOn(operation, node, "plan"));
  return last == nullptr || !last->ended ? absl::InfinitePast() : last->ended_at;
}

bool TaskBegan(const Operation& operation, const std::string& node) {
  return operation.MayHaveRun(PurposeOn(operation, node, "task"));
}

v1::Answer IsUnderTask(const Operation& operation, const ClusterView& view, const std::string& node) {
  if (!operation.policy.runs_task || !TaskBegan(operation, node)) return v1::ANSWER_NO;
  if (const v1::MaintenanceFact* const fact = FindTask(operation, view, node); fact != nullptr) {
    return fact->phase() == v1::MaintenanceFact::PHASE_OVER ? v1::ANSWER_NO : v1::ANSWER_YES;
  }
  // A host that was asked and says nothing of it afterwards has not begun.
  const HostView* const host = ConnectedNode(view, node);
  const IssuedAction* const last = operation.LastAttempt(PurposeOn(operation, node, "task"));
  const bool is_seen = host != nullptr && last->ended && host->fresh.units >= last->ended_at;
  return is_seen ? v1::ANSWER_NO : v1::ANSWER_UNSPECIFIED;
}

absl::Time TaskDeadline(const Operation& operation, const std::string& node) {
  const std::vector<const IssuedAction*> attempts = operation.Attempts(PurposeOn(operation, node, "task"));
  if (attempts.empty()) return absl::InfiniteFuture();
  const v1::TaskSpec& task = operation.spec.rollout().task();
  // The cluster's stop, a boot, and its start are beside the program. One that was told again had not begun.
  const absl::Time limit = attempts.back()->issued_at + FromProto(task.time_limit());
  // A reboot has its own time, however late the task has ended; and nobody is late while nobody looked.
  absl::Time rebooted = absl::InfinitePast();
  for (const NodeVisit& visit : operation.visits) {
    if (visit.node == node) rebooted = visit.Reached(v1::NODE_STEP_REBOOTS);
  }
  return std::max({limit, rebooted, operation.resumed_at}) + FromProto(operation.spec.step_deadline());
}

void ReportTask(const Operation& operation, const NodeVisit& visit, const ClusterView& view, v1::NodeReport* report) {
  if (!operation.policy.runs_task) return;
  if (const v1::MaintenanceFact* const task = FindTask(operation, view, visit.node); task != nullptr) {
    TakeTask(*task, report);
    const IssuedAction* const plan = operation.LastAttempt(PurposeOn(operation, visit.node, "plan"));
    if (plan != nullptr) AddWarningsOfPlan(plan->result.task_plan(), report->mutable_maintenance());
    if (task->phase() != v1::MaintenanceFact::PHASE_OVER) report->set_problem(task->problem());
  }
  report->set_serves(Serves(view, operation.spec.resource(), visit.node));
  const absl::Time left = visit.Entered(v1::NODE_STEP_DRAIN);
  const absl::Time back = visit.Reached(v1::NODE_STEP_LB_READY);
  const bool was_out = left != absl::InfinitePast() && back >= left && HadInstance(operation, visit);
  if (was_out) *report->mutable_out() = ToProto(back - left);
}

void ReportTasksNow(const ClusterView& view, v1::OperationReport* report) {
  if (view.nodes.empty()) return;
  for (v1::NodeReport& node : *report->mutable_nodes()) {
    node.set_serves(Serves(view, report->spec().resource(), node.node()));
    const auto host = view.nodes.find(node.node());
    if (host == view.nodes.end() || host->second.report.maintenance().operation_id() != report->id()) continue;
    TakeTask(host->second.report.maintenance(), &node);
  }
}

}  // namespace jettyfleet
