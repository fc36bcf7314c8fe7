// Counts the failed requests that an operation has caused by taking a node out, as when a drain does not work.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_ABSENCE_COST_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_ABSENCE_COST_H_

#include <deque>

#include "absl/time/time.h"
#include "coordinator/fleet/traffic_view.h"

namespace jettyfleet {

// The first failures of a shared service can look the same, so failures count only if no problem of the entire site
// shows within the next moment.
class AbsenceCostCounter {
 public:
  void Add(double test_failures, double client_errors, bool has_site_problem, absl::Time now);

  // Up to `cut_connections` of the clients' errors are left out, because the drain had given up on those.
  CostOfAbsence Cost(double cut_connections) const;

 private:
  struct Failures {
    absl::Time at;
    double test_failures = 0;
    double client_errors = 0;
  };

  std::deque<Failures> unconfirmed_;
  Failures confirmed_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_ABSENCE_COST_H_
