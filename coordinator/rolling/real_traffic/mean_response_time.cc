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
// The error of a sample is taken to be at most so many standard deviations.
constexpr double kDeviationsOfSample = 3;

}  // namespace

void MeanResponseTime::Add(const RequestCounts& counts, int nodes, bool is_mostly_real) {
  const int counted_nodes = is_mostly_real ? nodes : 0;
  roundings_ += std::max(0, counted_nodes - nodes_in_last_interval_);
  nodes_in_last_interval_ = counted_nodes;
  if (counted_nodes == 0) {
    requests_left_out_ += counts.requests;
    return;
  }
  sum_.Add(counts);
  if (counts.slow_answers > 0) squared_slow_times_ += counts.time_ms * counts.time_ms;
}

std::optional<uint32_t> MeanResponseTime::Milliseconds() const {
  if (sum_.requests < kFewestRealRequests) return std::nullopt;
  const double left_out = std::max(0.0, requests_left_out_);
  const double sampling_error_ms =
      kDeviationsOfSample * std::sqrt(squared_slow_times_ * left_out / (left_out + sum_.requests));
  const double error_ms = sum_.time_error_ms + kRoundingErrorMs * std::sqrt(roundings_) +
                          kErrorOfEachResponseMs * sum_.requests + sampling_error_ms;
  if (error_ms > sum_.time_ms / 3) return std::nullopt;
  return static_cast<uint32_t>(std::llround(sum_.time_ms / sum_.requests));
}

}  // namespace jettyfleet
