// Compares the cluster with how it was before the first node was touched.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_FINAL_AUDIT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_FINAL_AUDIT_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kFinalAuditStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_FINAL_AUDIT_H_
