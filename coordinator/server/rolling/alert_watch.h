// Keeps the answers of sites' own Prometheus servers up to date while operations run.
#ifndef JETTYFLEET_COORDINATOR_SERVER_ROLLING_ALERT_WATCH_H_
#define JETTYFLEET_COORDINATOR_SERVER_ROLLING_ALERT_WATCH_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "common/clock.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/fleet/view.h"
#include "coordinator/probe/alert_query.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/model/operation_input.h"

namespace jettyfleet {

// Runs the queries alerts.none_of and alerts.stop_on every few seconds. The engine decides what their answers mean. It
// is owned by the Coordinator, and used on the core thread only.
class AlertWatch {
 public:
  // This is QueryPrometheus. It blocks, so it is called on the thread of `aside`.
  using Query =
      std::function<absl::StatusOr<std::vector<AlertSeries>>(const std::string& prometheus, const std::string& query)>;

  AlertWatch(CoreLoop& core, CoreLoop& aside, const Clock& clock, Query query)
      : core_(core), aside_(aside), clock_(clock), query_(std::move(query)) {}

  // Writes the latest answers into `input`, and repeats the queries if they are due. It has to be called again and
  // again while the operation runs.
  void Update(const Operation& operation, const ClusterView& view, OperationInput* input);

 private:
  struct Answers {
    // These are the names of what alerts.none_of has returned. They are empty if nothing fires.
    absl::StatusOr<std::string> firing = std::string();
    StopOnAnswer stop_on;

    bool ok() const { return firing.ok() && stop_on.problem.empty(); }
  };
  struct Watch {
    std::string operation_id;
    bool is_asking = false;
    absl::Time asked_at = absl::InfinitePast();
    absl::Time returned_at = absl::InfinitePast();
    // These two times are by the monotonic clock.
    absl::Duration began_at;
    absl::Duration answered_at = -absl::InfiniteDuration();
    Answers answers;
  };

  void StartQueries(const Operation& operation, const ClusterView& view, Watch* watch);
  // These two run on the thread of `aside`.
  absl::StatusOr<std::string> QueryNoneOf(const v1::AlertsDescription& alerts) const;
  StopOnAnswer QueryStopOn(const v1::AlertsDescription& alerts, const std::set<std::string>& nodes, absl::Time asked_at,
                           bool has_baseline) const;

  CoreLoop& core_;
  CoreLoop& aside_;
  const Clock& clock_;
  const Query query_;
  std::map<std::string, Watch> watches_by_cluster_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ROLLING_ALERT_WATCH_H_
