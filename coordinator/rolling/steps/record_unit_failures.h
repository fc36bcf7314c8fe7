// Copies the exit status and the last log lines of a failed unit into the journal. The agent keeps only a unit's latest
// failure, and the report has to show them long after a rollback has started the unit again.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_RECORD_UNIT_FAILURES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_RECORD_UNIT_FAILURES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

// Records the first death of each described unit on each node. Once the operation has stopped, it also records the log
// of a unit that runs but fails its health check. It never waits.
extern const OperationStep kRecordUnitFailuresStep;

// Delays the end of a stopped operation for some seconds while an agent is still reading such a log.
extern const OperationStep kAwaitUnitLogsStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_RECORD_UNIT_FAILURES_H_
