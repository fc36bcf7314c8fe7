// The faults of a drill, and the means that they share.
#ifndef JETTYFLEET_AGENT_ACT_FAULT_FAULTS_H_
#define JETTYFLEET_AGENT_ACT_FAULT_FAULTS_H_

#include <sys/types.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "agent/act/actor_options.h"
#include "agent/act/cib/cib.h"
#include "agent/act/fault/control_group.h"
#include "agent/act/fault/host_paths.h"
#include "agent/act/lease/lease_store.h"
#include "agent/act/lease/lease_timer.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "agent/pacemaker/cib_document.h"
#include "common/drill/actions.h"
#include "proto/action.pb.h"
#include "proto/agent_state.pb.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

// The means that every fault shares: the last questions before it, its lease, and the way back.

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

// The faults of a drill: who carries them out, who undoes them, what they need, and what they may leave behind.

// `action`: one that breaks something (common/drill/actions.h), with fields that are checked.
Task<v1::ActionResult> CarryFault(FaultHands& hands, v1::Action action);

// Takes back what a fault's lease is about, whichever it is, and neither its record nor its timer. OK too where nothing
// is in force. Asks no cluster. DataLoss: the record does not say what to take back.
Task<absl::Status> LiftFault(Tools& tools, HostPaths paths, v1::LeaseRecord record);

// The means that take a close look: `inspected` is what jettyfleet-inspect answered about the one resource that was
// asked for. Adds the store and the disk to `means`.
Task<v1::ActionResult> AddInspectedMeans(Tools& tools, HostPaths paths, std::string state_dir,
                                         v1::ActionResult inspected, v1::ActionResult means);

// Files of any fault that an undo should have removed. Unavailable: it could not be looked for everywhere.
absl::StatusOr<std::vector<std::string>> FilesOfFaults();

// What a host can offer for faults, judged as the acts themselves would; changes nothing.

// Always DONE: what could not be found out says so in its own place. `node`: this host's name. Fields are checked.
Task<v1::ActionResult> LookAtFaultMeans(Tools& tools, HostPaths paths, std::string node, v1::LookAtFaultMeans act);

// Faults that a lease ends or that need more than one command, each with what takes it back. Fields are checked.

// A unit whose processes all stand still: active, bound, deaf.

// Order: the unit, the gate, record, timer, act. A freeze that fails half-way is taken back at
// once.
Task<v1::ActionResult> FreezeUnit(FaultHands& hands, v1::FreezeUnit act);

// OK too where its processes run, or are gone. DataLoss: the record names no service's control group.
absl::Status ThawUnit(const HostPaths& paths, const v1::LeaseRecord& record);

// Dropped packets: a port that nobody reaches, and a node that is cut off from its peers and only from them.

// Every listener on the port must be the unit's: no other service is cut off by a wrong number.
// Order: nft, the unit and its port, the gate, record, timer, act.
Task<v1::ActionResult> BlackholePort(FaultHands& hands, v1::BlackholePort act);

// Refused where a peer's address is this host's own or the coordinator's, or where it is not known
// which the coordinator's is. Order: nft, the addresses, the gate (with fencing), record, timer, act.
Task<v1::ActionResult> PartitionNode(FaultHands& hands, v1::PartitionNode act);

// The session store, and nothing else, out of this host's reach.

// Drops TCP packets to and from these addresses and ports, also where other services run there, or other nodes of the
// cluster: Corosync speaks UDP. Refused for ports of the cluster's and of ssh, and for the coordinator's own.
// Order: nft, the addresses, the unit, the gate, record, timer, act.
Task<v1::ActionResult> BlockStore(FaultHands& hands, v1::BlockStore act);

// Where Jetty reaches its session store, by what jettyfleet-inspect has `seen` of it; names are looked up as this host
// does it. FailedPrecondition: its sessions are in no store that is reached over the network. Unavailable: a name could
// not be looked up, or its configuration could not be read.
Task<absl::StatusOr<std::vector<v1::StoreEndpoint>>> FindStores(Tools& tools, v1::ResourceInspection seen);

// The file system that Jetty writes to, full: one file of ours takes what is left.

// Refused where FindDisk would not choose that file system. Order: the file system, the unit, the gate, record, timer,
// act. The file is named as the lease, with ".fill", and lies where the file system is mounted.
Task<v1::ActionResult> FillDisk(FaultHands& hands, v1::FillDisk act);

// Removes the file. OK too where it is gone. Unavailable: the file system is not mounted, so it may be there still.
absl::Status EmptyDisk(const HostPaths& paths, const v1::LeaseRecord& record);

// The mount point of the first file system that Jetty writes to, by what jettyfleet-inspect has `seen` of it, and that
// may be filled. FailedPrecondition: there is none, and why; on most hosts there is one file system for everything.
absl::StatusOr<std::string> FindDisk(const HostPaths& paths, const std::string& state_dir,
                                     const v1::ResourceInspection& seen);

// Files that fill a disk and lie where one of these file systems is mounted: what an undo should have removed.
// Unavailable: one of them could not be read.
absl::StatusOr<std::vector<std::string>> FindFillingFiles(const std::vector<std::string>& mount_points);

// The daemons of the cluster on this host: a closed list, each found by what it runs and where it belongs.

// Whether the process runs just that program: its executable by its whole path, as the kernel has it.
bool RunsDaemon(const HostPaths& paths, pid_t process, const std::string& name);

// SIGKILL. Order: the daemon, the gate (with fencing), the note that it was begun, the act. DONE:
// it was sent.
Task<v1::ActionResult> KillDaemon(FaultHands& hands, v1::KillDaemon act);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_FAULT_FAULTS_H_
