// Builds the action for a drill's fault, and checks beforehand that the node's host has what the fault needs.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_FAULT_FAULT_MEANS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_FAULT_FAULT_MEANS_H_

#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// Returns the host whose agent injects the fault, or null if none is connected. For a fencing it is another node than
// the victim, and if possible not the DC, whose agent could not renew the cluster's lock while it waits.
const HostView* ChooseFaultAgent(const NodeRun& run, const StepContext& context);

// Asks the node's agent about its packet filter, fencing, session store or disk, as far as the fault needs them. Fails
// if one of them is missing or unknown.
StepResult CheckFaultCapabilities(const NodeRun& run, StepContext* context);

// Returns what the node's agent has answered to CheckFaultCapabilities, or null if it has not yet.
const v1::FaultMeans* FaultMeansOf(const NodeVisit& visit, const Operation& operation);

// Returns the action that injects the drill's fault on the node. CheckFaultCapabilities must have returned Done.
v1::Action FaultFor(const NodeVisit& visit, const v1::ResourceDescription& resource, const Operation& operation);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_FAULT_FAULT_MEANS_H_
