// Steers a server of HAProxy through its admin socket.
#ifndef JETTYFLEET_AGENT_ACT_BALANCER_HAPROXY_CONTROL_H_
#define JETTYFLEET_AGENT_ACT_BALANCER_HAPROXY_CONTROL_H_

#include <string>
#include <utility>

#include "agent/act/balancer/server_control.h"

namespace jettyfleet {

class HaproxyControl final : public ServerControl {
 public:
  HaproxyControl(Tools& tools, std::string backend, std::string server)
      : tools_(tools), backend_(std::move(backend)), server_(std::move(server)) {}

  Task<absl::StatusOr<LbServerState>> Read() override;
  Task<absl::Status> Set(AdminState state) override;
  Task<absl::Status> CheckMayTakeOut(bool may_be_last) override;
  bool HasDrainState() const override { return true; }
  Task<bool> AwaitCheck(AdminState state) override;
  Task<absl::Status> CloseConnections() override;

 private:
  Tools& tools_;
  const std::string backend_;
  const std::string server_;
};

// Returns HAProxy's answer to a command that had no effect, with advice if there is any.
std::string ExplainHaproxyAnswer(const std::string& answer);

// Returns an error if HAProxy runs as several processes, because the socket then reaches only one of them.
Task<absl::Status> CheckHaproxyIsOneProcess(Tools& tools);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_BALANCER_HAPROXY_CONTROL_H_
