// Begins a catch-up for each node that the cluster's release rule holds back, because it was off during a rollout or
// has joined since.
#ifndef JETTYFLEET_COORDINATOR_READMISSION_HELD_BACK_H_
#define JETTYFLEET_COORDINATOR_READMISSION_HELD_BACK_H_

#include <string>

#include "coordinator/readmission/decision.h"

namespace jettyfleet {

void CatchUpHeldBackNodes(HoldContext* context);

// Lets the node's next catch-up begin without the pause that follows an earlier one.
void ForgetCatchUps(const std::string& node, HoldState* state);

// Ends the wait after a catch-up that did not help. Returns false if the node is not waiting for one.
bool RetryCatchUp(const std::string& node, HoldContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_READMISSION_HELD_BACK_H_
