// Who leaves a node together. Most operations take out one application; those whose visits take the whole node, as a
// standby or a crash does, take care of each that runs there: it is drained, judged by its own min_serving, and waited
// for on its way out and back. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_APPLICATIONS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_APPLICATIONS_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// A failed action of another described application, which is no affair of an operation that takes out one of them.
bool IsOfOthers(const Operation& operation, const ClusterView& view, const v1::ClusterFact& fact,
                const v1::FailureFact& failure);

struct Application {
  const v1::ResourceDescription* resource = nullptr;  // of the view
  bool is_own = false;                                // the one that the operation is about
  std::set<std::string> holders;                      // where its instances ran when the operation was planned
  int min_serving = 1;
};

// By name: every other described application that has an instance now; none, unless visits take whole nodes.
std::map<std::string, std::set<std::string>> OthersNow(const Operation& operation, const ClusterView& view,
                                                       const v1::ClusterFact& fact);

// The operation's own, first, and the others in the description's order: as planned, or, before that, as they run now.
// Whatever the description has no more is left out.
std::vector<Application> ApplicationsOf(const Operation& operation, const ClusterView& view);

// Returns the names of the operation's own resource and of those that have to leave the nodes with it.
std::vector<std::string> ResourcesOf(const Operation& operation);

// Where the application's instances ran when this visit began: as planned, moved by the visits before it.
std::set<std::string> HoldersBefore(const Operation& operation, const NodeVisit& visit, const Application& application);
// A task is for the node, whether it runs an instance of the operation's own application or not. Others visit only
// those that do.
bool HadInstance(const Operation& operation, const NodeVisit& visit);
// Those of them that had one on the visited node.
std::vector<Application> ApplicationsOn(const Operation& operation, const ClusterView& view, const NodeVisit& visit);

// What was seen of its instance on the visited node.
const Milestones& SeenOf(const NodeVisit& visit, const Application& application);
// It answers there again, or stays on a spare.
bool ServesAgain(const NodeVisit& visit, const Application& application);

// A server of an application that leaves the node. Its place among all of them is part of lease and action ids.
struct HeldServer : ServerRef {
  int index = 0;
};
std::vector<HeldServer> ServersToHold(const Operation& operation, const ClusterView& view, const NodeVisit& visit);

// Of each application that left with the visited node, as many others answer HTTP as have to, read at `since` or later.
bool EnoughServe(const Operation& operation, const ClusterView& view, const NodeVisit& visit, absl::Time since);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_APPLICATIONS_H_
