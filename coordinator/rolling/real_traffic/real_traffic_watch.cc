#include "coordinator/rolling/real_traffic/real_traffic_watch.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

// Returns the counts of the probe for an application that is not the operation's own.
TrafficView ProbeCountsOfOtherApplication(const TrafficView& traffic, const std::string& resource) {
  TrafficView probe;
  if (traffic.others.contains(resource)) probe.windows = traffic.others.at(resource);
  if (traffic.other_users.contains(resource)) probe.users = traffic.other_users.at(resource);
  return probe;
}

}  // namespace

void RealTrafficWatch::Update(const Operation& operation, const ClusterView& view, absl::Time now,
                              TrafficView* traffic) {
  if (!operation.policy.compares_traffic) return;
  traffic->real_traffic.clear();
  traffic->first_verdict_awaits.reset();
  for (const std::string& resource : ResourcesOf(operation)) {
    ApplicationTrafficWatch& watch = watch_by_resource_.try_emplace(resource, resource).first->second;
    const bool is_own = resource == operation.spec.resource();
    if (is_own) {
      watch.Update(operation, view, *traffic, now);
      traffic->node_errors = watch.error_series().Entries();
    } else {
      watch.Update(operation, view, ProbeCountsOfOtherApplication(*traffic, resource), now);
    }
    for (v1::RealTrafficReport& report : watch.Reports(view)) {
      report.set_resource(is_own ? "" : resource);
      traffic->real_traffic.push_back(std::move(report));
    }
    traffic->cost_of_absence[resource] = watch.Cost(operation);
    const std::optional<AwaitedRealTraffic> first_verdict = watch.WhatToWaitForBeforeSecondStop(operation);
    if (first_verdict.has_value()) traffic->first_verdict_awaits = first_verdict;
    // The full rate is needed to see what a node's absence costs, but not while all nodes serve.
    const bool is_between_nodes = !operation.visits.empty() && operation.Current() == nullptr;
    const bool awaits_verdict = first_verdict.has_value() && operation.visits.back().step == v1::NODE_STEP_MAINT;
    traffic->test_rate_limits[resource] = is_between_nodes || awaits_verdict ? watch.TestRateBesideClients() : 0;
  }
  SetSiteCondition(traffic);
  SetAwaitedTraffic(operation, now, traffic);
  if (traffic->real_traffic_awaits.has_value()) {
    longest_bake_extension_ = std::max(longest_bake_extension_, traffic->real_traffic_awaits->longest);
  }
  if (traffic->site_problem.has_value()) {
    longest_bake_extension_ = std::max(longest_bake_extension_, kLongestRecurrence * kLongestSiteProblem);
  }
  traffic->longest_bake_extension = longest_bake_extension_;
}

void RealTrafficWatch::SetAwaitedTraffic(const Operation& operation, absl::Time now, TrafficView* traffic) {
  traffic->real_traffic_awaits.reset();
  traffic->may_next_node_follow =
      operation.Current() == nullptr &&
      absl::c_all_of(watch_by_resource_, [&](const auto& entry) { return entry.second.MayNextNodeFollow(operation); });
  if (operation.Current() != nullptr || operation.visits.size() <= baked_nodes_) return;
  for (const auto& [resource, watch] : watch_by_resource_) {
    traffic->real_traffic_awaits = watch.WhatToWaitFor(operation);
    if (traffic->real_traffic_awaits.has_value()) return;
  }
  if (now >= WatchedUntil(operation) && !traffic->site_problem.has_value()) baked_nodes_ = operation.visits.size();
}

void RealTrafficWatch::SetSiteCondition(TrafficView* traffic) const {
  traffic->site_problem.reset();
  traffic->site_disturbances.clear();
  traffic->compared_until = absl::InfiniteFuture();
  traffic->failing_peers_excused_until = absl::InfinitePast();
  for (const auto& [resource, watch] : watch_by_resource_) {
    if (!traffic->site_problem.has_value()) traffic->site_problem = watch.site().problem();
    if (traffic->earlier_site_problem.empty()) traffic->earlier_site_problem = watch.site().earlier_problem();
    if (const auto disturbance = watch.LatestDisturbance()) traffic->site_disturbances.push_back(*disturbance);
    traffic->compared_until = std::min(traffic->compared_until, watch.compared_until());
    traffic->failing_peers_excused_until =
        std::max(traffic->failing_peers_excused_until, watch.failing_peers_excused_until());
  }
}

}  // namespace jettyfleet
