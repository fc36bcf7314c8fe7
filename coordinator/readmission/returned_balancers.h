// Repeats a person's `route drain` on a load balancer that was away when it was given, or has lost it since.
#ifndef JETTYFLEET_COORDINATOR_READMISSION_RETURNED_BALANCERS_H_
#define JETTYFLEET_COORDINATOR_READMISSION_RETURNED_BALANCERS_H_

#include "coordinator/readmission/decision.h"

namespace jettyfleet {

// A quarantine and `node out` correct every load balancer by themselves (held_servers.h).
void DrainOnReturnedBalancers(HoldContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_READMISSION_RETURNED_BALANCERS_H_
