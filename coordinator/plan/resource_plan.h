// What brings one resource of a cluster into line with its description. Pure.
#ifndef JETTYFLEET_COORDINATOR_PLAN_RESOURCE_PLAN_H_
#define JETTYFLEET_COORDINATOR_PLAN_RESOURCE_PLAN_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "coordinator/plan/planner.h"
#include "proto/description.pb.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// All as the DC with quorum sees it.
struct ResourceSituation {
  const v1::CibFact& cib;
  const v1::ClusterFact& cluster;
  // Nodes on which the resource may run; never empty.
  std::set<std::string> nodes;
  // Where its unit is active although no resource of the cluster runs it: an instance that would be stopped and started
  // again if the cluster took it up carelessly.
  std::set<std::string> active_outside;
};

// How many instances the description asks for: clone_max, or as many as there are allowed nodes.
uint32_t InstancesWanted(const v1::ResourceDescription& wanted, std::size_t allowed_nodes);
// Whether a clone-max of `have` brings as many. Where the description leaves the number open, more than there are nodes for
// is as many as there are nodes.
bool CloneMaxFits(const v1::ResourceDescription& wanted, uint32_t have, std::size_t allowed_nodes);

// The primitive that runs "systemd:UNIT", whatever its name; null when there is none. With more than one it is the
// first, and a plan refuses.
const v1::PrimitiveFact* FindResource(const v1::ResourceDescription& wanted, const v1::CibFact& cib);

// Appends to `plan`. A resource is matched by class and type ("systemd:UNIT"), never by its name. The order of the
// steps keeps instances running: a resource that is created while its unit is active outside of the cluster is taken up
// unmanaged, cloned, and only then managed; one that may not run everywhere is created stopped, confined, and then
// enabled. Create and clone are two steps, because `pcs resource create ... clone ... meta` puts clone-max on the
// primitive (pacemaker-facts, seen on pcs 0.11.5).
void PlanResource(const v1::ResourceDescription& wanted, const ResourceSituation& situation, Plan* plan);

// Where instances may run, and what keeps them from it: constraints, failures, orphans.

// Keeps `clone` off the nodes that are not described, and removes what keeps it off those that are: location
// constraints with -INFINITY on any of `targets` (the clone, its primitive). What a rule says, or a pattern or set
// names, is somebody's policy: a remark, and where it leaves no node `plan` refuses. Other scores are preferences: left
// alone, without a word, unless they speak for a node that is to be kept off: then `plan` refuses. Where nothing may
// run unless a constraint allows it (symmetric-cluster=false), the described nodes get one.
void PlanPlacement(const std::string& clone, const ResourceSituation& situation, const std::set<std::string>& targets,
                   Plan* plan);

// Has the cluster forget the failures of `found`, node by node, so that Pacemaker tries again.
void PlanFailures(const v1::PrimitiveFact& found, const v1::ClusterFact& cluster, Plan* plan);

// Has the cluster forget instances of the described unit whose resource is gone: they keep it busy. `found` may be
// null.
void PlanOrphans(const v1::ResourceDescription& wanted, const v1::PrimitiveFact* found, const v1::ClusterFact& cluster,
                 Plan* plan);

// Appends a step for each operation that differs. False: `plan` refuses, because there is more than one monitor and it
// is not ours to say which one counts.
bool PlanOperations(const v1::ResourceDescription& wanted, const v1::PrimitiveFact& found, Plan* plan);

// The ids by which constraints are about a primitive: its own, its group's and its clone's.
std::set<std::string> NamesOf(const v1::PrimitiveFact& primitive);

// Its score is -INFINITY, for the node that it names.
bool KeepsOff(const v1::LocationFact& location);

// "the constraint X keeps web-clone off it", or that none allows it; empty: it may run there.
std::string WhyNotOn(const std::string& node, const std::set<std::string>& names, const v1::CibFact& cib);

// Rules that say which release of an archive may serve, where they keep a clone off nodes on which it is described to
// run. Pure.

struct HoldingRule {
  std::string mark;
  std::vector<std::string> nodes;  // members that it keeps the clone off
  // It is about an archive of the description, so a rollout brings these nodes up to date by itself. Otherwise the
  // resource or the archive had another name, or the archive was never described.
  bool is_described = false;
};

// Of the rules about `clone`, those that keep it off any of `nodes` that is in the cluster.
std::vector<HoldingRule> HoldingRules(const v1::ResourceDescription& resource, const std::string& clone,
                                      const std::set<std::string>& nodes, const v1::CibFact& cib,
                                      const v1::ClusterFact& cluster);

// Removes those that are not described: nobody else would, and the nodes would never serve.
void PlanReleases(const std::vector<HoldingRule>& rules, const std::string& clone, Plan* plan);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PLAN_RESOURCE_PLAN_H_
