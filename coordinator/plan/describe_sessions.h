// Describes sessions from Jetty's configuration and the load balancers' affinity. It is pure.
#ifndef JETTYFLEET_COORDINATOR_PLAN_DESCRIBE_SESSIONS_H_
#define JETTYFLEET_COORDINATOR_PLAN_DESCRIBE_SESSIONS_H_

#include "coordinator/plan/describe.h"

namespace jettyfleet {

// Sets `sessions` of each newly found resource, or remarks why it cannot. `starts_sessions` says whether a test request
// has got a session cookie, and is unspecified if none was answered.
void DescribeSessions(v1::Answer starts_sessions, DescribeResult* result);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PLAN_DESCRIBE_SESSIONS_H_
