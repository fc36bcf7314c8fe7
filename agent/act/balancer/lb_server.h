// These actions change one server of a load balancer: its state on a lease that a systemd timer ends, and in
// HAProxy also its weight, on such a lease, and its address.
#ifndef JETTYFLEET_AGENT_ACT_BALANCER_LB_SERVER_H_
#define JETTYFLEET_AGENT_ACT_BALANCER_LB_SERVER_H_

#include <string>

#include "absl/status/statusor.h"
#include "agent/act/lease/lease_store.h"
#include "agent/act/lease/lease_timer.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "agent/haproxy/admin_socket.h"
#include "proto/action.pb.h"
#include "proto/agent_state.pb.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Fields are checked. Order: record, timer, act, look. Where HAProxy is several processes everything but an undo is
// REFUSED. A server that an operator has taken out of service is REFUSED and left alone, unless an operator has it
// taken over. The same lease id for the same server renews its lease.
Task<v1::ActionResult> SetLbServer(Tools& tools, LeaseStore& leases, UndoCommandOf undo_command,
                                   std::string operation_id, v1::SetLbServer act);

// The undo: ready, then the timer and the record go. Writes nothing. DONE too where the server is ready or gone from
// the load balancer's configuration. REFUSED, with the lease gone, where somebody else has put the server into a state
// that this lease never asked for: that is theirs. FAILED (HAProxy down, for one): the lease stays, and its timer tries
// again. `until_checked`: as SetLbServer has it.
Task<v1::ActionResult> UndoServerLease(Tools& tools, LeaseStore& leases, v1::LeaseRecord record,
                                       bool until_checked = false);

// The weight: another one than configured only on a lease. REFUSED where the server is under another lease of this
// kind, or has a weight that its lease never asked for: an operator's. The same lease id renews the lease and keeps
// what was before it. The configured weight needs no lease and ends the one that is named.
Task<v1::ActionResult> SetLbWeight(Tools& tools, LeaseStore& leases, UndoCommandOf undo_command,
                                   std::string operation_id, v1::SetLbWeight act);

// The undo: the weight from before the lease, then the timer and the record go. DONE too where the server is gone from
// HAProxy's configuration. REFUSED, with the lease gone, where somebody else has set another weight since. FAILED
// (HAProxy down, for one): the lease stays, and its timer tries again.
Task<v1::ActionResult> UndoWeightLease(Tools& tools, LeaseStore& leases, v1::LeaseRecord record);

// Fields are checked. DONE: HAProxy has the address and the port, read back. When it is reloaded it forgets the address
// and, with a state file, keeps the port (seen on 2.6): the configuration has to say the same.
Task<v1::ActionResult> SetLbAddress(Tools& tools, v1::SetLbAddress act);

Task<absl::StatusOr<LbServerState>> ReadServerState(Tools& tools, std::string backend, std::string server);

// Sets it and reads it back, whatever the leases say. FailedPrecondition: HAProxy said no, or did something else.
Task<absl::Status> SetServerState(Tools& tools, std::string backend, std::string server,
                                  v1::LbServerFact::AdminState state);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_BALANCER_LB_SERVER_H_
