// Follows the real traffic of all nodes through a rollout, and compares each updated node with the old release.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_REAL_TRAFFIC_WATCH_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_REAL_TRAFFIC_WATCH_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/real_traffic/node_comparison.h"
#include "coordinator/rolling/real_traffic/traffic_meter.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Belongs to whoever runs the operation, on that thread. It has no clock and does no I/O. Its counts are not journaled,
// so they begin again after the coordinator's restart, and the report says so.
class RealTrafficWatch {
 public:
  // Call this before each decision. It reads the probe's counts from `traffic`, and sets `real_traffic` and
  // `real_traffic_awaits` there. Unless the budget has `client_errors`, it also lowers `unusual` in `clients` by the
  // errors of a failure that hit both releases while all nodes served.
  void Update(const Operation& operation, const ClusterView& view, absl::Time now, TrafficView* traffic);

 private:
  bool IsUpdated(const std::string& node) const;
  void AddReturnedNodes(const Operation& operation, const ClusterView& view);
  void NoteSlowness(const TrafficInterval& interval);
  void Count(const Operation& operation, const TrafficInterval& interval);
  std::optional<AwaitedRealTraffic> WhatToWaitFor(const Operation& operation) const;
  bool HasSiteEnoughTraffic() const;
  double ErrorsOfCommonCause() const;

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
  // The bake time after this many nodes has ended, and is not extended again.
  std::size_t baked_nodes_ = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_REAL_TRAFFIC_WATCH_H_
