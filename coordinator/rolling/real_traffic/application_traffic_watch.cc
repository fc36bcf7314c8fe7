#include "coordinator/rolling/real_traffic/application_traffic_watch.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/timing.h"

namespace jettyfleet {
namespace {

// If no node with the old release is left, updated nodes are compared with the past until the new release has had real
// requests for so many intervals. Errors that begin later on all nodes at once are more likely a database's.
constexpr int kIntervalsAgainstPast = 30;

bool HasReturned(const NodeVisit& run) { return run.Entered(v1::NODE_STEP_LB_READY) != absl::InfinitePast(); }

bool IsAnyNodeOut(const Operation& operation) {
  return absl::c_any_of(operation.UnderWay(),
                        [](const NodeVisit* run) { return run->step >= v1::NODE_STEP_DRAIN && !HasReturned(*run); });
}

bool IsInLatestGroup(const Operation& operation, const std::string& node) {
  const NodeVisit* const run = FindBy(operation.visits, &NodeVisit::node, node);
  return run != nullptr && run->Group() == operation.visits.back().Group();
}

// A restart or a patch night brings no release that could lack a page, but it does end sessions.
bool FailsOn4xx(const Operation& operation, const std::string& name, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, name);
  if (resource != nullptr && absl::c_linear_search(resource->report_only(), "4xx")) return false;
  return operation.policy.changes_release() || operation.spec.budget().has_client_errors();
}

struct NodeGroup {
  RealTraffic traffic;
  int serving = 0;

  void Add(const NodeTraffic& node) {
    traffic.Add(node.real);
    if (!node.is_down) ++serving;
  }
};

v1::RealTrafficReport ReportWithoutCounts(const std::string& node) {
  v1::RealTrafficReport report;
  report.set_node(node);
  report.set_verdict(v1::RealTrafficReport::VERDICT_NOT_JUDGED);
  report.set_reason(
      "no load balancer reported response counts; load-balancers.md lists the load balancers that support this");
  return report;
}

}  // namespace

void ApplicationTrafficWatch::Update(const Operation& operation, const ClusterView& view, const TrafficView& probe,
                                     absl::Time now) {
  began_at_ = std::min(began_at_, now);
  AddReturnedNodes(operation, view);
  const std::optional<TrafficInterval> interval = meter_.Read(view, resource_, probe, now);
  if (interval.has_value() && !operation.is_stopped()) Count(operation, *interval);
}

std::vector<v1::RealTrafficReport> ApplicationTrafficWatch::Reports(const ClusterView& view) const {
  const bool has_counts = counted_for_ > absl::ZeroDuration() || !ServersWithStatuses(view, resource_).empty();
  std::vector<v1::RealTrafficReport> reports;
  reports.reserve(comparisons_.size());
  for (const NodeComparison& comparison : comparisons_) {
    reports.push_back(has_counts ? comparison.Report() : ReportWithoutCounts(comparison.node()));
  }
  return reports;
}

bool ApplicationTrafficWatch::IsUpdated(const std::string& node) const {
  return FindBy(comparisons_, &NodeComparison::node, node) != nullptr;
}

void ApplicationTrafficWatch::AddReturnedNodes(const Operation& operation, const ClusterView& view) {
  for (const NodeVisit& run : operation.visits) {
    // A patch night also covers nodes without an instance, which never get clients.
    const bool has_instance =
        resource_ == operation.spec.resource()
            ? absl::c_linear_search(operation.instance_nodes, run.node) || run.HasReached(v1::NODE_STEP_HTTP_READY)
            : run.Other(resource_).HasReached(v1::NODE_STEP_HTTP_READY);
    if (!HasReturned(run) || !has_instance || IsUpdated(run.node)) continue;
    // An allowance for lost sessions could hide missing pages, so an earlier node has to speak for the release.
    const bool is_release_trusted =
        !comparisons_.empty() && comparisons_.front().HasEnoughRequests() &&
        absl::c_none_of(comparisons_, [](const NodeComparison& earlier) { return earlier.IsDoubtful(); });
    const TrafficBeforeUpdate before = {
        .node = before_[run.node],
        .site = site_,
        .site_while_out = is_release_trusted ? site_while_out_[run.node] : RealTraffic(),
        .slowness = std::max(1.0, slowness_[run.node]),
        .is_lost = run.Entered(v1::NODE_STEP_LB_READY) < began_at_};
    comparisons_.emplace_back(run.node, operation.spec.budget(), before, FailsOn4xx(operation, resource_, view));
  }
}

// HAProxy's averages in the first interval are mostly of real requests, because the probe has hardly begun.
void ApplicationTrafficWatch::NoteSlowness(const TrafficInterval& interval) {
  for (const auto& [name, node] : interval.nodes) {
    RequestCost others;
    for (const auto& [other_name, other] : interval.nodes) {
      if (other_name != name && other.average_ms > 0) others.Add({1, other.average_ms});
    }
    if (others.requests > 0) slowness_[name] = node.average_ms / others.PerRequest();
  }
}

void ApplicationTrafficWatch::Count(const Operation& operation, const TrafficInterval& interval) {
  if (counted_for_ == absl::ZeroDuration() && comparisons_.empty()) NoteSlowness(interval);
  counted_for_ += interval.length;
  most_probe_requests_ = std::max(most_probe_requests_, interval.probe_requests);

  RealTraffic site;
  NodeGroup old_nodes;
  for (const auto& [name, node] : interval.nodes) {
    // The errors of a disabled node are those of connections that its stop has cut.
    const RealTraffic real = node.is_disabled ? RealTraffic{.requests = node.real.requests} : node.real;
    site.Add(real);
    if (IsUpdated(name)) continue;
    before_[name].Add(real);
    if (!node.is_disabled) old_nodes.Add(node);
  }
  site_.Add(site);
  for (const auto& [name, node] : interval.nodes) {
    if (node.is_disabled) site_while_out_[name].Add(site);
  }
  const bool is_any_out = IsAnyNodeOut(operation);
  if (comparisons_.empty()) {
    site_with_old_release_.Add(site);
  } else if (!is_any_out && old_nodes.serving > 0) {
    site_with_both_releases_.Add(site);
    old_nodes_beside_new_.Add(old_nodes.traffic);
  }

  using Peers = ComparedInterval::Peers;
  const bool may_use_past =
      compared_intervals_ < kIntervalsAgainstPast && site_with_old_release_.requests >= kFewestRealRequests;
  const Peers kind = old_nodes.serving > 0 ? Peers::kOldNodes : may_use_past ? Peers::kPast : Peers::kUpdatedNodes;
  bool was_compared = false;
  for (NodeComparison& comparison : comparisons_) {
    const auto own = interval.nodes.find(comparison.node());
    if (own == interval.nodes.end() || own->second.is_disabled) continue;
    NodeGroup peers = kind == Peers::kOldNodes ? old_nodes : NodeGroup();
    for (const auto& [name, node] : interval.nodes) {
      if (kind == Peers::kUpdatedNodes && name != own->first && !node.is_disabled) peers.Add(node);
    }
    // The clients of a node that is out are spread evenly, with the errors of their lost sessions.
    const double least_share = is_any_out && kind != Peers::kPast ? 1.0 / (1 + peers.serving) : 0;
    // Open pages that poll with a lost session gather on the nodes that were updated first. Among nodes with the same
    // release, their 4xx would look like a fault of those nodes.
    const bool judges_4xx = kind != Peers::kUpdatedNodes || IsInLatestGroup(operation, comparison.node());
    comparison.Add(
        {interval.length, own->second, kind, peers.traffic, site, least_share, interval.has_details, judges_4xx});
    was_compared = was_compared || own->second.real.requests >= 1;
  }
  if (was_compared && kind != Peers::kUpdatedNodes) ++compared_intervals_;
}

std::optional<AwaitedRealTraffic> ApplicationTrafficWatch::WhatToWaitFor(const Operation& operation,
                                                                         const ClusterView& view) const {
  if (ServersWithStatuses(view, resource_).empty()) return std::nullopt;
  for (const NodeComparison& comparison : comparisons_) {
    const bool is_latest = IsInLatestGroup(operation, comparison.node());
    if (is_latest ? comparison.IsSuspect() : comparison.IsDoubtful()) {
      return AwaitedRealTraffic{.node = comparison.node(), .is_suspect = true};
    }
    const bool is_first = is_latest && IsInLatestGroup(operation, comparisons_.front().node());
    if (is_first && !comparison.HasEnoughRequests() && HasSiteEnoughTraffic() &&
        comparison.MayBeJudgedWithin(kLongerForRealTraffic)) {
      return AwaitedRealTraffic{
          .node = comparison.node(), .requests = comparison.Requests(), .needed = comparison.RequestsNeeded()};
    }
  }
  return std::nullopt;
}

bool ApplicationTrafficWatch::HasSiteEnoughTraffic() const {
  if (counted_for_ == absl::ZeroDuration()) return false;
  // Up to about half an interval of the probe's requests can be mistaken for real ones.
  const double requests = site_.requests - most_probe_requests_ / 2;
  const auto nodes = static_cast<double>(std::max(before_.size(), comparisons_.size()));
  return requests / nodes * absl::FDivDuration(kLongerForRealTraffic, counted_for_) >= kFewestRealRequests;
}

double ApplicationTrafficWatch::ErrorsOfCommonCause() const {
  const auto share = [](const RealTraffic& traffic) {
    return RequestCost{traffic.requests, traffic.status_5xx}.PerRequest();
  };
  const RealTraffic& site = site_with_both_releases_;
  const double explained =
      std::min(site.status_5xx, kErrorRules.tolerance * share(old_nodes_beside_new_) * site.requests);
  // The errors that are usual have been subtracted already.
  return std::max(0.0, explained - share(site_with_old_release_) * site.requests);
}

}  // namespace jettyfleet
