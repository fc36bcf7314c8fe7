// Takes a node's servers out of rotation: first into drain, then into maintenance. The engine, `apply` and `route
// drain` share these functions. They keep no state, and are called repeatedly until they return Done. Each change is a
// lease, which means that it expires by itself; PursueUndo (leases.h) ends it earlier.
#ifndef JETTYFLEET_COORDINATOR_HOLD_LB_DRAIN_H_
#define JETTYFLEET_COORDINATOR_HOLD_LB_DRAIN_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/drained_load.h"
#include "coordinator/hold/lb_action.h"
#include "coordinator/hold/reach.h"
#include "coordinator/hold/step_result.h"

namespace jettyfleet {

struct LeasedServer : ServerRef {
  std::string lease_id;
  // This name, such as "lb2", distinguishes the node's servers in action ids.
  std::string key;
  // This is true if somebody else, such as an operator, has taken the server out of rotation. Its connections are
  // counted, but its state is never changed.
  bool is_foreign = false;
  // The server is in maintenance already. DrainServers leaves it there, because drain would let clients in again.
  bool stays_in_maint = false;
  // An earlier operation has created the lease, which this one takes over.
  bool has_inherited_lease = false;
};

// Lists the servers to drain for one node, and the terms of their leases. It holds pointers into the current
// ClusterView, so it must not be kept between decisions.
struct LbDrain {
  std::string node;
  // The ids of the drain's actions begin with this text.
  std::string purpose_prefix;
  std::vector<LeasedServer> servers;
  absl::Duration lease;
  // If this is set, the load balancers' agents may return the servers to rotation as soon as they lose the coordinator.
  bool ends_with_coordinator = false;
  // An operator has accepted that no other node may serve meanwhile.
  bool may_be_last = false;
  // This optional check runs right before a server's state is changed, and the change is sent only if it returns Done.
  // `is_retry` is true if an earlier attempt got no answer.
  std::function<StepResult(const LeasedServer& server, bool is_retry)> check_before_change;
  // This is called if a server's state has to be changed and the agent of its load balancer is not connected. The drain
  // waits for the agent unless the result is a failure.
  std::function<StepResult(const LeasedServer& server)> check_without_agent;
};

struct DrainProgress {
  StepResult result;
  // This is true once the load balancers report every server in the requested state, drain or maintenance.
  bool is_in_state = false;
  // This sums up the remaining connections and sessions of the servers that have reached the requested state.
  DrainedLoad load;
};

// Puts the servers into drain. The result is Done when their clients have left or `timeout` has passed. The timeout
// counts from `since`, or from the last drain request if that was sent later.
DrainProgress DrainServers(const LbDrain& drain, const DrainTime& time, absl::Duration timeout, absl::Time since,
                           Reach* reach);

// Puts the servers into maintenance. The result is Done when the load balancers report all of them in that state.
DrainProgress DisableServers(const LbDrain& drain, Reach* reach);

// Returns Done when `load`, as reported by DisableServers, has no connections left, or after `timeout`, because streams
// and WebSockets stay open for hours. The timeout counts from `since`, or from the last request for maintenance if that
// was sent later.
StepResult AwaitConnections(const LbDrain& drain, const DrainedLoad& load, absl::Duration timeout, absl::Time since,
                            Reach* reach);

// Closes the remaining connections to servers in a load balancer that passes connections on. Clients would otherwise
// keep sending requests over them, even in maintenance.
StepResult CloseKeptConnections(const LbDrain& drain, Reach* reach);

// Returns when the last change to drain or maintenance was answered, or the coordinator's restart if that is later.
absl::Time LastChangeOfServers(const LbDrain& drain, const ActBook& book);

// Returns the change that keeps `server` in `state` for the length of the drain's lease.
ServerChange MakeLeasedServerChange(const LbDrain& drain, const LeasedServer& server,
                                    v1::LbServerFact::AdminState state);

// Returns the prefix, such as "OPERATION/NODE/drain-lb2", that the ids of all attempts at `verb` on `server` share.
std::string ServerPurpose(const LbDrain& drain, absl::string_view verb, const LeasedServer& server);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_HOLD_LB_DRAIN_H_
