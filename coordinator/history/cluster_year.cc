#include "coordinator/history/cluster_year.h"

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

// Whoever has started it with --allow-fencing, or the schedule's consent.
std::string FencingBy(const v1::DrillSpec& spec, const v1::ClusterDescription& description) {
  if (!spec.allow_fencing()) return "";
  for (const v1::ScheduleDescription& schedule : description.schedules()) {
    if (schedule.name() == spec.schedule() && schedule.has_fencing()) {
      return absl::StrCat(schedule.fencing().by(), ": ", schedule.fencing().reason());
    }
  }
  return spec.who();
}

// To its load balancer's check, or else to its own answer.
const google::protobuf::Duration* ReturnOf(const v1::NodeReport& node) {
  if (node.has_return_lb()) return &node.return_lb();
  return node.has_return_http() ? &node.return_http() : nullptr;
}

v1::ScenarioYear* Of(v1::Scenario scenario, v1::ClusterYear* year) {
  for (v1::ScenarioYear& drills : *year->mutable_drills()) {
    if (drills.scenario() == scenario) return &drills;
  }
  year->add_drills()->set_scenario(scenario);
  return year->mutable_drills(year->drills_size() - 1);
}

void AddDrill(const v1::OperationSummary& drill, v1::ScenarioYear* drills) {
  if (drill.state() != v1::OPERATION_STATE_PASSED) {
    drills->set_failed(drills->failed() + 1);
    return;
  }
  drills->set_passed(drills->passed() + 1);
  *drills->mutable_last_passed_at() = drill.ended_at();
  drills->set_last_passed(drill.id());
  if (!drill.has_worst_return()) return;
  if (drills->has_worst_return() && FromProto(drill.worst_return()) <= FromProto(drills->worst_return())) return;
  *drills->mutable_worst_return() = drill.worst_return();
  drills->set_worst_node(drill.worst_node());
  drills->clear_back_within();
  if (drill.has_back_within()) *drills->mutable_back_within() = drill.back_within();
}

}  // namespace

v1::OperationSummary SummaryOf(const v1::OperationReport& report, const v1::ClusterDescription& description) {
  const v1::DrillSpec& spec = report.spec();
  v1::OperationSummary summary;
  summary.set_id(report.id());
  summary.set_cluster(spec.cluster());
  summary.set_scenario(spec.scenario());
  summary.set_what(WhatText(spec));
  summary.set_state(report.state());
  summary.set_reason(report.reason());
  *summary.mutable_began_at() = report.began_at();
  *summary.mutable_ended_at() = report.ended_at();
  summary.set_who(spec.who());
  summary.set_why(spec.why());
  summary.set_fencing_by(FencingBy(spec, description));
  summary.set_task(spec.rollout().has_task());
  summary.set_rolls_back(spec.rollout().rolls_back());
  summary.set_requests(report.traffic().requests());
  summary.set_failures(report.traffic().failures());
  for (const v1::NodeReport& node : report.nodes()) {
    if (!node.has_began_at()) continue;
    summary.add_nodes(node.node());
    const google::protobuf::Duration* const back = ReturnOf(node);
    if (back == nullptr) continue;
    if (summary.has_worst_return() && FromProto(*back) <= FromProto(summary.worst_return())) continue;
    *summary.mutable_worst_return() = *back;
    summary.set_worst_node(node.node());
  }
  for (const v1::ResourceDescription& resource : description.resources()) {
    if (resource.name() == spec.resource() && resource.has_back_within()) {
      *summary.mutable_back_within() = resource.back_within();
    }
  }
  return summary;
}

void AddToYear(const v1::OperationSummary& operation, v1::ClusterYear* year) {
  // A refused drill has tested nothing, so its cluster must not count as drilled.
  if (operation.scenario() != v1::SCENARIO_ROLLOUT && operation.state() != v1::OPERATION_STATE_REFUSED)
    AddDrill(operation, Of(operation.scenario(), year));
  if (operation.task()) *year->add_patch_nights() = operation;
  if (!operation.fencing_by().empty()) *year->add_with_fencing() = operation;
  const bool went_well =
      operation.state() == v1::OPERATION_STATE_PASSED || operation.state() == v1::OPERATION_STATE_REFUSED;
  // What took back a failed one belongs to it.
  if (!went_well || !operation.rolls_back().empty()) *year->add_failures() = operation;
}

}  // namespace jettyfleet
