// Narrows the release rule, a location constraint in the CIB, to the releases that the serving nodes have. If the write
// fails, the operation still ends, and its report says that earlier releases may serve. A failed or aborted operation
// narrows the rule only if it is certain which release every node has.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_NARROW_RELEASE_RULE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_NARROW_RELEASE_RULE_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const OperationStep kNarrowReleaseRuleStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_NARROW_RELEASE_RULE_H_
