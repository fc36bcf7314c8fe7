#include "coordinator/rolling/real_traffic/real_traffic_watch.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <utility>

#include "common/proto_time.h"
#include "coordinator/rolling/model/applications.h"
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
  for (const std::string& resource : ResourcesOf(operation)) {
    ApplicationTrafficWatch& watch = watch_by_resource_.try_emplace(resource, resource).first->second;
    const bool is_own = resource == operation.spec.resource();
    if (is_own) {
      watch.Update(operation, view, *traffic, now);
    } else {
      watch.Update(operation, view, ProbeCountsOfOtherApplication(*traffic, resource), now);
    }
    for (v1::RealTrafficReport& report : watch.Reports(view)) {
      report.set_resource(is_own ? "" : resource);
      traffic->real_traffic.push_back(std::move(report));
    }
  }
  SetAwaitedTraffic(operation, view, now, traffic);
  if (!operation.spec.budget().has_client_errors()) SubtractErrorsSeenOnBothReleases(traffic);
}

void RealTrafficWatch::SetAwaitedTraffic(const Operation& operation, const ClusterView& view, absl::Time now,
                                         TrafficView* traffic) {
  traffic->real_traffic_awaits.reset();
  const bool bakes = FromProto(operation.spec.rollout().bake()) > absl::ZeroDuration();
  if (!bakes || operation.Current() != nullptr || operation.visits.size() <= baked_nodes_) return;
  for (const auto& [resource, watch] : watch_by_resource_) {
    traffic->real_traffic_awaits = watch.WhatToWaitFor(operation, view);
    if (traffic->real_traffic_awaits.has_value()) return;
  }
  if (now >= WatchedUntil(operation)) baked_nodes_ = operation.visits.size();
}

void RealTrafficWatch::SubtractErrorsSeenOnBothReleases(TrafficView* traffic) const {
  double errors = 0;
  for (const auto& [resource, watch] : watch_by_resource_) errors += watch.ErrorsOfCommonCause();
  for (const char* const window : {"", kAfterRepairsWindow}) {
    if (!traffic->clients.contains(window)) continue;
    v1::ClientsReport& clients = traffic->clients.at(window);
    clients.set_unusual(clients.unusual() - std::min(clients.unusual(), static_cast<uint64_t>(std::ceil(errors))));
  }
}

}  // namespace jettyfleet
