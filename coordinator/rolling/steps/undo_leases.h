// Sends an undo for any fault that may still be in force at the end of an operation. After a failure or an abort, it
// also waits until the faults are undone and the CIB has none of the operation's evictions and bans: when a partition
// heals, the other side's CIB may win and bring one back.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_UNDO_LEASES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_UNDO_LEASES_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kUndoLeasesStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_UNDO_LEASES_H_
