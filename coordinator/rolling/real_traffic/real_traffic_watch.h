// Compares each updated node with the other nodes, for every application that had to leave it.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_REAL_TRAFFIC_WATCH_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_REAL_TRAFFIC_WATCH_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/real_traffic/application_traffic_watch.h"

namespace jettyfleet {

// Belongs to whoever runs the operation, on that thread. It has no clock and does no I/O. Its counts are not journaled,
// so they begin again after the coordinator's restart, and the report says so.
class RealTrafficWatch {
 public:
  // Call this before each decision. It reads the probes' counts from `traffic`, and sets the fields at the end of that
  // struct.
  void Update(const Operation& operation, const ClusterView& view, absl::Time now, TrafficView* traffic);

 private:
  void SetAwaitedTraffic(const Operation& operation, absl::Time now, TrafficView* traffic);
  void SetSiteCondition(TrafficView* traffic) const;

  std::map<std::string, ApplicationTrafficWatch> watch_by_resource_;
  // The bake time after this many nodes has ended, and is not extended again.
  std::size_t baked_nodes_ = 0;
  absl::Duration longest_bake_extension_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_REAL_TRAFFIC_WATCH_H_
