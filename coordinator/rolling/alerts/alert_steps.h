// Defines what every operation does about the site's Prometheus, whichever procedure it follows.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ALERTS_ALERT_STEPS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ALERTS_ALERT_STEPS_H_

#include "absl/time/time.h"
#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

// Records the first answer to alerts.stop_on as the baseline, and the first time that there is no answer. It never
// waits.
extern const OperationStep kRecordAlertsStep;

// After the last node and its bake time, waits for an answer that is newer than they are. If none comes within the
// gate's deadline, it records that alerts were not watched and lets the operation end.
extern const OperationStep kAwaitFinalAlertsStep;

// Keeps the node in service while Prometheus does not answer. If that lasts too long, it stops the operation with a
// cause that starts no rollback, because silence says nothing about the release.
StepResult AwaitKnownAlerts(const NodeRun& run, absl::Time since, StepContext* context);

// Returns when AwaitKnownAlerts stopped waiting for a Prometheus that was silent, or `since` if it did not wait.
absl::Time AlertsKnownSince(const NodeRun& run, absl::Time since, const StepContext& context);

// Returns the gate's reason to keep a node in service because of alerts.none_of, or "" if there is none.
std::string FiringAlertsProblem(const StepContext& context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ALERTS_ALERT_STEPS_H_
