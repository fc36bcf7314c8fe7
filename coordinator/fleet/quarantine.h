// Looks up the nodes that are kept out of rotation although their operation has ended.
#ifndef JETTYFLEET_COORDINATOR_FLEET_QUARANTINE_H_
#define JETTYFLEET_COORDINATOR_FLEET_QUARANTINE_H_

#include <string>

#include "coordinator/fleet/view.h"

namespace jettyfleet {

// These return a pointer into the view, or null if there is no such quarantine. The first one leaves out a node that
// serves as a last resort.
const v1::QuarantinedNode* FindQuarantine(const ClusterView& view, const std::string& node,
                                          const std::string& resource);
const v1::QuarantinedNode* FindAnyQuarantine(const ClusterView& view, const std::string& node,
                                             const std::string& resource);
const v1::QuarantinedNode* QuarantineOfLease(const ClusterView& view, const std::string& load_balancer,
                                             const v1::LeaseFact& lease);

// Returns true if the node has failed, as opposed to waiting for its first test.
bool HasFailed(const v1::QuarantinedNode& quarantine);

// Says in one line what is wrong with the node, and how its quarantine ends.
std::string DescribeQuarantine(const v1::QuarantinedNode& quarantine);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_QUARANTINE_H_
