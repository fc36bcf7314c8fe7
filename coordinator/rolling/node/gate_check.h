// Waits at the gate: the safety checks that decide whether a node may be taken out. The checks are in gate/gate.h.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_GATE_CHECK_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_GATE_CHECK_H_

#include <string>

#include "absl/time/time.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/gate/gate.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// A gate that directly follows the previous node's audit begins together with that audit, so that one round of reports
// serves both. The safety checks are repeated on newer reports before the instance is stopped.
absl::Time GateBeganAt(const NodeRun& run, const Operation& operation);

// Asks every host for the observations that the safety checks need, if they are older than `since` or than kGatePoll.
void PollGateFacts(absl::Time since, StepContext* context);

// Returns Done when observations made after `since` pass the safety checks for taking the node out. Fails at once for a
// problem that cannot clear by itself, and for others when the gate deadline has passed.
StepResult AwaitOpenGate(const NodeRun& run, GateScope scope, absl::Time since, StepContext* context);

// Returns the failure "gate closed for NODE: WHY".
StepResult GateClosedFailure(const NodeRun& run, v1::ResultCode code, const std::string& why);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_GATE_CHECK_H_
