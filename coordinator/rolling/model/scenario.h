// Describes how the faults of drills differ from each other, and derives time limits from a specification.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_SCENARIO_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_SCENARIO_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/policy.h"
#include "proto/description.pb.h"
#include "proto/observation.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Holds what differs between scenarios that share a procedure. What they have in common is in its Policy.
struct ScenarioTraits {
  // The node's agent holds the fault under a lease, which expires or is undone. If this is false, Pacemaker's own
  // recovery ends the fault.
  bool leased_on_node = false;
  // The node is certain to leave the cluster. Otherwise it may recover in place.
  bool takes_node = false;
  // Another node has the cluster fence this one.
  bool fences_node = false;
  // The application may tolerate the fault, so the drill goes on if no effect shows within a while.
  bool may_be_tolerated = false;
  // The drill's only node is the one that is the DC when the drill is planned.
  bool aimed_at_dc = false;
  bool kills_daemon = false;
  bool kills_main_process = false;
  bool stops_unit = false;
  // The node's agent has to confirm each `needs_` requirement before the fault is injected.
  bool needs_packet_filter = false;
  bool needs_peer_addresses = false;
  bool needs_session_store = false;
  bool needs_disk_to_fill = false;
};

ScenarioTraits TraitsOf(const v1::DrillSpec& spec);

// Returns true if it cannot be known beforehand whether the fault gets the node fenced.
bool MayRecoverInPlace(const v1::DrillSpec& spec, const Policy& policy);

// Returns false if the node can stay in service, because its plan has nothing to do and no reboot is wanted.
bool NodeHasToLeave(const v1::TaskSpec& task, const v1::TaskPlan& plan);

// Returns the failed actions on `node` that the operation's own fault accounts for: those of the resource after a crash
// of its instance, and all of them if the node may be fenced.
std::vector<const v1::FailureFact*> OurFailures(const Policy& policy, const v1::ClusterFact& fact,
                                                const v1::ResourceDescription& resource, const std::string& node);

// Returns the time limit for the stop of a node's instance.
absl::Duration StopDeadline(const v1::DrillSpec& spec);

// Returns true if the operator has asked for a drain that lets users finish their sessions.
bool HasDrainTimes(const v1::DrillSpec& spec);

// Returns the longest wait for open connections once a node's servers are in maintenance. The node has to be stopped
// before its lease ends, if the spec has one already.
absl::Duration ConnectionsDeadline(const v1::DrillSpec& spec);

// Returns the longest time from a node's gate until it serves again. `spec` must have its defaults filled in.
absl::Duration LongestVisit(const v1::DrillSpec& spec);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_SCENARIO_H_
