#include "coordinator/rolling/report/application_reports.h"

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/own_traffic.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "coordinator/rolling/report/report.h"
#include "coordinator/rolling/traffic/budget.h"

namespace jettyfleet {
namespace {

// Reports where a resource that is not in the cluster description has moved, and for how long it ran nowhere.
v1::ApplicationReport ReportMoveOfUndescribedResource(const std::string& resource, const Milestones& milestones) {
  v1::ApplicationReport report;
  report.set_resource(resource);
  report.set_undescribed(true);
  report.set_instance_went_to(milestones.instance_went_to);
  SetSpan(milestones.Reached(v1::NODE_STEP_LEAVE), milestones.Reached(v1::NODE_STEP_CLUSTER_START),
          &v1::ApplicationReport::mutable_away, &report);
  return report;
}

// Returns why the resource's failed requests do not count against the budget, or "" if they do.
std::string WhyExemptFromErrorBudget(const Operation& operation, const ClusterView& view, const TrafficView& traffic,
                                     const std::string& resource) {
  const std::string url = TrafficOf(view.description, resource).traffic.url();
  if (url.empty()) return "no test traffic is configured for it";
  if (IsJudged(operation, traffic, resource)) return "";
  return absl::StrCat(url, " was already failing to answer some requests before the operation began");
}

void AddStepDurations(const NodeVisit& run, const Milestones& milestones, v1::ApplicationReport* report) {
  using Report = v1::ApplicationReport;
  const absl::Time undone_at = run.Entered(v1::NODE_STEP_RESTORE);
  SetSpan(run.Entered(v1::NODE_STEP_ACT), milestones.Reached(v1::NODE_STEP_LEAVE), &Report::mutable_leave, report);
  SetSpan(undone_at, milestones.Reached(v1::NODE_STEP_CLUSTER_START), &Report::mutable_return_cluster, report);
  SetSpan(undone_at, milestones.Reached(v1::NODE_STEP_HTTP_READY), &Report::mutable_return_http, report);
  SetSpan(undone_at, milestones.Reached(v1::NODE_STEP_LB_READY), &Report::mutable_return_lb, report);
}

}  // namespace

std::vector<v1::ApplicationReport> BuildNodeReportsOfOtherApplications(const Operation& operation, const NodeVisit& run,
                                                                       const ClusterView& view,
                                                                       const TrafficView& traffic) {
  std::vector<v1::ApplicationReport> reports;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    const std::string& name = resource.name();
    if (name == operation.spec.resource()) continue;
    const TrafficWindows& intervals = TrafficFelt(operation, traffic, name);
    const v1::TrafficSummary* const before = FeltIn(intervals, BaselineWindow(operation, run));
    const v1::TrafficSummary* const while_out = FeltIn(intervals, VisitWindow(run));
    const bool has_left_node = run.others.contains(name);
    if (!has_left_node && while_out == nullptr) continue;
    v1::ApplicationReport& report = reports.emplace_back();
    report.set_resource(name);
    if (before != nullptr) *report.mutable_baseline() = *before;
    if (while_out != nullptr) *report.mutable_traffic() = *while_out;
    if (!has_left_node) continue;
    report.set_remark(WhyExemptFromErrorBudget(operation, view, traffic, name));
    report.set_instance_went_to(run.Other(name).instance_went_to);
    AddStepDurations(run, run.Other(name), &report);
  }
  for (const auto& [name, milestones] : run.others) {
    if (FindResource(view, name) == nullptr) reports.push_back(ReportMoveOfUndescribedResource(name, milestones));
  }
  return reports;
}

std::vector<v1::ApplicationReport> BuildTrafficReportsOfOtherApplications(const Operation& operation,
                                                                          const ClusterView& view,
                                                                          const TrafficView& traffic) {
  std::vector<v1::ApplicationReport> reports;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    if (resource.name() == operation.spec.resource()) continue;
    const v1::TrafficSummary* const total = FeltIn(TrafficFelt(operation, traffic, resource.name()), "");
    const bool leaves_nodes = operation.others.contains(resource.name());
    if (total == nullptr && !leaves_nodes) continue;
    v1::ApplicationReport& report = reports.emplace_back();
    report.set_resource(resource.name());
    if (total != nullptr) *report.mutable_traffic() = *total;
    if (leaves_nodes) report.set_remark(WhyExemptFromErrorBudget(operation, view, traffic, resource.name()));
  }
  return reports;
}

std::string RemarkOnGuessedProbeUrl(const Operation& operation, const ClusterView& view, const TrafficView& traffic) {
  const std::string& name = operation.spec.resource();
  const OwnTraffic own = TrafficOf(view.description, name);
  if (!own.is_guessed || !operation.Touched()) return "";
  const std::string advice = absl::StrCat("; add 'traffic' to the description of resource ", name);
  const std::string why = WhyExemptFromErrorBudget(operation, view, traffic, name);
  if (!why.empty()) return absl::StrCat("the effect on clients of ", name, " is unknown, because ", why, advice);
  return absl::StrCat("the effect on clients of ", name, " was measured at ", own.traffic.url(),
                      ", its health check URL", advice, " if clients use a different URL");
}

}  // namespace jettyfleet
