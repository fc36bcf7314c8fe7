// Has the node's agent put the staged release in place while the instance is down. The agent refuses to begin shortly
// before the eviction expires, so that Jetty never starts on half a release.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_SWITCH_RELEASE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_SWITCH_RELEASE_H_

#include <optional>

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kSwitchReleaseStep;

// Has the node's agent put the staged release in place, and returns Done when it has verified the files. `down_until`
// is the time until which the instance is certain to stay down; while it is nullopt, nothing is sent.
StepResult EnsureReleaseSwitched(const NodeRun& run, std::optional<absl::Time> down_until, StepContext* context);

// Asks the node's agent whether a switch that got no answer has put the release in place, and begins no other switch.
// Returns Done when no answer is missing; IsInPlace then has the result. Fails if the agent cannot tell.
StepResult ResolveUnansweredSwitch(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_SWITCH_RELEASE_H_
