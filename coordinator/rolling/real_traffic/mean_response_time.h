// Estimates real clients' mean response time for the report, and knows when the estimate cannot be trusted.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_MEAN_RESPONSE_TIME_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_MEAN_RESPONSE_TIME_H_

#include <cstdint>
#include <optional>

#include "coordinator/rolling/real_traffic/traffic_interval.h"

namespace jettyfleet {

class MeanResponseTime {
 public:
  // Adds an interval of `nodes` nodes. It is left out unless `is_mostly_real`, because too little would remain of its
  // time after the subtraction of the test traffic.
  void Add(const RequestCounts& counts, int nodes, bool is_mostly_real);

  // Returns the mean in milliseconds, or nullopt if it could be wrong by more than a third.
  std::optional<uint32_t> Milliseconds() const;

 private:
  RequestCounts sum_;
  // These two show how much depends on which intervals were left out. The second adds up the squared times of the
  // intervals with a response that took seconds.
  double requests_left_out_ = 0;
  double squared_slow_times_ = 0;
  // HAProxy's rounding cancels out between consecutive intervals, but enters once for each node in each series of them.
  int roundings_ = 0;
  int nodes_in_last_interval_ = 0;
};

// A node with fewer real requests is reported as not judged. Among 50, a fault that hits one request in ten goes
// unseen with a probability of 0.5 %.
inline constexpr double kFewestRealRequests = 50;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_MEAN_RESPONSE_TIME_H_
