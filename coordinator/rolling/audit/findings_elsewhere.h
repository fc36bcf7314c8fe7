// Tells the findings that stop a rollout from those that somebody or something else has caused.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_AUDIT_FINDINGS_ELSEWHERE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_AUDIT_FINDINGS_ELSEWHERE_H_

#include <set>
#include <string>
#include <vector>

#include "proto/audit.pb.h"

namespace jettyfleet {

// Turns into remarks the failed findings about the cluster's configuration and membership, and about resources on other
// nodes than `own_nodes`. The next node's gate decides whether the cluster is fit to go on. What jettyfleet has left
// behind, and what could not be observed, stay as they are.
void AcceptFindingsElsewhere(const std::set<std::string>& own_nodes, std::vector<v1::AuditFinding>* findings);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_AUDIT_FINDINGS_ELSEWHERE_H_
