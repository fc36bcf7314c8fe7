#include "agent/act/balancer/haproxy_control.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/haproxy/server_state.h"
#include "common/text.h"

namespace jettyfleet {

std::string ExplainHaproxyAnswer(const std::string& answer) {
  const bool may_not = absl::StrContains(answer, "Permission denied");
  return absl::StrCat(OneLine(answer), may_not ? "; add 'level admin' to HAProxy's 'stats socket' line" : "");
}

Task<absl::Status> CheckHaproxyIsOneProcess(Tools& tools) {
  const absl::StatusOr<std::string> info = co_await tools.AskHaproxy("show info");
  co_return info.ok() ? CheckOneProcess(*info) : info.status();
}

Task<absl::Status> HaproxyControl::CheckMayTakeOut(bool may_be_last) {
  const absl::Status processes = co_await CheckHaproxyIsOneProcess(tools_);
  if (!processes.ok() || may_be_last) co_return processes;
  const absl::StatusOr<LbServerState> own = co_await Read();
  if (!own.ok()) co_return own.status();
  const bool serves = own->admin == v1::LbServerFact::ADMIN_STATE_READY && own->is_up;
  // The only server of a backend is taken out with an operator's consent, which the coordinator has checked.
  if (serves && own->has_others && !own->others_serve) co_return LastServerError(backend_, server_);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<LbServerState>> HaproxyControl::Read() {
  const absl::StatusOr<std::string> answer = co_await tools_.AskHaproxy(absl::StrCat("show servers state ", backend_));
  if (!answer.ok()) co_return answer.status();
  co_return ParseServerState(*answer, backend_, server_);
}

Task<absl::Status> HaproxyControl::Set(AdminState state) {
  const std::string word = AdminWord(state);
  const absl::StatusOr<std::string> answer =
      co_await tools_.AskHaproxy(absl::StrCat("set server ", backend_, "/", server_, " state ", word));
  if (!answer.ok()) co_return answer.status();
  const absl::StatusOr<LbServerState> now = co_await Read();
  if (!now.ok()) co_return now.status();
  if (now->admin == state) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(absl::StrCat("HAProxy was asked to set ", backend_, "/", server_, " to ",
                                                       word, " but it is ", AdminWord(now->admin), ": ",
                                                       ExplainHaproxyAnswer(*answer)));
}

Task<bool> HaproxyControl::AwaitCheck(AdminState state) {
  const absl::StatusOr<LbServerState> now = co_await Read();
  // Without a check nothing would ever end the wait.
  if (!now.ok() || !now->is_checked || now->admin != state) co_return false;
  // A server that is down has to pass a check anyway.
  if (!now->is_up) co_return true;
  // "stopping" ends with the first check that passes, "down" with as many as HAProxy's `rise` says. A drained server
  // that is merely stopping would still get those who stick to it.
  const char* const health = state == v1::LbServerFact::ADMIN_STATE_READY ? "stopping" : "down";
  const absl::StatusOr<std::string> answer =
      co_await tools_.AskHaproxy(absl::StrCat("set server ", backend_, "/", server_, " health ", health));
  // HAProxy's answer is empty if the command has worked.
  co_return answer.ok() && absl::StripAsciiWhitespace(*answer).empty();
}

Task<absl::Status> HaproxyControl::CloseConnections() {
  const std::string name = absl::StrCat(backend_, "/", server_);
  const absl::StatusOr<std::string> answer =
      co_await tools_.AskHaproxy(absl::StrCat("shutdown sessions server ", name));
  if (!answer.ok()) co_return answer.status();
  if (absl::StripAsciiWhitespace(*answer).empty()) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(
      absl::StrCat("HAProxy did not close the connections to ", name, ": ", ExplainHaproxyAnswer(*answer)));
}

}  // namespace jettyfleet
