// The part of a visit that breaks a serving node without warning, and what is told of it afterwards. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_FAULT_FAULT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_FAULT_FAULT_H_

#include "absl/time/time.h"
#include "coordinator/rolling/operation.h"
#include "coordinator/rolling/turn.h"

namespace jettyfleet {

// By what is reported of the node's unit: its instance is gone, or another one has been started since the fault.
bool InstanceHasEnded(const NodeVisit& visit, const Turn& turn);

// Its agent gave no answer: what it did is not known.
bool FaultUnanswered(const NodeVisit& visit, const Turn& turn);

// ACT, once the gate is open: sends the fault to the node's own agent, or a fencing to another's, at most until it is
// seen to have had its effect. True when it has to be sent now; `Break` sends it. Enters LEAVE when it is in force.
bool HasToBreak(const NodeVisit& visit, Turn* turn);
void Break(const NodeVisit& visit, Turn* turn);

// LEAVE: waits until the node is seen broken, the others serve, and, where a fault stays in force, until the load
// balancers have noticed; then enters RESTORE.
void SeeItBroken(const NodeVisit& visit, Turn* turn);

// Pacemaker is at rest, has found our fault and nothing else wrong with the instance, and does not start it again there
// (migration-threshold).
bool IsKeptOffByFault(const NodeVisit& visit, const Turn& turn);

// After its instance is back, or where it is kept off by our fault: cleans up the failures that our own fault has
// caused, and no others. True when there are none (any more).
bool CleanUpAfterFault(const NodeVisit& visit, Turn* turn);

// The same for all failures of the resource's own primitive on the node, whatever caused them. Only while the instance
// is held down, and what made it fail is gone.
bool CleanUpFailures(const NodeVisit& visit, Turn* turn);

// What a fault is, as an action, and what it needs of the node's host, asked of its agent before anything is broken.

// The scenario has the cluster fence the node.
bool Fences(const v1::DrillSpec& spec);

// What the node's agent is told, or, where it is to be fenced, another's. Its means are known (HasFaultMeans).
v1::Action FaultFor(const NodeVisit& visit, const v1::ResourceDescription& resource, const Turn& turn);

// nullptr while the node's agent has not told.
const v1::FaultMeans* FaultMeansOf(const NodeVisit& visit, const Operation& operation);

// True when the host has all that the scenario needs: a packet filter where packets are dropped; fencing that reboots
// and reaches the node, daemons that start at boot and, for a partition, the peers' addresses where it may be fenced;
// a session store, or a file system of Jetty's own, where the fault is about that.
// Asks first; stops the operation where something is missing or cannot be found out.
bool HasFaultMeans(const NodeVisit& visit, Turn* turn);

// A visit whose node may leave the cluster: what is seen of that, by the nodes that stay.

// The DC, which is another node, has seen at `since` or later that the node is offline, and clean: fenced, or gone in
// good order.
bool NodeIsGone(const NodeVisit& visit, const ClusterView& view, absl::Time since);

// The cluster has it again as a whole member, read at `since` or later. Where its instance stays on a spare, nothing
// else tells that it has booted.
bool NodeIsBack(const NodeVisit& visit, const ClusterView& view, absl::Time since);

// LEAVE: waits until the node is gone, or, after a daemon's death, has recovered in place, and the others serve; then
// enters RESTORE. Notes when the cluster noticed and when another node was the DC.
void SeeNodeLeave(const NodeVisit& visit, Turn* turn);

// An instance that takes long to stop: its processes stand still while Pacemaker stops it.

// The scenario wants the unit to stand still before it is told to stop, and it does not yet.
bool AwaitsSlowStop(const NodeVisit& visit, const Turn& turn);

// Brings that about, after a look at what the host offers. The node is out of rotation and may leave. The lease ends by
// the host's own timer, half-way through the shorter of the two times that the stop may take: the cluster's and
// systemd's.
void SlowStop(const NodeVisit& visit, Turn* turn);

// How long the cluster waits for the resource to stop: as configured, or Pacemaker's default of 20 s.
absl::Duration StopTimeout(const ClusterView& view, const v1::ResourceDescription& resource);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_FAULT_FAULT_H_
