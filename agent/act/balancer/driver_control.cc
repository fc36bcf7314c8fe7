#include "agent/act/balancer/driver_control.h"

#include "absl/strings/str_cat.h"
#include "agent/driver/driver.h"
#include "common/balancer_driver.h"
#include "common/haproxy/server_state.h"

namespace jettyfleet {

Task<absl::Status> DriverControl::ListServers() {
  if (servers_.has_value()) co_return absl::OkStatus();
  absl::StatusOr<std::vector<std::string>> command = DriverCommand(tools_.drivers(), backend_, "status");
  if (!command.ok()) co_return command.status();
  lists_every_server_ = command->front() == absl::StrCat(tools_.drivers().shipped, "/", DriverOf(backend_));
  const CommandResult result = co_await tools_.Run(*std::move(command));
  absl::StatusOr<std::vector<v1::LbServerFact>> servers = ParseDriverStatus(backend_, result);
  if (!servers.ok()) co_return servers.status();
  servers_ = *std::move(servers);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<LbServerState>> DriverControl::Read() {
  const absl::Status listed = co_await ListServers();
  if (!listed.ok()) co_return listed;
  for (const v1::LbServerFact& fact : *servers_) {
    if (fact.server() != server_) continue;
    LbServerState state;
    state.admin = fact.admin_state();
    state.is_up = fact.is_down() != v1::ANSWER_YES;
    co_return state;
  }
  co_return absl::Status(lists_every_server_ ? absl::StatusCode::kNotFound : absl::StatusCode::kUnavailable,
                         ServerNotListed(backend_, server_, *servers_));
}

Task<absl::Status> DriverControl::CheckMayTakeOut(bool may_be_last) {
  const absl::StatusOr<LbServerState> own = co_await Read();
  if (!own.ok() || own->admin != v1::LbServerFact::ADMIN_STATE_READY) co_return own.status();
  // The only server of a backend is taken out with an operator's consent, which the coordinator has checked.
  if (may_be_last || servers_->size() == 1) co_return absl::OkStatus();
  for (const v1::LbServerFact& other : *servers_) {
    if (other.server() == server_ || other.admin_state() != v1::LbServerFact::ADMIN_STATE_READY) continue;
    // A server that is down itself may be taken out for its repair.
    if (other.is_down() != v1::ANSWER_YES || !own->is_up) co_return absl::OkStatus();
  }
  co_return LastServerError(WithoutDriver(backend_), server_);
}

Task<absl::Status> DriverControl::RunSet(AdminState state) {
  absl::StatusOr<std::vector<std::string>> command = DriverCommand(tools_.drivers(), backend_, "set", server_);
  if (!command.ok()) co_return command.status();
  command->push_back(AdminWord(state));
  servers_.reset();
  const CommandResult result = co_await tools_.Run(*std::move(command));
  if (result.Worked()) warning_ = LastErrorLine(result);
  co_return CheckDriverResult(backend_, result);
}

Task<absl::Status> DriverControl::Set(AdminState state) {
  const auto has_state = [state](const absl::StatusOr<LbServerState>& server) {
    const bool may_be_in_maint = state == v1::LbServerFact::ADMIN_STATE_DRAIN;
    return server.ok() &&
           (server->admin == state || (may_be_in_maint && server->admin == v1::LbServerFact::ADMIN_STATE_MAINT));
  };
  // The renewal of a lease must not reload the load balancer.
  const absl::StatusOr<LbServerState> before = co_await Read();
  if (before.ok() && before->admin == state) co_return absl::OkStatus();
  const absl::Status set = co_await RunSet(state);
  if (!set.ok()) co_return set;
  const absl::StatusOr<LbServerState> after = co_await Read();
  if (!after.ok() || has_state(after)) co_return after.status();
  co_return absl::FailedPreconditionError(
      absl::StrCat("driver ", DriverOf(backend_), " was asked to set ", server_, " to ", AdminWord(state),
                   ", but still lists it as ", AdminWord(after->admin),
                   "; the driver's 'set' command must wait until the change has taken effect"));
}

}  // namespace jettyfleet
