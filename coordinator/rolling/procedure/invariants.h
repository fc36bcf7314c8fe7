// Checks that every action of a decision has a journal record, and that disruptive ones are sent only under the
// cluster's lock and never after the operation was stopped. A decision that does nothing has to say what it waits for.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_INVARIANTS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_INVARIANTS_H_

#include <string>
#include <vector>

#include "coordinator/hold/reach.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// Returns one sentence for each rule that `decision` breaks.
std::vector<std::string> BrokenInvariants(const Operation& operation, const Decision& decision);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_INVARIANTS_H_
