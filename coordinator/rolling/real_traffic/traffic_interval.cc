#include "coordinator/rolling/real_traffic/traffic_interval.h"

namespace jettyfleet {

void RequestCounts::Add(const RequestCounts& other) {
  requests += other.requests;
  bound_requests += other.bound_requests;
  status_3xx += other.status_3xx;
  status_4xx += other.status_4xx;
  bound_4xx += other.bound_4xx;
  status_5xx += other.status_5xx;
  slow_answers += other.slow_answers;
  time_ms += other.time_ms;
  time_error_ms += other.time_error_ms;
  test_requests += other.test_requests;
  test_failures += other.test_failures;
  test_answers += other.test_answers;
  test_time_ms += other.test_time_ms;
}

}  // namespace jettyfleet
