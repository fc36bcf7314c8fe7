// Waits until the node is seen to be broken and enough others serve, and for a lasting fault also until the load
// balancer has marked the node down. For a fault that the application may tolerate, the waits for the node and for the
// load balancer end after 20 s.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_FAULT_EFFECT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_FAULT_EFFECT_H_

#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

extern const Step kAwaitFaultEffectStep;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_STEPS_AWAIT_FAULT_EFFECT_H_
