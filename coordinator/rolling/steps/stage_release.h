// Has every node download and verify the release beside the one that it serves, before any node is touched.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_STAGE_RELEASE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_STAGE_RELEASE_H_

#include <string>

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kStageReleaseStep;

absl::Duration StagingTimeout(const v1::RolloutSpec& rollout);

// Has the node stage `part`, unless it has done so for `purpose`. The step fails if the node refuses.
StepResult EnsurePartStaged(const std::string& node, const v1::RolloutPart& part, const std::string& purpose,
                            StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_STAGE_RELEASE_H_
