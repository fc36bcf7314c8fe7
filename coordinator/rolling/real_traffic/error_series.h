// Keeps the errors that real clients got from each node over time, for the chart in a report.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_ERROR_SERIES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_ERROR_SERIES_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/rolling/real_traffic/traffic_interval.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Its periods begin as seconds, and double whenever there would be too many entries.
class ErrorSeries {
 public:
  // `interval` has ended at `now`.
  void Add(const TrafficInterval& interval, absl::Time now);
  // Returns only periods with an error, the oldest first.
  std::vector<v1::NodeErrors> Entries() const;

 private:
  struct Counts {
    double status_5xx = 0;
    double status_4xx = 0;
  };
  // This is the start of the period in Unix seconds, and the node.
  using Key = std::pair<int64_t, std::string>;

  void AddCounts(int64_t second, const std::string& node, const Counts& counts);

  int64_t period_seconds_ = 1;
  std::map<Key, Counts> counts_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_ERROR_SERIES_H_
