// What a node's agent does for a rollout: it stages and switches the parts of a release, and writes the rules in the
// CIB that say which release may serve (agent/act/cib/mark_releases.cc).
#ifndef JETTYFLEET_TESTS_SIMULATION_SIM_RELEASES_H_
#define JETTYFLEET_TESTS_SIMULATION_SIM_RELEASES_H_

#include <string>

#include "proto/action.pb.h"
#include "tests/simulation/sim_cluster.h"

namespace jettyfleet {

inline constexpr char kSimSiteDataRefusal[] = "the new release would lack data/orders.db";

// Each function acts on the node `host`, and returns the agent's answer.
v1::ActionResult SimStageArchive(const SimCluster& cluster, const std::string& host, const v1::StageArchive& action);
// All parts are switched or none.
v1::ActionResult SimSwitchArchive(SimCluster* cluster, const std::string& host, const v1::SwitchArchive& action);
v1::ActionResult SimMarkReleases(SimCluster* cluster, const std::string& host, const v1::MarkReleases& action);
v1::ActionResult SimRemoveReleaseRule(SimCluster* cluster, const std::string& host, const std::string& mark);

// Returns true if the action only allows fewer releases than before, for which the agent needs no lock.
bool OnlyNarrowsRules(const SimCluster& cluster, const std::string& host, const v1::MarkReleases& action);

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_SIM_RELEASES_H_
