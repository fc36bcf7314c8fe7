// Examines nginx and keepalived for settings that harm clients.
#ifndef JETTYFLEET_AGENT_DOCTOR_BALANCER_SETTINGS_H_
#define JETTYFLEET_AGENT_DOCTOR_BALANCER_SETTINGS_H_

#include <vector>

#include "agent/doctor/host_examination.h"

namespace jettyfleet {

// Returns one note for each harmful setting, and nothing on a host that has neither program's configuration.
std::vector<HostFinding> ExamineBalancerSettings(const ExaminationOptions& options, const HostHands& hands);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_DOCTOR_BALANCER_SETTINGS_H_
