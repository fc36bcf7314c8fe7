// Reads and sets the state of one server, whatever its load balancer is. Leases are the caller's job (lb_server.h).
#ifndef JETTYFLEET_AGENT_ACT_BALANCER_SERVER_CONTROL_H_
#define JETTYFLEET_AGENT_ACT_BALANCER_SERVER_CONTROL_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "agent/haproxy/admin_socket.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// A ServerControl lives within one action, and borrows that action's tools.
class ServerControl {
 public:
  using AdminState = v1::LbServerFact::AdminState;

  virtual ~ServerControl() = default;

  // Returns NotFound only if the load balancer has said that it has no such server.
  virtual Task<absl::StatusOr<LbServerState>> Read() = 0;
  // Returns OK once the server has the state.
  virtual Task<absl::Status> Set(AdminState state) = 0;
  // Withdraws a change that the load balancer has stored but does not show, because it is down or has not loaded it.
  virtual Task<absl::Status> WithdrawPendingChange() { co_return absl::OkStatus(); }
  // Returns an error if it is not safe to take the server out now. `may_be_last` is as in SetLbServer.
  virtual Task<absl::Status> CheckMayTakeOut(bool /*may_be_last*/) { co_return absl::OkStatus(); }
  // Returns what the load balancer had to say about the last change, although it has succeeded.
  virtual std::string Warning() const { return ""; }
  // Returns false if a request for drain may put the server into maint.
  virtual bool HasDrainState() const { return false; }
  // Makes the load balancer wait for its next health check (SetLbServer.until_checked). Returns false if it does not.
  virtual Task<bool> AwaitCheck(AdminState /*state*/) { co_return false; }
  virtual Task<absl::Status> CloseConnections() {
    co_return absl::FailedPreconditionError("this load balancer cannot close its connections to a server");
  }
};

// The name of the backend decides which kind of load balancer the server belongs to.
std::unique_ptr<ServerControl> ControlOf(Tools& tools, const std::string& backend, const std::string& server);

absl::Status LastServerError(const std::string& backend, const std::string& server);

bool IsHaproxyBackend(const std::string& backend);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_BALANCER_SERVER_CONTROL_H_
