// The means that every fault shares: the last questions before it, its lease, and the way back.
#ifndef JETTYFLEET_AGENT_ACT_FAULT_FAULT_HANDS_H_
#define JETTYFLEET_AGENT_ACT_FAULT_FAULT_HANDS_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "agent/act/actor_options.h"
#include "agent/act/cib/cib.h"
#include "agent/act/fault/host_paths.h"
#include "agent/act/lease/lease_store.h"
#include "agent/act/lease/lease_timer.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "agent/pacemaker/cib_document.h"
#include "common/drill/actions.h"
#include "proto/action.pb.h"
#include "proto/agent_state.pb.h"

namespace jettyfleet {

// One for each action, owned by whoever runs it; loop thread only.
struct FaultHands {
  Cib& cib;
  LeaseStore& leases;
  const ActorOptions& options;
  UndoCommandOf undo_command;
  // For a fault without a lease, right before it: makes durable that it was begun, so that it is never begun again. Not
  // OK: it must not be done.
  std::function<absl::Status()> note_begun;
  std::string operation_id;
  bool also_in_transition;
};

// Every fault passes the same gate; fields are checked. `unit`, unless empty, must be one that the cluster manages.
// `fenced`, unless empty, is a node that may be fenced, and has to come back from that. The fault is REFUSED, with
// in_transition where the cluster is not at rest, where another operation holds the lock, in maintenance mode, without
// such a unit, with fencing that would not bring the node back, and without quorum. Quorum and rest are asked last,
// right before the act.

// For a fault without a lease: the gate, then the note that it was begun. DONE: the act may follow.
Task<v1::ActionResult> BeginFault(FaultHands& hands, std::string unit, std::string fenced);

// For a fault on a lease: the gate, the record, the timer, then `act`, which gets the lease that is in force. An act
// that fails half-way is undone at once, and the result, FAILED or TIMED_OUT, says both.
using FaultAct = std::function<Task<absl::Status>(const v1::LeaseRecord& armed)>;
Task<v1::ActionResult> BreakOnLease(FaultHands& hands, std::string unit, std::string fenced, v1::LeaseRecord wanted,
                                    absl::Duration duration, const FaultAct& act);

// Whether a node that is fenced comes back by itself.

// FailedPrecondition: it would not, and why. Unavailable, DeadlineExceeded: that could not be found out.

// Fencing is on, its action is reboot, and the cluster's fencer has a device for `node` (a field that is checked).
Task<absl::Status> CheckFencing(Tools& tools, CibDocument cib, std::string node);

// This host's Corosync and Pacemaker are started at boot.
Task<absl::Status> CheckStartsAtBoot(Tools& tools);

// How many devices `stonith_admin --list=NODE --output-as=xml` tells of. InvalidArgument: it is not such an answer.
absl::StatusOr<int> ParseFenceDevices(absl::string_view xml);

// Arming the lease of a fault: what stands between the last question and the act.

// Without times and timer.
v1::LeaseRecord FaultRecord(const FaultHands& hands, HostFault fault, const std::string& lease_id,
                            const std::string& target);

// The undo of a fault's lease, whichever kind it is: for the action, for its timer's one-shot, and for the sweep.

// First what was broken, then the timer and the record. Writes nothing, asks no cluster. DONE too where it was undone
// already. FAILED or TIMED_OUT: the lease stays, and its timer (or the sweep) tries again.
Task<v1::ActionResult> UndoFaultLease(Tools& tools, LeaseStore& leases, HostPaths paths, v1::LeaseRecord record);

// By its id; DONE too where there is none. REFUSED: that lease is no fault's.
Task<v1::ActionResult> UndoFault(Tools& tools, LeaseStore& leases, HostPaths paths, std::string lease_id);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_FAULT_FAULT_HANDS_H_
