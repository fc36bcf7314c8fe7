// The faults of a drill: who carries them out, who undoes them, what they need, and what they may leave behind.
#ifndef JETTYFLEET_AGENT_ACT_FAULT_FAULTS_H_
#define JETTYFLEET_AGENT_ACT_FAULT_FAULTS_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/act/fault/control_group.h"
#include "agent/act/fault/fault_hands.h"
#include "agent/act/fault/host_paths.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "proto/action.pb.h"
#include "proto/agent_state.pb.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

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
