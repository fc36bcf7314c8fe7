#include "coordinator/rolling/procedure/operation_end.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/rolling/abort/cluster_problems.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/report/application_reports.h"
#include "coordinator/rolling/report/remarks.h"
#include "coordinator/rolling/report/report.h"
#include "coordinator/rolling/rollout/kept_out.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/traffic/budget.h"

namespace jettyfleet {
namespace {

// Describes a failure that Pacemaker has found on a changed node. Returns "" if there is none.
std::string DescribeFailureOfNewRelease(const Operation& operation, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  if (resource == nullptr) return "";
  for (const NodeVisit& run : operation.visits) {
    const std::vector<const v1::FailureFact*> failures = FailuresSinceChange(operation, view, run, *resource);
    if (!failures.empty()) return DescribeFailure(*failures.front());
  }
  return "";
}

// Returns why the operation stopped. An exceeded error budget or a missed deadline is completed with the final request
// counts and with causes found since, because clients often notice a problem before Pacemaker does.
std::string FinalStopReason(const Operation& operation, const ClusterView& view, const TrafficView& traffic) {
  const v1::StopRequested& stop = *operation.stop;
  const bool is_over_budget = stop.cause() == v1::StopRequested::CAUSE_BUDGET;
  if (!is_over_budget && stop.cause() != v1::StopRequested::CAUSE_DEADLINE) return stop.reason();
  // The figures of a comparison are final.
  const bool has_new_figures = is_over_budget && stop.worse_nodes().empty();
  std::string reason =
      has_new_figures ? OverspentBudget(operation, view.description, traffic).value_or(stop.reason()) : stop.reason();
  const std::string disabled = is_over_budget ? DisabledProblem(view, operation.spec.resource()) : "";
  for (const std::string& cause : {disabled, DescribeFailureOfNewRelease(operation, view)}) {
    if (!cause.empty()) absl::StrAppend(&reason, "; ", cause);
  }
  return reason;
}

v1::OperationState FinalState(const Operation& operation, const ClusterView& view) {
  const v1::OperationState state = Outcome(operation);
  // A rollback that was stopped by a deadline can still count as passed, unless Pacemaker reports a failure on a
  // switched node.
  const bool passed_late = operation.stop.has_value() && state == v1::OPERATION_STATE_PASSED;
  return passed_late && !DescribeFailureOfNewRelease(operation, view).empty() ? v1::OPERATION_STATE_FAILED : state;
}

}  // namespace

v1::OperationEnded BuildOperationEnd(const Operation& operation, const ClusterView& view, const TrafficView& traffic,
                                     const std::string& lock_remark) {
  v1::OperationEnded end;
  end.set_state(FinalState(operation, view));
  end.set_code(end.state() == v1::OPERATION_STATE_PASSED ? v1::RESULT_CODE_PASSED : operation.stop->code());
  if (operation.stop.has_value()) end.set_reason(FinalStopReason(operation, view, traffic));
  // The traffic totals of the entire operation are stored under the empty key.
  if (const auto total = traffic.windows.find(""); total != traffic.windows.end()) {
    *end.mutable_traffic() = total->second;
  }
  if (const auto total = traffic.clients.find(""); total != traffic.clients.end()) {
    *end.mutable_clients() = total->second;
  }
  end.mutable_real_traffic()->Add(traffic.real_traffic.begin(), traffic.real_traffic.end());
  end.mutable_node_errors()->Add(traffic.node_errors.begin(), traffic.node_errors.end());
  for (const v1::ApplicationReport& other : BuildTrafficReportsOfOtherApplications(operation, view, traffic)) {
    *end.add_applications() = other;
  }
  const auto add_remark = [&end](v1::RemarkCode code, const std::string& text) {
    if (text.empty()) return;
    end.add_remarks(text);
    end.add_remark_codes(code);
  };
  add_remark(v1::REMARK_CODE_TRAFFIC_URL_GUESSED, RemarkOnGuessedProbeUrl(operation, view, traffic));
  add_remark(v1::REMARK_CODE_SITE_PROBLEM, traffic.earlier_site_problem);
  for (const v1::Remark& remark : Remarks(operation, Outcome(operation), view, end.traffic()))
    add_remark(remark.code(), remark.text());
  add_remark(v1::REMARK_CODE_LOCK_NOT_RELEASED, lock_remark);
  for (const std::string& node : NodesKeptOut(operation)) end.add_kept_out(node);
  return end;
}

}  // namespace jettyfleet
