// Simulates a site's Prometheus, as far as the query alerts.stop_on is concerned.
#ifndef JETTYFLEET_TESTS_SIMULATION_SIM_PROMETHEUS_H_
#define JETTYFLEET_TESTS_SIMULATION_SIM_PROMETHEUS_H_

#include "absl/time/time.h"
#include "coordinator/rolling/model/operation_input.h"

namespace jettyfleet {

// One alert fires all the time. All times count from the start of the run.
struct SimPrometheus {
  // The coordinator repeats its query this often.
  static constexpr absl::Duration kInterval = absl::Seconds(5);

  bool is_described = false;
  // A second alert fires from then on.
  absl::Duration new_alert_after = absl::InfiniteDuration();
  absl::Duration silent_after = absl::InfiniteDuration();
  absl::Duration silent_for;

  // Returns the latest answer that the coordinator has at `now`, which is a time of its own clock.
  StopOnAnswer AnswerAt(absl::Duration elapsed, absl::Time now) const {
    const absl::Duration asked = absl::Floor(elapsed, kInterval);
    if (asked >= silent_after && asked < silent_after + silent_for) return {.problem = "Prometheus is silent"};
    StopOnAnswer answer = {.asked_at = now - (elapsed - asked)};
    answer.series[""].insert("DiskAlmostFull{}");
    if (asked >= new_alert_after) answer.series[""].insert("CheckoutFails{}");
    return answer;
  }
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_SIM_PROMETHEUS_H_
