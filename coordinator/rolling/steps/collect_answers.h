// Records the agents' answers to an operation's actions, and gives up on answers that do not come.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_COLLECT_ANSWERS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_COLLECT_ANSWERS_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

// This step runs first in every decision, so that all other steps find the answers in the journal.
extern const OperationStep kCollectAnswersStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_COLLECT_ANSWERS_H_
