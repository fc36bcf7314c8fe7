// Who may serve which release of the archive that a rollout changes, as the cluster itself keeps it: node attributes
// and a location rule (MarkReleases). Before the first node is visited the old and the new may serve and whoever holds
// no instance may not; at the end of a rollout that went well only what is served then. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_RELEASES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_RELEASES_H_

#include <string>

#include "coordinator/rolling/interface/step_context.h"
#include "coordinator/rolling/model/operation.h"

namespace jettyfleet {

// These three return what to write to the CIB, for all parts of the release. Without a DC they return nothing.

// The old releases and the new one may serve, and a node without an instance may not.
v1::MarkReleases MarksBeforeFirstNode(const StepContext& context);
// The node has the release that the operation has put in place there.
v1::MarkReleases MarksOfSwitchedNode(const std::string& node, const StepContext& context);
// Only the releases of the nodes with instances may serve. Nothing is allowed if somebody has removed the rule.
v1::MarkReleases MarksAtEnd(const StepContext& context);

// These return the purposes of the actions that write the first and the last marks.
std::string AdmitPurpose(const Operation& operation);
std::string SealPurpose(const Operation& operation);

// Returns true if a rollback restores a configuration that the nodes had before any was pushed. It is in no store, so
// no node could catch up with it, and no rule may demand it.
bool IsNodesOwn(const Policy& policy, const v1::RolloutPart& part);

// That more may serve than is served, and why, in one line; empty: nothing to say.
std::string SealRemark(const Operation& operation);

// The mark that the CIB has for what the resource deploys at `target`. Of two described applications whose names run
// into each other the later one has a separate mark.
std::string MarkOf(const v1::ClusterDescription& description, const std::string& resource, const std::string& target);

// nullptr: the CIB as `host` read it has no such rule.
const v1::ReleaseRuleFact* FindReleaseRule(const HostView& host, const std::string& mark);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ROLLOUT_RELEASES_H_
