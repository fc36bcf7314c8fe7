// Compares the cluster with its state before the node was taken out, and stops the operation if anything was left
// behind.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AUDIT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AUDIT_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAuditStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AUDIT_H_
