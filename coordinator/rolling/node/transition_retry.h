// Decides when to repeat an action that an agent has refused during a Pacemaker transition.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_TRANSITION_RETRY_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_TRANSITION_RETRY_H_

#include <string>

#include "absl/time/time.h"
#include "coordinator/hold/act_book.h"

namespace jettyfleet {

// Decides like JudgeGoal, but also asks for the action again if the agent refused it during a Pacemaker transition,
// such as the one that follows each renewal of the lock. The caller must wait for the cluster to be idle before it
// sends the action. The step's deadline limits the retries.
Goal JudgeGoalAcrossTransitions(const ActBook& book, const std::string& purpose, absl::Time fresh, bool seen);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_TRANSITION_RETRY_H_
