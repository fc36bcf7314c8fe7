// Audits the cluster after a node's repair, but only records the findings: what a broken release has left behind must
// not hold up the repair of other nodes. The audit is skipped while other nodes are still broken.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AUDIT_AFTER_REPAIR_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AUDIT_AFTER_REPAIR_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAuditAfterRepairStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AUDIT_AFTER_REPAIR_H_
