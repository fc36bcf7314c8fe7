// Checks nginx and keepalived for settings that harm clients.
#ifndef JETTYFLEET_COORDINATOR_CHECK_BALANCER_SETTINGS_H_
#define JETTYFLEET_COORDINATOR_CHECK_BALANCER_SETTINGS_H_

#include "coordinator/check/check.h"

namespace jettyfleet {

Check BalancerSettingsCheck();

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CHECK_BALANCER_SETTINGS_H_
