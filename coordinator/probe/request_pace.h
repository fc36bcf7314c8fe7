// Chooses the rate of the test traffic, so that it does not overload the site.
#ifndef JETTYFLEET_COORDINATOR_PROBE_REQUEST_PACE_H_
#define JETTYFLEET_COORDINATOR_PROBE_REQUEST_PACE_H_

#include <cstdint>
#include <vector>

#include "absl/time/time.h"

namespace jettyfleet {

// The rate starts at an eighth of the described one, and rises while the response time holds. It is halved when the
// response time has risen far above the best that was seen. Only successful answers count, so a node that a drill has
// frozen does not slow the probe down. Times are of one monotonic clock.
class RequestPace {
 public:
  RequestPace(uint32_t described_rate, absl::Duration start);

  void AddAnswer(absl::Duration response_time, absl::Duration now);
  // Keeps the rate at or below `limit` until the next call. A limit of 0 ends that.
  void SetLimit(uint32_t limit) { limit_ = limit; }

  // Returns the number of requests per second, which is at least 1.
  uint32_t Rate() const;

 private:
  uint32_t described_rate_;
  uint32_t bearable_rate_;
  uint32_t limit_ = 0;
  bool was_overloaded_ = false;
  absl::Duration best_median_ = absl::InfiniteDuration();
  // These are the response times since the rate was last considered.
  std::vector<absl::Duration> response_times_;
  absl::Duration considered_at_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PROBE_REQUEST_PACE_H_
