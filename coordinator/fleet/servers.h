// The servers that a description maps, beside what was last seen of them. Pure.
#ifndef JETTYFLEET_COORDINATOR_FLEET_SERVERS_H_
#define JETTYFLEET_COORDINATOR_FLEET_SERVERS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "coordinator/fleet/balancer/balancer_kind.h"
#include "coordinator/fleet/view.h"

namespace jettyfleet {

inline constexpr absl::string_view kServerLease = "lb-server";
inline constexpr absl::string_view kWeightLease = "lb-weight";

// One described server of one node. Pointers point into the view and live as long as it does.
struct ServerRef {
  std::string host;  // of the load balancer
  std::string backend;
  std::string server;
  std::string node;
  const v1::ResourceDescription* resource = nullptr;
  const HostView* lb = nullptr;            // nullptr: that load balancer's agent is not connected
  const v1::LbServerFact* fact = nullptr;  // nullptr: not reported

  // "lb-01 jetty/node-02"
  std::string Name() const;
  // Read at `since` or later, and the load balancer told its state.
  bool SeenSince(absl::Time since) const;
  // The lease of ours on it, ended or not; nullptr: none.
  const v1::LeaseFact* Lease(absl::string_view kind) const;
  const BalancerKind& kind() const { return KindOfBackend(backend); }
  // Returns true for another node's server that serves the same clients.
  bool IsBeside(const ServerRef& other) const {
    return (host == other.host || kind().IsSteeredOnEachNode()) && backend == other.backend && node != other.node;
  }
  // Returns true if it has the state, or the nearest one that its load balancer has.
  bool IsPutInto(v1::LbServerFact::AdminState state) const {
    if (fact == nullptr) return false;
    return fact->admin_state() == state || (!kind().HasDrainState() && state == v1::LbServerFact::ADMIN_STATE_DRAIN &&
                                            fact->admin_state() == v1::LbServerFact::ADMIN_STATE_MAINT);
  }
};

// How much longer clients may come to a node than it is told to its balancers: until those have noticed that are not
// asked.
absl::Duration NoticedWithin(const ClusterView& view, const std::string& node);

// Returns true if operations need no report of the load balancer: a person has taken it out, or it only speaks for a
// node that is switched off.
bool NeedsNoReport(const ClusterView& view, const v1::LoadBalancerDescription& described);

// Returns true if a person has taken the load balancer's host out, so that operations neither ask nor steer it.
bool IsTakenOut(const ClusterView& view, const v1::LoadBalancerDescription& described);

// Returns true if each resource that the host balances has another load balancer that is connected and in use.
bool HasPartner(const ClusterView& view, const std::string& host);

// Returns advice on how to go on without a load balancer that does not answer, or "" if it cannot be spared.
std::string AdviseToTakeOut(const ClusterView& view, const std::string& host);

// Returns a line about what cannot be observed of the resource's load balancers, or "".
std::string UnseenBalancer(const v1::ClusterDescription& description, const std::string& resource);

// Returns a line for each load balancer of the resource on which a drain cuts other requests too.
std::vector<std::string> DrainWarnings(const ClusterView& view, const std::string& resource);

// In the description's order of load balancers, nodes by name; those of one node where `node` is given.
std::vector<ServerRef> ServersOf(const ClusterView& view, const std::string& node = "");
// Servers of one resource.
std::vector<ServerRef> ServersFor(const ClusterView& view, const std::string& resource, const std::string& node);

// Says why the node's load balancers cannot wait for its users to become idle, or returns "" if nothing is known
// against it. An empty `resource` or `node` stands for all.
std::string WhySessionsCannotBeDrained(const ClusterView& view, const std::string& resource, const std::string& node);

// Empty: the description gives none.
std::string DescribedAddress(const ClusterView& view, const std::string& node);

// Returns true if the load balancer is a resource of the cluster that runs on other nodes now, and does not answer on
// `host`. No client comes there, and there is nothing to drain or to ask.
bool RunsElsewhere(const ClusterView& view, const v1::LoadBalancerDescription& described, const HostView& host);

// The described load balancers but for those that run elsewhere or are taken out. Pointers into the view.
std::vector<const v1::LoadBalancerDescription*> BalancersInUse(const ClusterView& view);

// Backends of the same load balancer that the description leaves out, and of which a server leads to the address and
// port of one of `described`'s.
std::set<std::string> OtherBackends(const ClusterView& view, const v1::LoadBalancerDescription& described);

// What is wrong with that, and what to do.
std::string OtherBackendWords(const std::string& other, const v1::LoadBalancerDescription& described);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_SERVERS_H_
