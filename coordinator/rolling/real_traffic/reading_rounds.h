// Finds the moments at which the counters of several hosts cover the same time.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_READING_ROUNDS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_READING_ROUNDS_H_

#include <vector>

#include "absl/time/time.h"

namespace jettyfleet {

// The hosts' answers arrive one after the other. Counts that are taken in between would show no requests for the hosts
// that have not answered yet, and twice as many the next time.
class ReadingRounds {
 public:
  // `read_at` says when each host's counters were read. Returns true if all of them have been read since this function
  // last returned true. The counters of the first call may be of any age, so they do not count.
  bool HasRoundEnded(const std::vector<absl::Time>& read_at);

 private:
  absl::Time end_of_previous_round_ = absl::InfinitePast();
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_READING_ROUNDS_H_
