#include "coordinator/server/rolling/alert_watch.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/rolling/alerts/alert_rules.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kAlertQueryInterval = absl::Seconds(5);
constexpr absl::Duration kAlertAnswerLifetime = absl::Seconds(15);
constexpr int kMostNamedAlerts = 5;
// The series from an operation's start go into one journal record.
constexpr std::size_t kMostSeriesBytes = 128 << 10;

std::string QueryProblem(const v1::AlertsDescription& alerts, absl::string_view key, absl::string_view why) {
  return absl::StrCat("Prometheus at ", alerts.prometheus(),
                      " gave no usable result for "
                      "the query in alerts.",
                      key, ": ", why);
}

// Returns the nodes to put in place of "${node}". The empty name stands for no node.
std::set<std::string> NodesToQuery(const Operation& operation, const ClusterView& view) {
  if (!WatchesAlerts(operation.policy, view.description)) return {};
  std::set<std::string> nodes = {""};
  if (!MentionsNode(view.description.alerts().stop_on())) return nodes;
  if (operation.alert_baseline.has_value()) {
    const std::set<std::string> changed = NodesChangedLast(operation);
    return changed.empty() ? nodes : changed;
  }
  // Any node may be the one that was changed last, so the baseline has to cover all of them.
  for (const auto& [name, host] : view.nodes) nodes.insert(name);
  return nodes;
}

}  // namespace

void AlertWatch::Update(const Operation& operation, const ClusterView& view, OperationInput* input) {
  if (!view.description.has_alerts()) return;
  const v1::AlertsDescription& alerts = view.description.alerts();
  const absl::Duration now = clock_.MonotonicNow();
  Watch& watch = watches_by_cluster_[operation.cluster];
  if (watch.operation_id != operation.id) watch = {.operation_id = operation.id, .began_at = now};

  const absl::Duration age = now - watch.answered_at;
  const absl::Time last_node_ends = EndOfLastNode(operation);
  const bool needs_final_answer = watch.asked_at < last_node_ends && last_node_ends <= clock_.WallNow();
  if (!watch.is_asking && (age >= kAlertQueryInterval || needs_final_answer)) StartQueries(operation, view, &watch);

  input->prometheus_returned_at = watch.returned_at;
  if (age < kAlertAnswerLifetime) {
    const absl::StatusOr<std::string>& firing = watch.answers.firing;
    input->are_alerts_unknown = !firing.ok();
    input->alerts = firing.ok() ? *firing : std::string(firing.status().message());
    input->stop_on = watch.answers.stop_on;
    return;
  }
  input->are_alerts_unknown = !alerts.none_of().empty();
  input->alerts = input->are_alerts_unknown ? "Prometheus has not yet reported whether any alerts are firing" : "";
  input->stop_on = {};
  if (now - watch.began_at >= kAlertAnswerLifetime) {
    input->stop_on.problem = QueryProblem(alerts, "stop_on", "the query timed out");
  }
}

void AlertWatch::StartQueries(const Operation& operation, const ClusterView& view, Watch* watch) {
  watch->is_asking = true;
  watch->asked_at = clock_.WallNow();
  aside_.Post([this, cluster = operation.cluster, id = operation.id, alerts = view.description.alerts(),
               nodes = NodesToQuery(operation, view), asked_at = watch->asked_at,
               has_baseline = operation.alert_baseline.has_value()] {
    Answers answers = {.firing = QueryNoneOf(alerts), .stop_on = QueryStopOn(alerts, nodes, asked_at, has_baseline)};
    core_.Post([this, cluster, id, answers = std::move(answers)] {
      Watch& current = watches_by_cluster_[cluster];
      if (current.operation_id != id) return;
      current.is_asking = false;
      const absl::Duration waited = clock_.MonotonicNow() - std::max(current.answered_at, current.began_at);
      const bool was_silent = !current.answers.ok() || waited >= kAlertAnswerLifetime;
      if (was_silent && answers.ok()) current.returned_at = clock_.WallNow();
      current.answered_at = clock_.MonotonicNow();
      current.answers = answers;
    });
  });
}

absl::StatusOr<std::string> AlertWatch::QueryNoneOf(const v1::AlertsDescription& alerts) const {
  if (alerts.none_of().empty()) return std::string();
  const auto found = query_(alerts.prometheus(), absl::StrCat("topk(", kMostNamedAlerts, ", ", alerts.none_of(), ")"));
  if (!found.ok()) return absl::UnavailableError(QueryProblem(alerts, "none_of", found.status().message()));
  std::set<std::string> names;
  for (const AlertSeries& series : *found) names.insert(series.name.empty() ? "a series without a name" : series.name);
  return names.empty() ? "" : absl::StrCat("alerts are firing in Prometheus: ", absl::StrJoin(names, ", "));
}

StopOnAnswer AlertWatch::QueryStopOn(const v1::AlertsDescription& alerts, const std::set<std::string>& nodes,
                                     absl::Time asked_at, bool has_baseline) const {
  StopOnAnswer answer = {.asked_at = asked_at};
  std::set<std::string> distinct;
  std::size_t bytes = 0;
  for (const std::string& node : nodes) {
    const auto found = query_(alerts.prometheus(), QueryForNode(alerts.stop_on(), node));
    // The baseline was small enough to be read, so most of these series are new.
    if (has_baseline && absl::IsResourceExhausted(found.status())) {
      answer.series[node].insert("more series than can be read");
      continue;
    }
    if (!found.ok()) return {.problem = QueryProblem(alerts, "stop_on", found.status().message())};
    for (const AlertSeries& series : *found) {
      answer.series[node].insert(series.identity);
      if (distinct.insert(series.identity).second) bytes += series.identity.size();
    }
    if (!has_baseline && bytes > kMostSeriesBytes) return {.problem = QueryProblem(alerts, "stop_on", kTooManySeries)};
  }
  return answer;
}

}  // namespace jettyfleet
