// Examines the booleans of Red Hat's SELinux policy that a load balancer needs to reach the nodes.
#ifndef JETTYFLEET_AGENT_DOCTOR_SELINUX_BOOLEANS_H_
#define JETTYFLEET_AGENT_DOCTOR_SELINUX_BOOLEANS_H_

#include <vector>

#include "agent/doctor/host_examination.h"

namespace jettyfleet {

// Returns one finding for each load balancer that is installed, and nothing unless SELinux is enforcing.
std::vector<HostFinding> ExamineSelinuxBooleans(const HostHands& hands);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_DOCTOR_SELINUX_BOOLEANS_H_
