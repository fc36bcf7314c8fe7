// What a view says of a cluster's instances, units and servers. All answers are of what was last reported; whether that
// is recent enough is the caller's question, by HostView::fresh. Pure.
#ifndef JETTYFLEET_COORDINATOR_FLEET_FACTS_H_
#define JETTYFLEET_COORDINATOR_FLEET_FACTS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Pointers below point into the view and live as long as it does.

// nullptr when the node has no agent that is connected.
const HostView* ConnectedNode(const ClusterView& view, const std::string& node);
const HostView* ConnectedLoadBalancer(const ClusterView& view, const std::string& host);
// The DC that has quorum (QuorateDc); nullptr when there is none.
const HostView* DcView(const ClusterView& view);

// nullptr when the description has no such resource.
const v1::ResourceDescription* FindResource(const v1::ClusterDescription& description, const std::string& resource);
const v1::ResourceDescription* FindResource(const ClusterView& view, const std::string& resource);

// The instances that crm_mon shows of the resource: matched by agent, since an existing resource's id is its owner's.
std::vector<const v1::InstanceFact*> InstancesOf(const v1::ClusterFact& fact, const v1::ResourceDescription& resource);
// The ids of their primitives.
std::set<std::string> PrimitivesOf(const v1::ClusterFact& fact, const v1::ResourceDescription& resource);
bool IsStarted(const v1::InstanceFact& instance);
// Nodes on which an instance is Started.
std::set<std::string> StartedOn(const v1::ClusterFact& fact, const v1::ResourceDescription& resource);
// An instance is there in any way: Started, Starting, Stopping.
bool HoldsInstance(const v1::ClusterFact& fact, const v1::ResourceDescription& resource, const std::string& node);
// That somebody has disabled the described resource, and what ends it; empty: nobody has, as far as the DC says.
std::string DisabledProblem(const ClusterView& view, const std::string& resource);
// The clone's id; empty when the resource is not cloned or not there.
std::string CloneOf(const v1::ClusterFact& fact, const v1::ResourceDescription& resource);

// YES: active. NO: inactive or failed. Anything between, and what was not seen, is unknown.
v1::Answer UnitActive(const HostView& host, const v1::ResourceDescription& resource);
// YES: every described port is bound by the unit itself.
v1::Answer PortsBound(const HostView& host, const v1::ResourceDescription& resource);
v1::Answer HttpHealthy(const HostView& host, const v1::ResourceDescription& resource);
// An application says with a 503 that it is not ready yet. Jetty's own 503 means that no application has answered.
bool SaysNotReady(const v1::HttpFact& http);

// nullptr: not reported.
const v1::PortFact* PortOf(const HostView& host, const v1::ResourceDescription& resource, uint32_t port);
const v1::HttpFact* HttpOf(const HostView& host, const v1::ResourceDescription& resource);

// The description has load balancers for the resource.
bool IsBalanced(const v1::ClusterDescription& description, const std::string& resource);

// nullptr: not reported.
const v1::LbServerFact* FindServer(const HostView& load_balancer, const std::string& backend,
                                   const std::string& server);

// The described node of that server of that load balancer, as the target of its leases names it: "backend/server".
// Empty: the description has no such server.
std::string NodeOfServer(const v1::ClusterDescription& description, const std::string& load_balancer,
                         const std::string& target);
// The leases on `load_balancer` that hold servers of the view's description. A load balancer may have those of other
// clusters, too, which are no affair of this one; a lease that names no server may be anybody's, and counts.
std::vector<const v1::LeaseFact*> LeasesOnServers(const ClusterView& view, const HostView& load_balancer);

// nullptr when the CIB as `host` read it holds no entry of ours with that id.
const v1::CibEntryFact* FindCibEntry(const HostView& host, const std::string& id);
// Whether the host's own agent has that lease on record.
bool HoldsLease(const HostView& host, const std::string& id);
// One that holds a fault in force on a node.
bool IsFaultLease(const v1::LeaseFact& lease);
// Failed actions of the resource's own primitive on `node`, as crm_mon shows them.
std::vector<const v1::FailureFact*> FailuresOf(const v1::ClusterFact& fact, const v1::ResourceDescription& resource,
                                               const std::string& node);
// A failed probe of something that nobody has described: Pacemaker has looked whether it runs there, and does not run it
// there for what it found. Where its agent is not installed that is for good: to forget the failure makes it look again.
bool IsOthersProbe(const ClusterView& view, const v1::ClusterFact& fact, const v1::FailureFact& failure);
// The unit that this one is another name of (a symbolic link among the unit files); itself where it is none, or that has
// not been reported. Both without ".service".
std::string UnitBehind(const ClusterView& view, const std::string& unit);
// nullptr: the unit is not reported.
const v1::UnitFact* UnitOf(const HostView& host, const v1::ResourceDescription& resource);
// The operation lock in that CIB; nullptr when there is none.
const v1::CibEntryFact* FindLock(const HostView& host);

// That operation of this coordinator holds it.
bool IsLockOf(const v1::CibEntryFact& entry, const ClusterView& view, const std::string& operation_id);

// The rule's release of `node`; empty: it has none.
std::string ReleaseOfNode(const v1::ReleaseRuleFact& rule, const std::string& node);
bool MayServe(const v1::ReleaseRuleFact& rule, const std::string& node);

// With cluster-recheck-interval=0, Pacemaker does not look again when a rule expires.
bool MissesExpiredRules(const v1::CibFact& cib);
inline constexpr char kMissesExpiredRules[] =
    "cluster-recheck-interval is 0, so Pacemaker would not notice that a lease has expired";

// Why Pacemaker would not notice that a lease has ended, and what to do; empty: it would.
std::string WhyLeasesWouldStay(const std::string& cluster, const v1::CibFact& cib);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_FACTS_H_
