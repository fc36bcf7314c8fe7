// Follows one application's real traffic through a rollout, and compares each updated node with the old release.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_APPLICATION_TRAFFIC_WATCH_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_APPLICATION_TRAFFIC_WATCH_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/real_traffic/node_comparison.h"
#include "coordinator/rolling/real_traffic/traffic_meter.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// A RealTrafficWatch owns one for each application.
class ApplicationTrafficWatch {
 public:
  explicit ApplicationTrafficWatch(std::string resource) : resource_(std::move(resource)) {}

  // Reads the load balancers' counters, and subtracts the application's test traffic, whose counts are in `probe`.
  void Update(const Operation& operation, const ClusterView& view, const TrafficView& probe, absl::Time now);

  // Returns one report for each node that has returned, in the order of their return.
  std::vector<v1::RealTrafficReport> Reports(const ClusterView& view) const;

  // Returns the node whose comparison needs more real requests, or nullopt if a longer bake time would not help.
  std::optional<AwaitedRealTraffic> WhatToWaitFor(const Operation& operation, const ClusterView& view) const;

  // Returns how many of real clients' errors are not the release's fault, because they occurred on old and updated
  // nodes alike while none was out.
  double ErrorsOfCommonCause() const;

 private:
  bool IsUpdated(const std::string& node) const;
  void AddReturnedNodes(const Operation& operation, const ClusterView& view);
  void NoteSlowness(const TrafficInterval& interval);
  void Count(const Operation& operation, const TrafficInterval& interval);
  bool HasSiteEnoughTraffic() const;

  std::string resource_;
  TrafficMeter meter_;
  absl::Time began_at_ = absl::InfiniteFuture();
  std::vector<NodeComparison> comparisons_;

  // These describe each node before its update.
  std::map<std::string, RealTraffic> before_;
  std::map<std::string, RealTraffic> site_while_out_;
  std::map<std::string, double> slowness_;
  // These cover all intervals.
  RealTraffic site_;
  absl::Duration counted_for_;
  double most_probe_requests_ = 0;
  // In this many intervals, an updated node with real requests was compared with the old release.
  int compared_intervals_ = 0;
  // These are the site before the first node's return, and the site and its old nodes while both releases served and no
  // node was out.
  RealTraffic site_with_old_release_;
  RealTraffic site_with_both_releases_;
  RealTraffic old_nodes_beside_new_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_APPLICATION_TRAFFIC_WATCH_H_
