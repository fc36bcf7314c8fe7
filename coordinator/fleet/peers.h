// Counts the nodes that can take a node's clients over. Every caller uses this count, and applies its own threshold.
#ifndef JETTYFLEET_COORDINATOR_FLEET_PEERS_H_
#define JETTYFLEET_COORDINATOR_FLEET_PEERS_H_

#include <set>
#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/view.h"

namespace jettyfleet {

struct PeerQuery {
  std::set<std::string> except;
  // Health checks from before this time count as unknown.
  absl::Time since = absl::InfinitePast();
  // If this is set, only the servers beside this one count, and their state has to be as recent as `since` too.
  const ServerRef* beside = nullptr;
};

// Sorts the nodes that run the resource by two opinions: their own health check, and their load balancers. A node
// without an instance, or in quarantine, is in none of the sets.
struct Peers {
  // Both say that the node serves. The load balancers' word is enough if the node's agent has been away for a while.
  std::set<std::string> serving;
  // Neither says that the node does not serve.
  std::set<std::string> unknown;
  // The load balancers send the node no clients, although it is not known to fail its health check.
  std::set<std::string> unrouted;
  // The node fails its health check, although a load balancer may still send it clients.
  std::set<std::string> failing;
  // The node fails its health check, and each of its servers is out of service or has failed its last check.
  std::set<std::string> broken;

  // These nodes pass their health check, whatever the state of their servers. The set overlaps with the others.
  std::set<std::string> healthy;
};

Peers CountPeers(const ClusterView& view, const v1::ResourceDescription& resource, const PeerQuery& query);

// Returns true if the node passes its health check, and all of its peers are known not to serve. Clients are then
// better off with this node, whatever else is wrong with it.
bool IsNeededAsLastResort(const ClusterView& view, const v1::ResourceDescription& resource, const std::string& node);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_PEERS_H_
