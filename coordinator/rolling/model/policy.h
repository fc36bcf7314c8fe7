// Defines what differs between the kinds of operation, apart from their steps. Each row in procedure/procedures.cc has
// a Policy, and the engine reads that instead of asking which kind of operation it is running.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_POLICY_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_POLICY_H_

namespace jettyfleet {

struct Policy {
  enum class Nodes {
    kWithInstance,
    // The operation also covers cluster members that run no instance, or that an operator has put into standby.
    kAllMembers,
    // The operation covers the nodes of its specification in their order, whatever state they are in.
    kExactlyAsSpecified,
  };
  Nodes nodes = Nodes::kWithInstance;
  // The operation goes on without nodes that were taken out with `node out`. Otherwise the gate waits for them.
  bool skips_nodes_in_maintenance = false;

  // This says which release the operation installs.
  enum class Release { kUnchanged, kNew, kPrevious, kSameAsServingNodes };
  Release release = Release::kUnchanged;

  // A node is broken on purpose while it serves, without a drain, so clients may see errors.
  bool injects_fault = false;
  // The instance is ended without Pacemaker's involvement, which leaves a failed action for the operation to clear.
  bool crashes_instance = false;
  // The node may be fenced. That needs the operator's consent, and the node's loss does not stop the operation.
  bool may_fence = false;
  // The unit's processes are frozen for a while when Pacemaker stops them.
  bool slows_stop = false;
  // Every resource leaves the node, and not only the operation's own application.
  bool empties_node = false;
  // The node's agent stops the cluster's services and carries out a maintenance task, which may include a reboot.
  bool runs_task = false;
  // The operation ends while the node is still out.
  bool leaves_node_out = false;
  // If this is false, the node has no clients to begin with, so the operation sends no test traffic and needs no peers.
  bool affects_clients = true;

  // A restart in place lets the instance start again as soon as its unit is inactive, before Pacemaker has noticed the
  // stop. This setting says in which clusters that is done.
  enum class RestartInPlace { kNever, kWithoutSpareNodes, kAlways };
  RestartInPlace restart_in_place = RestartInPlace::kNever;

  // This setting says which nodes are treated as broken. Such a node passes more lenient safety checks, and other
  // nodes' trouble does not stop its repair (repair/repair.h).
  enum class Repairs { kNoNode, kBrokenNodes, kEveryNode };
  Repairs repairs = Repairs::kNoNode;

  // The operation is meant to change its nodes, by a release, a restart or a task. Each of them has to pass its tests
  // before it gets clients, and trouble elsewhere in the cluster only delays the operation.
  bool changes_nodes = false;
  // The other nodes may have a faulty release, so the operation compares only errors, and hardly waits between nodes.
  bool is_urgent = false;

  // The real traffic of each changed node is compared with that of the other nodes.
  bool compares_traffic = false;
  // Failed requests beyond the error budget stop the operation.
  bool has_error_budget = true;
  // A new result of the query alerts.stop_on stops the operation.
  bool watches_alerts = true;
  // If Prometheus does not answer, the operation waits longer before it gives up, and finishes a node that is already
  // drained.
  bool tolerates_prometheus_outage = false;
  // A node is not taken out if Pacemaker predicts that this would harm other resources.
  bool refuses_predicted_harm = true;
  // The first traffic baseline is measured during the preparation, before the first node has passed its gate.
  bool measures_baseline_early = true;
  // Agents return a node to service as soon as they lose the coordinator, instead of waiting for its leases to expire.
  bool leases_end_with_coordinator = true;
  // The operation goes on if a node serves but has missed a deadline or a confirmation. A rollback needs this, because
  // stopping it would leave the faulty release in service.
  bool tolerates_timeouts = false;

  bool changes_release() const { return release != Release::kUnchanged; }
  bool node_may_leave_cluster() const { return may_fence || runs_task; }
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_POLICY_H_
