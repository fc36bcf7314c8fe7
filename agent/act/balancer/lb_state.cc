#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "agent/act/balancer/lb_server.h"
#include "agent/act/outcome.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "agent/haproxy/admin_socket.h"
#include "common/check_port.h"
#include "common/haproxy/server_state.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

// The port for balancers' checks (common/check_port.h) as a server that is ready or in maint: it is open or closed.

std::vector<std::string> AskCommand(uint32_t port) {
  return {"systemctl", "is-active", "--quiet", absl::StrCat(CheckPortUnit(port), ".socket")};
}

std::vector<std::string> SetCommand(uint32_t port, bool open) {
  const std::string unit = CheckPortUnit(port);
  if (open) return {"systemctl", "start", absl::StrCat(unit, ".socket")};
  return {"systemctl", "stop", absl::StrCat(unit, ".socket"), absl::StrCat(unit, ".service")};
}

// What balancers make of it is not known here, so others are said to serve: nobody is hurried back.
Task<absl::StatusOr<LbServerState>> ReadCheckPort(Tools& tools, uint32_t port) {
  const CommandResult asked = co_await tools.Run(AskCommand(port));
  if (!asked.status.ok()) co_return asked.status;
  LbServerState state;
  state.admin = asked.exit_code == 0 ? v1::LbServerFact::ADMIN_STATE_READY : v1::LbServerFact::ADMIN_STATE_MAINT;
  state.weight = state.configured_weight = 1;
  state.is_checked = state.others_serve = true;
  co_return state;
}

// Also ends what is being passed on, so that a balancer that keeps its connection notices.
Task<absl::Status> SetCheckPort(Tools& tools, uint32_t port, bool open) {
  const CommandResult set = co_await tools.Run(SetCommand(port, open));
  if (set.Worked()) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(
      absl::StrCat("systemctl could not ", open ? "open" : "close", " port ", port, ": ", WhyItFailed(set)));
}

}  // namespace

std::string WhatItSaid(const std::string& answer) {
  const bool may_not = absl::StrContains(answer, "Permission denied");
  return absl::StrCat(OneLine(answer), may_not ? "; add 'level admin' to its 'stats socket'" : "");
}

Task<absl::StatusOr<LbServerState>> ReadServerState(Tools& tools, std::string backend, std::string server) {
  if (const uint32_t port = CheckPortOf(backend); port != 0) {
    const absl::StatusOr<LbServerState> state = co_await ReadCheckPort(tools, port);
    co_return state;
  }
  const absl::StatusOr<std::string> answer = co_await tools.AskHaproxy(absl::StrCat("show servers state ", backend));
  if (!answer.ok()) co_return answer.status();
  co_return ParseServerState(*answer, backend, server);
}

Task<absl::Status> CheckProcesses(Tools& tools) {
  const absl::StatusOr<std::string> info = co_await tools.AskHaproxy("show info");
  co_return info.ok() ? CheckOneProcess(*info) : info.status();
}

Task<absl::Status> SetServerState(Tools& tools, std::string backend, std::string server,
                                  v1::LbServerFact::AdminState state) {
  if (const uint32_t port = CheckPortOf(backend); port != 0) {
    const absl::Status set = co_await SetCheckPort(tools, port, state == v1::LbServerFact::ADMIN_STATE_READY);
    co_return set;
  }
  const std::string word = AdminWord(state);
  const absl::StatusOr<std::string> answer =
      co_await tools.AskHaproxy(absl::StrCat("set server ", backend, "/", server, " state ", word));
  if (!answer.ok()) co_return answer.status();
  const absl::StatusOr<LbServerState> now = co_await ReadServerState(tools, backend, server);
  if (!now.ok()) co_return now.status();
  if (now->admin == state) co_return absl::OkStatus();
  // Nothing is said where it worked.
  co_return absl::FailedPreconditionError(absl::StrCat("HAProxy was asked to set ", backend, "/", server, " to ", word,
                                                       " but it is ", AdminWord(now->admin), ": ",
                                                       WhatItSaid(*answer)));
}

Task<bool> AwaitCheck(Tools& tools, std::string backend, std::string server, v1::LbServerFact::AdminState state) {
  if (CheckPortOf(backend) != 0) co_return false;  // that balancer makes its checks without a word from here
  const absl::StatusOr<LbServerState> now = co_await ReadServerState(tools, backend, server);
  // Without a check nothing would ever end it.
  if (!now.ok() || !now->is_checked || now->admin != state) co_return false;
  // Then a check has to pass anyway before anybody is sent there.
  if (!now->is_up) co_return true;
  // "stopping" ends with the first check that passes, "down" with as many as HAProxy's `rise` says. A drained server
  // that is merely stopping would still get those who stick to it.
  const char* const health = state == v1::LbServerFact::ADMIN_STATE_READY ? "stopping" : "down";
  const absl::StatusOr<std::string> answer =
      co_await tools.AskHaproxy(absl::StrCat("set server ", backend, "/", server, " health ", health));
  // Nothing is said where it worked.
  co_return answer.ok() && absl::StripAsciiWhitespace(*answer).empty();
}

}  // namespace jettyfleet
