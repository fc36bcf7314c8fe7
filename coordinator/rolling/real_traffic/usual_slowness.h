// Measures how much longer than its peers a node takes for test requests while all of them run the old release.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_USUAL_SLOWNESS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_USUAL_SLOWNESS_H_

#include <deque>
#include <optional>

#include "coordinator/rolling/real_traffic/traffic_interval.h"

namespace jettyfleet {

class UsualSlowness {
 public:
  // Adds one interval. `old_nodes` includes the node.
  void Add(const RequestCounts& node, const RequestCounts& old_nodes);

  // Returns how many times as long the node takes, and at least 1, or nullopt if there were too few test requests. This
  // is the median of the intervals, so a peer's pause for garbage collection does not change it.
  std::optional<double> Ratio() const;

 private:
  std::deque<double> ratios_;
  double answers_ = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_USUAL_SLOWNESS_H_
