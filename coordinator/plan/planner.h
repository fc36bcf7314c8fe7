// Desired state and observed state in, an ordered list of typed steps out, each with the command that it stands for.
// Pure.
#ifndef JETTYFLEET_COORDINATOR_PLAN_PLANNER_H_
#define JETTYFLEET_COORDINATOR_PLAN_PLANNER_H_

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/fleet/view.h"
#include "proto/action.pb.h"
#include "proto/description.pb.h"

namespace jettyfleet {

struct PlanStep {
  std::string what;   // "set clone-max=3 on jetty-clone"
  std::string found;  // "clone-max is 2": why it is needed
  // The node whose agent does it; empty: the DC's.
  std::string host;
  v1::Action action;  // its kind only
};

struct Plan {
  std::vector<PlanStep> steps;
  // Not empty: what exists cannot be brought into line by steps that we would answer for; how, and what to do.
  std::string refused;
  // The part of the description that it is about ("nodes[1]"); empty: none in particular.
  std::string refused_path;
  // What differs where the description does not speak, or is another's to change; one line each.
  std::vector<std::string> remarks;

  // Appends a step, whose action is to be filled in.
  v1::Action& Add(std::string what, std::string found, std::string host = "") {
    return steps.emplace_back(PlanStep{std::move(what), std::move(found), std::move(host)}).action;
  }
};

// All that brings `view` into line with `description`, in the order in which it is to be done. No steps and no refusal:
// nothing differs. Believes the view; that it is fresh, of the DC with quorum and idle is for the caller to see to.
// Without a DC with quorum it refuses. `description` has been validated and its units are named (unit_choice.h).
Plan MakePlan(const v1::ClusterDescription& description, const ClusterView& view);

// Why nobody knows whether an application may do what is described: it runs alone, and clients would reach several
// instances, but the description has no parallel_safe. Empty: it has, or the application was described or cloned for
// several before.
std::string WhyNotInParallel(const v1::ClusterDescription& description, const ClusterView& view);

// The part of one resource, for judging it. `view` has a DC with quorum.
Plan PlanOfResource(const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                    const ClusterView& view);

// The described nodes, or all of the cluster's where none are described. Empty without a DC with quorum.
std::set<std::string> AllowedNodes(const v1::ClusterDescription& description, const ClusterView& view);
// Those of them on which the resource is to run: its own, where it has some. A node that a constraint keeps it off and to
// which none of its load balancers leads is none: nobody would miss it there.
std::set<std::string> AllowedNodes(const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                                   const ClusterView& view);

// How many instances of it there should be now: as many as are described, and no more than nodes that can run one.
uint32_t InstancesExpected(const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                           const ClusterView& view);

// "pcs resource clone jetty meta clone-max=3". Empty for actions that a plan does not hold. For reading only: agents
// build what they run from the action's own fields.
std::string CommandOf(const v1::Action& action);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PLAN_PLANNER_H_
