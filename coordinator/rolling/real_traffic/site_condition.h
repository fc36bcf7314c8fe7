// Decides whether the entire site has a problem, which no difference between the releases explains.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_SITE_CONDITION_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_SITE_CONDITION_H_

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/rolling/real_traffic/sequential_comparison.h"

namespace jettyfleet {

// An ApplicationTrafficWatch owns one. A problem is over a few seconds after its last symptom.
class SiteCondition {
 public:
  struct Interval {
    // These are the 5xx and the failed test requests of the nodes that the updated ones are compared with.
    RequestCost errors;
    RequestCost test_failures;
    double test_timeouts = 0;
    // These are the sessions that the probe's `test_users` have lost on any node.
    RequestCost lost_sessions;
    double test_users = 0;
    // This has the failures of both kinds on the updated nodes.
    RequestCost updated_nodes;
    // No node has been touched yet, so real clients' errors are usual, however many there are.
    bool is_before_change = false;
  };

  void Add(const Interval& interval, absl::Time now);
  // `failing` names the nodes in rotation that fail their health check, if they are the majority. Otherwise it is
  // empty.
  void AddFailingMajority(const std::vector<std::string>& failing, absl::Time now);

  const std::optional<SiteProblem>& problem() const { return problem_; }
  // Describes the first problem that is over, or returns "".
  const std::string& earlier_problem() const { return earlier_problem_; }
  // Returns the latest problem, or the latest time in which sessions were lost again and again. The latter holds no
  // operation up, because two releases that cannot read each other's sessions look the same.
  const std::optional<SiteDisturbance>& disturbance() const { return disturbance_; }

 private:
  struct TimedInterval : Interval {
    absl::Time at;
    bool is_usual = true;
  };

  void Note(std::string symptom, std::string figures, absl::Time now);
  void NoteDisturbance(std::string symptom, absl::Time now);
  void EndIfCalm(absl::Time now);

  std::deque<TimedInterval> recent_;
  RequestCost usual_errors_;
  RequestCost usual_test_failures_;
  RequestCost usual_lost_sessions_;
  std::optional<SiteDisturbance> disturbance_;
  std::optional<SiteProblem> problem_;
  absl::Time last_symptom_at_ = absl::InfinitePast();
  std::string earlier_problem_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_SITE_CONDITION_H_
