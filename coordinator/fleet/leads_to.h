// The node that a load balancer's server leads to: to drain one node's server and stop another node harms the other's
// clients. `route show`, `check` and the gates of operations share this. Pure.
#ifndef JETTYFLEET_COORDINATOR_FLEET_LEADS_TO_H_
#define JETTYFLEET_COORDINATOR_FLEET_LEADS_TO_H_

#include <string>

#include "coordinator/fleet/serving.h"
#include "coordinator/fleet/view.h"

namespace jettyfleet {

// An IPv4 or IPv6 address, and no name.
bool IsIpAddress(const std::string& text);

// The same IP address, however each is written.
bool SameIpAddress(const std::string& a, const std::string& b);

// The node with the address that the load balancer on `balancer` uses, by its own agent or as described; empty: none is
// known.
std::string NodeAt(const ClusterView& view, const std::string& balancer, const std::string& address);

// YES: the server of the load balancer on `balancer` leads to `node`, by the described address, or else by those that
// the nodes' agents have found. An older agent tells none: then only another node's address speaks against it.
Serving LeadsTo(const ClusterView& view, const std::string& balancer, const v1::LbServerFact& server,
                const std::string& node);

// The server leads to no node of the cluster, for certain: it is the site's own affair.
bool LeadsElsewhere(const ClusterView& view, const std::string& balancer, const v1::LbServerFact& server);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_LEADS_TO_H_
