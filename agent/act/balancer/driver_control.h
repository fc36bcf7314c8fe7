// Steers a server through a driver (agent/driver/driver.h).
#ifndef JETTYFLEET_AGENT_ACT_BALANCER_DRIVER_CONTROL_H_
#define JETTYFLEET_AGENT_ACT_BALANCER_DRIVER_CONTROL_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/act/balancer/server_control.h"

namespace jettyfleet {

class DriverControl final : public ServerControl {
 public:
  DriverControl(Tools& tools, std::string backend, std::string server)
      : tools_(tools), backend_(std::move(backend)), server_(std::move(server)) {}

  Task<absl::StatusOr<LbServerState>> Read() override;
  Task<absl::Status> Set(AdminState state) override;
  Task<absl::Status> WithdrawPendingChange() override { return RunSet(v1::LbServerFact::ADMIN_STATE_READY); }
  Task<absl::Status> CheckMayTakeOut(bool may_be_last) override;
  std::string Warning() const override { return warning_; }

 private:
  // Fills `servers_`, unless an earlier call has done so since the last change. A driver may take seconds.
  Task<absl::Status> ListServers();
  Task<absl::Status> RunSet(AdminState state);

  Tools& tools_;
  const std::string backend_;
  const std::string server_;
  std::optional<std::vector<v1::LbServerFact>> servers_;
  // A site's own driver may leave a server out because one call of an API has failed. That must not end a lease.
  bool lists_every_server_ = false;
  std::string warning_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_BALANCER_DRIVER_CONTROL_H_
