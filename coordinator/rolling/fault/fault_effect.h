// Tells from observations whether a drill's fault has taken effect.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_FAULT_FAULT_EFFECT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_FAULT_FAULT_EFFECT_H_

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Returns true if the node's unit is inactive, or has been started again since the fault.
bool InstanceHasEnded(const NodeRun& run, const StepContext& context);

// Returns true if the node's own reports after `since` show the fault: a failed health check for a fault that stays in
// force, and the end of the instance for a crash.
bool DoNodeReportsShowFault(const NodeRun& run, const HostView& host, absl::Time since, const StepContext& context);

// Returns true if the agent has confirmed the last attempt to inject the fault, or if the fault's effect was observed.
bool IsFaultInjected(const NodeRun& run, const StepContext& context);

// Returns true if the fault is a fencing or a daemon kill, and an attempt at it has ended with any outcome. It must not
// be retried, because the effect of a second attempt could not be told from that of the first.
bool WasUnrepeatableFaultAttempted(const NodeRun& run, const StepContext& context);

// Returns true if Pacemaker is idle and has not restarted the crashed instance on the node, although the drill's crash
// is its only failure. A `migration-threshold` has that effect.
bool IsInstanceKeptOffNodeByFault(const NodeRun& run, const StepContext& context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_FAULT_FAULT_EFFECT_H_
