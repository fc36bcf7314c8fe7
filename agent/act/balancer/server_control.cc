#include "agent/act/balancer/server_control.h"

#include "absl/strings/str_cat.h"
#include "agent/act/balancer/check_port_control.h"
#include "agent/act/balancer/driver_control.h"
#include "agent/act/balancer/haproxy_control.h"
#include "common/balancer_driver.h"
#include "common/check_port.h"

namespace jettyfleet {

std::unique_ptr<ServerControl> ControlOf(Tools& tools, const std::string& backend, const std::string& server) {
  if (IsHaproxyBackend(backend)) return std::make_unique<HaproxyControl>(tools, backend, server);
  if (CheckPortOf(backend) != 0) return std::make_unique<CheckPortControl>(tools, CheckPortOf(backend));
  return std::make_unique<DriverControl>(tools, backend, server);
}

absl::Status LastServerError(const std::string& backend, const std::string& server) {
  return absl::FailedPreconditionError(absl::StrCat(server, " is the last ready server of ", backend,
                                                    " that is not down; return another one to service first"));
}

bool IsHaproxyBackend(const std::string& backend) { return CheckPortOf(backend) == 0 && DriverOf(backend).empty(); }

}  // namespace jettyfleet
