// Decides whether an updated node answers more slowly than its peers do in the same seconds, or is only warming up.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_RESPONSE_TIME_COMPARISON_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_RESPONSE_TIME_COMPARISON_H_

#include <deque>
#include <limits>

#include "absl/time/time.h"
#include "coordinator/rolling/real_traffic/sequential_comparison.h"

namespace jettyfleet {

// Only the latest answers are judged. A node is worse if it has been slow for a long time and is not getting faster.
// All costs are in milliseconds.
class ResponseTimeComparison {
 public:
  struct Interval {
    absl::Duration length;
    RequestCost node;
    RequestCost peers;
    // The node may take as long in total as its peers would for this many requests. It exceeds the node's requests
    // while the node gets mostly new sessions, whose first pages are often expensive.
    double allowed_requests = 0;
    // All nodes together took this much longer than they would have before the update, if that is known.
    double site_rise_ms = std::numeric_limits<double>::infinity();
  };

  // The node may take `tolerance` times as long as its peers. Up to `rounding_ms` of the node's total time can be an
  // error of measurement.
  ResponseTimeComparison(double tolerance, double rounding_ms) : tolerance_(tolerance), rounding_ms_(rounding_ms) {}

  void Add(const Interval& interval);

  // Returns true if there have been enough answers to compare.
  bool HasResult() const { return has_result_; }
  bool IsSlow() const { return is_slow_; }
  bool IsWorse() const;
  absl::Duration slow_for() const { return slow_for_; }
  // Returns the sums from which the node is judged.
  Interval Latest() const;

 private:
  Interval SumOfLatest(double requests, absl::Duration length) const;
  bool ExceedsTolerance(const Interval& sum) const;
  bool HasGotFasterWithin(absl::Duration time) const;
  absl::Duration GracePeriod() const;

  double tolerance_;
  double rounding_ms_;
  std::deque<Interval> intervals_;
  bool has_result_ = false;
  bool is_slow_ = false;
  bool is_getting_faster_ = false;
  absl::Duration slow_for_;
};

// A node with fewer answers is not judged by its response time.
inline constexpr double kFewestTimedAnswers = 12;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_RESPONSE_TIME_COMPARISON_H_
