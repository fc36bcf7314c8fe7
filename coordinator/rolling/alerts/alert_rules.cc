#include "coordinator/rolling/alerts/alert_rules.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

bool IsInBaseline(const v1::AlertBaselineTaken& baseline, const std::string& node, const std::string& labels) {
  return absl::c_any_of(baseline.series(), [&](const v1::AlertBaselineTaken::Series& series) {
    return series.labels() == labels && (series.node().empty() || series.node() == node);
  });
}

}  // namespace

bool WatchesAlerts(const Policy& policy, const v1::ClusterDescription& description) {
  return !description.alerts().stop_on().empty() && policy.watches_alerts;
}

bool IsRepairingNodes(const Operation& operation, const ClusterView& view) {
  const bool is_latest_a_repair =
      !operation.visits.empty() && operation.visits.back().health != v1::NODE_HEALTH_UNSPECIFIED;
  // A node that fails later on does not turn the operation into a repair: the release may be what broke it.
  const bool has_changed_healthy_node = absl::c_any_of(operation.visits, [&operation](const NodeVisit& run) {
    return run.health == v1::NODE_HEALTH_UNSPECIFIED && operation.Touched(run.node);
  });
  if (has_changed_healthy_node) return is_latest_a_repair && !operation.visits.back().ended;
  return is_latest_a_repair || AwaitsMoreRepairs(operation, view);
}

std::set<std::string> NodesChangedLast(const Operation& operation) {
  std::set<std::string> nodes;
  std::string group;
  for (const NodeVisit& run : operation.visits) {
    if (run.step < v1::NODE_STEP_CLUSTER_IDLE) continue;
    if (run.Group() != group) nodes.clear();
    group = run.Group();
    nodes.insert(run.node);
  }
  return nodes;
}

absl::Time EndOfLastNode(const Operation& operation) {
  if (operation.visits.empty() || !operation.AllVisited()) return absl::InfiniteFuture();
  return std::max(WatchedSince(operation), WatchedUntil(operation));
}

v1::AlertBaselineTaken AlertBaselineOf(const StopOnAnswer& answer) {
  v1::AlertBaselineTaken baseline;
  // The empty name comes first in the map, so a series that does not depend on the node is stored only once.
  for (const auto& [node, all_labels] : answer.series) {
    for (const std::string& labels : all_labels) {
      if (IsInBaseline(baseline, node, labels)) continue;
      v1::AlertBaselineTaken::Series* const series = baseline.add_series();
      series->set_node(node);
      series->set_labels(labels);
    }
  }
  return baseline;
}

std::string NewAlertProblem(const Operation& operation, const ClusterView& view, const StopOnAnswer& answer) {
  if (!operation.alert_baseline.has_value()) return "";
  std::set<std::string> new_series;
  for (const auto& [node, all_labels] : answer.series) {
    for (const std::string& labels : all_labels) {
      if (!IsInBaseline(*operation.alert_baseline, node, labels)) new_series.insert(labels);
    }
  }
  if (new_series.empty() || IsRepairingNodes(operation, view)) return "";
  // An aggregation such as max() drops all labels.
  const std::string first = *new_series.begin() == "{}" ? "a series without labels" : *new_series.begin();
  return absl::StrCat("alerts.stop_on reports alerts that were not active at the start: ", first,
                      new_series.size() == 1 ? "" : absl::StrCat(" and ", new_series.size() - 1, " more"));
}

}  // namespace jettyfleet
