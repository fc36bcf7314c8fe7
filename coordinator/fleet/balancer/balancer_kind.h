// Declares how the kinds of load balancers differ. All of them are drained and restored by the action SetLbServer, and
// report their servers as LbServerFact, in which anything may be unknown. Only the implementations of this interface
// know which kinds there are.
#ifndef JETTYFLEET_COORDINATOR_FLEET_BALANCER_BALANCER_KIND_H_
#define JETTYFLEET_COORDINATOR_FLEET_BALANCER_BALANCER_KIND_H_

#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "proto/session.pb.h"

namespace jettyfleet {

// The implementations have no state. The defaults are those of a load balancer that can do little.
class BalancerKind {
 public:
  virtual ~BalancerKind() = default;

  // Returns true if each node's own agent steers its server, so that the described host is no load balancer.
  virtual bool IsSteeredOnEachNode() const { return false; }
  // Returns false if a server that is to drain may go straight to maint.
  virtual bool HasDrainState() const { return false; }
  // Returns true if requests in progress may be cut when the server goes from drain to maint.
  virtual bool MayMaintCutRequests(const v1::LbServerFact& /*fact*/) const { return false; }
  // Returns true if a drained server keeps its users' sessions, and the load balancer says when it was last used.
  virtual bool CanDrainSessions(const v1::LbServerFact& fact) const { return fact.has_last_request_s(); }
  // Returns true if it always reports its own health checks and counts its requests. Its word that a server is in
  // service or down then needs no confirmation by the node.
  virtual bool ReportsChecksAndTraffic() const { return false; }
  virtual bool CanSetWeightsAndAddresses() const { return false; }
  // Returns how much longer than usual a change of a server's state may take.
  virtual absl::Duration ExtraActionTime() const { return absl::ZeroDuration(); }

  // Returns the load balancer's own verdict on the server's health.
  virtual v1::Answer IsDown(const v1::LbServerFact& fact) const = 0;
  // Returns true if requests reach the server from the addresses of the described host.
  virtual bool ConnectsFromItsHost(const v1::LbServerFact& fact) const { return fact.connects_from_host(); }
  // Returns the server's state in words, such as "UP, check L7OK", with advice if it is set up wrongly.
  virtual std::string DescribeState(const v1::LbServerFact& fact) const = 0;
  // Returns advice for a server that is failing although its node answers its own agent.
  virtual std::string AdviseOnFailingCheck(const v1::LbServerFact& /*fact*/) const {
    return "check that the load balancer can reach it, and that its check is the one described";
  }

  // Returns a part of the name of the resource agent by which Pacemaker would run this load balancer, or "".
  virtual std::string ResourceAgentOf(const v1::LoadBalancerDescription& /*described*/) const { return ""; }
  // Returns a line for plans and reports about what cannot be observed, or "".
  virtual std::string DescribeBlindSpot(const v1::LoadBalancerDescription& /*described*/) const { return ""; }
  // Returns how to switch on a server that is off without a lease, or "" if `route apply --take-over` is the way.
  virtual std::string AdviseOnSwitchingOn(const v1::LoadBalancerDescription& /*described*/) const { return ""; }
  // Adds what the agent has to know beside the names of the server.
  virtual void CompleteWatch(const v1::LoadBalancerDescription& /*described*/,
                             const v1::ResourceDescription& /*resource*/, v1::WatchedServer* /*watched*/) const {}
};

// The name of a backend says which kind it belongs to.
const BalancerKind& KindOfBackend(const std::string& backend);

inline const BalancerKind& KindOf(const v1::LoadBalancerDescription& described) {
  return KindOfBackend(described.backend());
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_BALANCER_BALANCER_KIND_H_
