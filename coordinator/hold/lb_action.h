// Builds the action that changes the state of a server at a load balancer.
#ifndef JETTYFLEET_COORDINATOR_HOLD_LB_ACTION_H_
#define JETTYFLEET_COORDINATOR_HOLD_LB_ACTION_H_

#include <optional>
#include <string>

#include "absl/time/time.h"
#include "proto/action.pb.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Describes one change of a server's state, which becomes a SetLbServer action (proto/action.proto).
struct ServerChange {
  std::string backend;
  std::string server;
  v1::LbServerFact::AdminState state = v1::LbServerFact::ADMIN_STATE_UNSPECIFIED;
  std::string lease_id;
  // The agent reverts a drain or maintenance by itself after this time. A change to ready has none.
  std::optional<absl::Duration> lease;
  // If this is set, the agent may end the lease early when it loses contact with the coordinator.
  bool ends_in_silence = false;
  // If this is set, the load balancer disregards its last health check and sends no clients until a new one has passed.
  bool until_checked = false;
  // If this is set on a change to maintenance, the load balancer also closes its open connections to the server.
  bool closes_connections = false;
  // If this is set, the agent takes the server out even if no other one serves.
  bool may_be_last = false;
};

v1::Action SetServerAction(const ServerChange& change);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_HOLD_LB_ACTION_H_
