// Notices single responses that take seconds, although HAProxy only reports a moving average.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_SLOW_ANSWERS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_SLOW_ANSWERS_H_

#include <deque>

namespace jettyfleet {

// Belongs to one node. A node that is warming up is slow on all requests, which does not count here.
class SlowAnswerDetector {
 public:
  // The more responses a node gives, the more easily their ordinary spread hides a slow one.
  enum class Finding { kNone, kPossible, kCertain };

  // Returns whether the interval's `responses` have together taken seconds longer than the node's recent ones explain.
  Finding Add(double responses, double time_ms);

 private:
  // These are the mean response times of the latest intervals.
  std::deque<double> recent_means_ms_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_SLOW_ANSWERS_H_
