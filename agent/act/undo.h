// The agent's one-shots: for timers, for boot, and for operators on a host. They need no coordinator and no running
// agent, and may run beside one.
#ifndef JETTYFLEET_AGENT_ACT_UNDO_H_
#define JETTYFLEET_AGENT_ACT_UNDO_H_

#include <ostream>
#include <string>

#include "agent/act/actor_options.h"
#include "agent/loop.h"
#include "agent/process.h"
#include "common/clock.h"

namespace jettyfleet {

// Each runs the loop until it is done and returns the process's exit code: 0 when nothing is left to do, 1 when
// something could not be undone (a timer's unit then tries again), 2 for a wrong argument. One line on `out` for each
// thing that was undone, and one for each that was not, with the reason.
struct OneShot {
  Loop& loop;
  ProcessRunner& processes;
  const Clock& clock;
  const ActorOptions& options;
  std::ostream& out;

  // Ends one lease, whether its time is over or not. 0 too when there is none.
  int UndoOne(const std::string& lease_id);
  // Ends a load balancer's lease without changing its server, which has been removed for good.
  int Forget(const std::string& lease_id);
  // Everything of ours on this host, and in its cluster where it is a node of one: rules, standby sets, the lock,
  // HAProxy servers and faults that are recorded here, tables of the packet filter, timers and records. Without quorum
  // the CIB is left alone, and that is 1.
  int UndoAll();
  // At boot. What waits for the cluster is left to the agent, and that is 0.
  int Sweep();
};

// `jettyfleet-agent leave`, before its package is removed: nothing of ours stays behind, and Jetty goes on.

// Undoes everything of ours that is in force (OneShot::UndoAll). Refuses while an operation has the cluster, or holds
// something on a host without one, since it needs this agent. Rules that say which release of an archive may serve are
// the whole cluster's, and true for as long as agents keep them so: `release_rules` removes them with the nodes' marks,
// unless that lets a node begin to serve an old release; without it, they are a reason to refuse. Returns the process's
// exit code: 0 when nothing is left, 1 otherwise, with the reason and what to do on `shot.out`.
int Leave(OneShot& shot, bool release_rules);

// For an upgrade from version 0.1, whose agent does not start itself anew: 0 once this host's agent was restarted, 1
// while something is in flight.
int RestartWhenIdle(OneShot& shot);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_UNDO_H_
