// Words what became of a deployment, for the start page and the lists of operations.
#ifndef JETTYFLEET_COORDINATOR_PAGE_DEPLOYMENT_OUTCOME_H_
#define JETTYFLEET_COORDINATOR_PAGE_DEPLOYMENT_OUTCOME_H_

#include <string>

#include "common/render/text.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Returns a cell such as "1.2 failed, rolled back to 1.1", which is never green. `rollback` is UNSPECIFIED if none has
// begun, and `restored` is empty if the rollback's target is not known.
Cell DeploymentOutcomeCell(const std::string& release, v1::OperationState deployment, v1::OperationState rollback,
                           const std::string& restored);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PAGE_DEPLOYMENT_OUTCOME_H_
