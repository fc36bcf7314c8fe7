// Decides what a drill or rollout does next. Decide is a pure function: it keeps no state, reads no clock and does no
// I/O. Its caller in coordinator/server/rolling stores each decision in the journal and carries it out.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_DECIDE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_DECIDE_H_

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/hold/reach.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/model/operation_input.h"

namespace jettyfleet {

// Returns the journal records, actions and polls that are due at `now`. If there are records, the caller has to store
// and apply them, and then call Decide again at once. The decision is empty for an operation that has ended.
Decision Decide(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now);

struct Procedure;

// Does the same as Decide, but follows `procedure` instead of the operation's row in the table. Tests use it to insert
// a step of their own.
Decision DecideWithProcedure(const Procedure& procedure, const Operation& operation, const ClusterView& view,
                             const OperationInput& input, absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_DECIDE_H_
