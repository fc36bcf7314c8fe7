#include "coordinator/rolling/real_traffic/mean_response_time.h"

#include <algorithm>
#include <cmath>

#include "coordinator/rolling/real_traffic/traffic_meter.h"

namespace jettyfleet {
namespace {

// This is twice the standard deviation of the difference between two readings of a rounded average.
constexpr double kRoundingErrorMs = 0.82 * kAverageWindow;
// HAProxy measures in milliseconds, and rounds up.
constexpr double kErrorOfEachResponseMs = 0.5;

}  // namespace

void MeanResponseTime::Add(const RequestCounts& counts, int nodes, bool is_mostly_real) {
  const int counted_nodes = is_mostly_real ? nodes : 0;
  roundings_ += std::max(0, counted_nodes - nodes_in_last_interval_);
  nodes_in_last_interval_ = counted_nodes;
  if (counted_nodes > 0) sum_.Add(counts);
}

std::optional<uint32_t> MeanResponseTime::Milliseconds() const {
  const double error_ms =
      sum_.time_error_ms + kRoundingErrorMs * std::sqrt(roundings_) + kErrorOfEachResponseMs * sum_.requests;
  if (sum_.requests < kFewestRealRequests || error_ms > sum_.time_ms / 3) return std::nullopt;
  return static_cast<uint32_t>(std::llround(sum_.time_ms / sum_.requests));
}

}  // namespace jettyfleet
