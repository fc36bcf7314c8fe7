// Divides an operation's time among its steps, by the times in its journal.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_DURATION_TIME_SPENT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_DURATION_TIME_SPENT_H_

#include <map>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Reports list these in this order.
enum class TimedStep {
  kPreparation,
  kStaging,
  kTaskPlan,
  kGate,
  kBaseline,
  kDrain,
  kRules,
  kStop,
  kFault,
  kDetection,
  kSwitch,
  kReboot,
  kTask,
  kStart,
  kSmokeTest,
  kUndrain,
  kSettle,
  kAudit,
  kReadyForNext,
  kBake,
  kPause,
  kCompletion,
};

// Assigns each moment of an ended operation to exactly one step, even if several nodes were out at once. Returns
// nothing for an operation that still runs.
std::map<TimedStep, absl::Duration> TimeByStep(const Operation& operation);

// Returns the operation's steps in chronological order, each with its start and end. For a running operation, the last
// one ends at `now`.
std::vector<v1::StepSpan> StepSpans(const Operation& operation, absl::Time now);

std::vector<v1::TimeSpent> ReportTimeSpent(const Operation& operation);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_DURATION_TIME_SPENT_H_
