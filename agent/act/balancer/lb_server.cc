#include "agent/act/balancer/lb_server.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "agent/act/lease/lease_timer.h"
#include "agent/act/outcome.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "agent/haproxy/admin_socket.h"
#include "common/check_port.h"
#include "common/haproxy/server_state.h"
#include "common/log.h"
#include "common/proto_time.h"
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

// HAProxy's answer to what had no effect, for a message, with what to do where that is known.
std::string WhatItSaid(const std::string& answer) {
  const bool may_not = absl::StrContains(answer, "Permission denied");
  return absl::StrCat(OneLine(answer), may_not ? "; add 'level admin' to its 'stats socket'" : "");
}

// As CheckOneProcess says (agent/haproxy/admin_socket.h); or why HAProxy does not tell.
Task<absl::Status> CheckProcesses(Tools& tools) {
  const absl::StatusOr<std::string> info = co_await tools.AskHaproxy("show info");
  co_return info.ok() ? CheckOneProcess(*info) : info.status();
}

// After ready or drain: has HAProxy wait for its own next checks, as SetLbServer.until_checked says. False: it makes
// none, or said no, and takes the server for what it did before.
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

Task<absl::Status> CloseConnections(Tools& tools, std::string name) {
  const absl::StatusOr<std::string> answer = co_await tools.AskHaproxy(absl::StrCat("shutdown sessions server ", name));
  if (!answer.ok()) co_return answer.status();
  // Nothing is said where it worked.
  if (absl::StripAsciiWhitespace(*answer).empty()) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(
      absl::StrCat("HAProxy did not close the connections to ", name, ": ", WhatItSaid(*answer)));
}

using AdminState = v1::LbServerFact::AdminState;

// A lease whose end is this little before the one that is asked for keeps it: to arm another timer takes systemd longer
// than HAProxy takes for the server. Whoever asks ends what he does 5 s before a lease does.
constexpr absl::Duration kSameEnd = absl::Seconds(2);

constexpr char kOnlyOpenOrClosed[] =
    "this balancer only asks a port of the node, which is open or closed; set its weights and addresses there";

template <typename Act>
std::string NameOf(const Act& act) {
  return absl::StrCat(act.backend(), "/", act.server());
}

bool AskedFor(const v1::LeaseRecord& record, AdminState state) {
  return std::find(record.states().begin(), record.states().end(), state) != record.states().end();
}

// Empty: this action may take the server. `held` is the lease on it, if any.
std::string WhyNot(const v1::SetLbServer& act, const v1::LeaseRecord* held, const v1::LeaseRecord* same_id,
                   AdminState state, absl::Time now) {
  if (held == nullptr) {
    if (same_id != nullptr) {
      return absl::StrCat("lease id ", act.lease_id(), " is used already, for ", same_id->lease().target());
    }
    if (state == v1::LbServerFact::ADMIN_STATE_READY) return "";
    return absl::StrCat(NameOf(act), " was set to ", AdminWord(state), " outside jettyfleet; it is left unchanged");
  }
  if (held->lease().id() != act.lease_id()) {
    return absl::StrCat(NameOf(act), " is under another lease: ", held->lease().id());
  }
  if (FromProto(held->lease().ends_at()) <= now) {
    return absl::StrCat("too late: lease ", act.lease_id(), " has expired and is being undone");
  }
  if (state != v1::LbServerFact::ADMIN_STATE_READY && !AskedFor(*held, state)) {
    return absl::StrCat(NameOf(act), " was set to ", AdminWord(state), " outside jettyfleet; it is left unchanged");
  }
  return "";
}

absl::Time EndOf(const v1::LeaseRecord* held, absl::Time wanted) {
  if (held == nullptr) return wanted;
  const absl::Time end = FromProto(held->lease().ends_at());
  return end <= wanted && wanted - end <= kSameEnd ? end : wanted;
}

// What the leases of both kinds have in common, `held` renewed or a new one.
template <typename Act>
v1::LeaseRecord NewRecord(const Act& act, absl::string_view kind, const v1::LeaseRecord* held,
                          const std::string& operation_id, absl::Time now, absl::Time end) {
  v1::LeaseRecord record;
  if (held != nullptr) record = *held;
  v1::LeaseFact& fact = *record.mutable_lease();
  fact.set_id(act.lease_id());
  fact.set_operation_id(operation_id);
  fact.set_kind(std::string(kind));
  fact.set_target(NameOf(act));
  *fact.mutable_armed_at() = ToProto(now);
  *fact.mutable_ends_at() = ToProto(end);
  record.set_backend(act.backend());
  record.set_server(act.server());
  record.set_timer_unit(TimerUnit(act.lease_id(), end));
  return record;
}

// With `until_checked`: the act's answer to it.
Task<v1::ActionResult> DoneReady(Tools& tools, v1::SetLbServer act) {
  v1::ActionResult done = Done();
  if (act.until_checked()) {
    done.set_until_checked(
        co_await AwaitCheck(tools, act.backend(), act.server(), v1::LbServerFact::ADMIN_STATE_READY));
  }
  co_return done;
}

Task<v1::ActionResult> MakeReady(Tools& tools, LeaseStore& leases, v1::SetLbServer act) {
  if (const v1::LeaseRecord* record = leases.Find(act.lease_id()); record != nullptr) {
    if (record->backend() != act.backend() || record->server() != act.server()) {
      co_return Refused(
          absl::StrCat("lease ", act.lease_id(), " is for ", record->lease().target(), ", not for ", NameOf(act)));
    }
    co_return co_await UndoServerLease(tools, leases, *record, act.until_checked());
  }
  const absl::StatusOr<LbServerState> state = co_await ReadServerState(tools, act.backend(), act.server());
  if (!state.ok()) co_return ResultOf(state.status());
  if (state->admin == v1::LbServerFact::ADMIN_STATE_READY) co_return co_await DoneReady(tools, act);
  if (act.take_over()) {
    const absl::Status set = co_await SetServerState(tools, act.backend(), act.server(), act.state());
    if (!set.ok()) co_return ResultOf(set);
    const v1::ActionResult done = co_await DoneReady(tools, act);
    // A lease of ours under another id has nothing left to end.
    const v1::LeaseRecord* const held = leases.FindServer(kLbServerLease, act.backend(), act.server());
    if (held != nullptr) co_await EndTimedLease(tools, leases, *held);
    co_return done;
  }
  co_return Refused(absl::StrCat(NameOf(act), " is in ", AdminWord(state->admin), ", and this host has no lease ",
                                 act.lease_id(), " on it; it was set outside jettyfleet, and is left unchanged"));
}

bool AskedFor(const v1::LeaseRecord& record, uint32_t weight) {
  return std::find(record.weights().begin(), record.weights().end(), weight) != record.weights().end();
}

// Empty: this action may set the server's weight. `held` is the weight's lease, if any.
std::string WhyNot(const v1::SetLbWeight& act, const v1::LeaseRecord* held, const v1::LeaseRecord* same_id,
                   uint32_t weight, absl::Time now) {
  if (held == nullptr) {
    if (same_id == nullptr || act.lease_id().empty()) return "";
    return absl::StrCat("lease id ", act.lease_id(), " is used already, for ", same_id->lease().target());
  }
  if (held->lease().id() != act.lease_id()) {
    return absl::StrCat("the weight of ", NameOf(act), " is under another lease: ", held->lease().id());
  }
  if (act.mode() == v1::SetLbWeight::MODE_LEASED && FromProto(held->lease().ends_at()) <= now) {
    return absl::StrCat("too late: lease ", act.lease_id(), " has expired and is being undone");
  }
  if (weight != held->weight_before() && !AskedFor(*held, weight)) {
    return absl::StrCat(NameOf(act), " was given weight ", weight, " outside jettyfleet; it is left unchanged");
  }
  return "";
}

Task<absl::Status> SetWeight(Tools& tools, std::string backend, std::string server, uint32_t weight) {
  const absl::StatusOr<std::string> answer =
      co_await tools.AskHaproxy(absl::StrCat("set server ", backend, "/", server, " weight ", weight));
  if (!answer.ok()) co_return answer.status();
  const absl::StatusOr<LbServerState> now = co_await ReadServerState(tools, backend, server);
  if (!now.ok()) co_return now.status();
  if (now->weight == weight) co_return absl::OkStatus();
  // A backend with a static algorithm takes 0 and 100 % only, and says so.
  co_return absl::FailedPreconditionError(absl::StrCat("HAProxy was asked to give ", backend, "/", server, " weight ",
                                                       weight, " but it has ", now->weight, ": ", WhatItSaid(*answer)));
}

Task<v1::ActionResult> SetConfigured(Tools& tools, LeaseStore& leases, v1::SetLbWeight act, LbServerState state) {
  if (state.weight != state.configured_weight) {
    const absl::Status set = co_await SetWeight(tools, act.backend(), act.server(), state.configured_weight);
    if (!set.ok()) co_return ResultOf(set);
  }
  const v1::LeaseRecord* const held = leases.FindServer(kLbWeightLease, act.backend(), act.server());
  if (held != nullptr) co_await EndTimedLease(tools, leases, *held);
  co_return Done();
}

}  // namespace

Task<absl::StatusOr<LbServerState>> ReadServerState(Tools& tools, std::string backend, std::string server) {
  if (const uint32_t port = CheckPortOf(backend); port != 0) {
    const absl::StatusOr<LbServerState> state = co_await ReadCheckPort(tools, port);
    co_return state;
  }
  const absl::StatusOr<std::string> answer = co_await tools.AskHaproxy(absl::StrCat("show servers state ", backend));
  if (!answer.ok()) co_return answer.status();
  co_return ParseServerState(*answer, backend, server);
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

Task<v1::ActionResult> SetLbServer(Tools& tools, LeaseStore& leases, UndoCommandOf undo_command,
                                   std::string operation_id, v1::SetLbServer act) {
  const bool is_check_port = CheckPortOf(act.backend()) != 0;
  if (!is_check_port && !tools.has_haproxy()) {
    co_return Refused("this host's agent has no HAProxy admin socket (--haproxy-socket)");
  }
  if (act.state() == v1::LbServerFact::ADMIN_STATE_READY) {
    const v1::ActionResult ready = co_await MakeReady(tools, leases, act);
    co_return ready;
  }
  if (is_check_port) {
    act.set_state(v1::LbServerFact::ADMIN_STATE_MAINT);  // it is closed or open, and nothing between
  } else {
    const absl::Status processes = co_await CheckProcesses(tools);
    if (!processes.ok()) co_return Refused(processes);
  }
  const absl::StatusOr<LbServerState> state = co_await ReadServerState(tools, act.backend(), act.server());
  if (!state.ok()) co_return Refused(state.status());
  const absl::Time now = tools.clock().WallNow();
  const v1::LeaseRecord* const held = leases.FindServer(kLbServerLease, act.backend(), act.server());
  const std::string why_not = WhyNot(act, held, leases.Find(act.lease_id()), state->admin, now);
  if (!why_not.empty()) co_return Refused(why_not);
  std::optional<v1::LeaseRecord> earlier;
  if (held != nullptr) earlier = *held;
  const absl::Time end = EndOf(held, now + FromProto(act.duration()));
  v1::LeaseRecord record = NewRecord(act, kLbServerLease, held, operation_id, now, end);
  auto& states = *record.mutable_states();
  states.erase(std::remove(states.begin(), states.end(), act.state()), states.end());
  states.Add(act.state());  // the last one is what counts after a reload
  record.mutable_lease()->set_ends_in_silence(act.ends_in_silence());
  const absl::Status armed =
      co_await ArmTimedLease(tools, leases, std::move(record), earlier, undo_command(act.lease_id()));
  if (!armed.ok()) co_return Refused(armed);
  if (tools.clock().WallNow() >= end) co_return Refused("too late: the lease expired before the server could be set");
  const absl::Status set = co_await SetServerState(tools, act.backend(), act.server(), act.state());
  if (!set.ok()) co_return ResultOf(set);
  if (act.closes_connections() && act.state() == v1::LbServerFact::ADMIN_STATE_MAINT && !is_check_port) {
    const absl::Status closed = co_await CloseConnections(tools, NameOf(act));
    if (!closed.ok()) co_return ResultOf(closed);
  }
  v1::ActionResult done = DoneUntil(end);
  if (act.until_checked() && act.state() == v1::LbServerFact::ADMIN_STATE_DRAIN) {
    done.set_until_checked(co_await AwaitCheck(tools, act.backend(), act.server(), act.state()));
  }
  co_return done;
}

Task<v1::ActionResult> UndoServerLease(Tools& tools, LeaseStore& leases, v1::LeaseRecord record, bool until_checked) {
  const std::string& target = record.lease().target();
  const absl::StatusOr<LbServerState> state = co_await ReadServerState(tools, record.backend(), record.server());
  std::string theirs;
  v1::ActionResult done = Done();
  if (absl::IsNotFound(state.status())) {
    LogWarning(
        absl::StrCat("lease ", record.lease().id(), ": ", state.status().message(), ", so there is nothing to undo"));
  } else if (!state.ok()) {
    co_return ResultOf(state.status());
  } else if (state->admin != v1::LbServerFact::ADMIN_STATE_READY && AskedFor(record, state->admin)) {
    const absl::Status set =
        co_await SetServerState(tools, record.backend(), record.server(), v1::LbServerFact::ADMIN_STATE_READY);
    if (!set.ok()) co_return ResultOf(set);
  } else if (state->admin != v1::LbServerFact::ADMIN_STATE_READY) {
    theirs = absl::StrCat(target, " is in ", AdminWord(state->admin), ", which lease ", record.lease().id(),
                          " did not set; it was set outside jettyfleet, and is left unchanged. The lease has ended");
  }
  if (until_checked && state.ok() && theirs.empty()) {
    const AdminState ready = v1::LbServerFact::ADMIN_STATE_READY;
    done.set_until_checked(co_await AwaitCheck(tools, record.backend(), record.server(), ready));
  }
  co_await EndTimedLease(tools, leases, record);
  if (!theirs.empty()) co_return Refused(theirs);
  co_return done;
}

Task<v1::ActionResult> SetLbWeight(Tools& tools, LeaseStore& leases, UndoCommandOf undo_command,
                                   std::string operation_id, v1::SetLbWeight act) {
  if (CheckPortOf(act.backend()) != 0) co_return Refused(kOnlyOpenOrClosed);
  if (!tools.has_haproxy()) co_return Refused("this host's agent has no HAProxy admin socket (--haproxy-socket)");
  if (act.mode() == v1::SetLbWeight::MODE_BACK) {
    const v1::LeaseRecord* const record = leases.Find(act.lease_id());
    if (record == nullptr) co_return Done();  // its timer was first
    if (record->lease().kind() != kLbWeightLease || record->lease().target() != NameOf(act)) {
      co_return Refused(absl::StrCat("lease ", act.lease_id(), " is ", record->lease().kind(), " of ",
                                     record->lease().target(), ", not of the weight of ", NameOf(act)));
    }
    co_return co_await UndoWeightLease(tools, leases, *record);
  }
  const absl::Status processes = co_await CheckProcesses(tools);
  if (!processes.ok()) co_return Refused(processes);
  const absl::StatusOr<LbServerState> state = co_await ReadServerState(tools, act.backend(), act.server());
  if (!state.ok()) co_return Refused(state.status());
  const absl::Time now = tools.clock().WallNow();
  const v1::LeaseRecord* const held = leases.FindServer(kLbWeightLease, act.backend(), act.server());
  const std::string why_not = WhyNot(act, held, leases.Find(act.lease_id()), state->weight, now);
  if (!why_not.empty()) co_return Refused(why_not);
  if (act.mode() == v1::SetLbWeight::MODE_CONFIGURED) co_return co_await SetConfigured(tools, leases, act, *state);
  std::optional<v1::LeaseRecord> earlier;
  if (held != nullptr) earlier = *held;
  const absl::Time end = now + FromProto(act.duration());
  v1::LeaseRecord record = NewRecord(act, kLbWeightLease, held, operation_id, now, end);
  if (held == nullptr) record.set_weight_before(state->weight);
  if (!AskedFor(record, act.weight())) record.add_weights(act.weight());
  const absl::Status armed =
      co_await ArmTimedLease(tools, leases, std::move(record), earlier, undo_command(act.lease_id()));
  if (!armed.ok()) co_return Refused(armed);
  if (tools.clock().WallNow() >= end) co_return Refused("too late: the lease expired before the weight could be set");
  const absl::Status set = co_await SetWeight(tools, act.backend(), act.server(), act.weight());
  if (!set.ok()) co_return ResultOf(set);
  co_return DoneUntil(end);
}

Task<v1::ActionResult> UndoWeightLease(Tools& tools, LeaseStore& leases, v1::LeaseRecord record) {
  const std::string& target = record.lease().target();
  const absl::StatusOr<LbServerState> state = co_await ReadServerState(tools, record.backend(), record.server());
  std::string theirs;
  if (absl::IsNotFound(state.status())) {
    LogWarning(
        absl::StrCat("lease ", record.lease().id(), ": ", state.status().message(), ", so there is nothing to undo"));
  } else if (!state.ok()) {
    co_return ResultOf(state.status());
  } else if (state->weight != record.weight_before() && AskedFor(record, state->weight)) {
    const absl::Status set = co_await SetWeight(tools, record.backend(), record.server(), record.weight_before());
    if (!set.ok()) co_return ResultOf(set);
  } else if (state->weight != record.weight_before()) {
    theirs = absl::StrCat(target, " has weight ", state->weight, ", which lease ", record.lease().id(),
                          " did not set; it was set outside jettyfleet, and is left unchanged. The lease has ended");
  }
  co_await EndTimedLease(tools, leases, record);
  if (!theirs.empty()) co_return Refused(theirs);
  co_return Done();
}

Task<v1::ActionResult> SetLbAddress(Tools& tools, v1::SetLbAddress act) {
  if (CheckPortOf(act.backend()) != 0) co_return Refused(kOnlyOpenOrClosed);
  if (!tools.has_haproxy()) co_return Refused("this host's agent has no HAProxy admin socket (--haproxy-socket)");
  const absl::StatusOr<LbServerState> state = co_await ReadServerState(tools, act.backend(), act.server());
  if (!state.ok()) co_return Refused(state.status());
  if (state->address == act.address() && state->port == act.port()) co_return Done();
  const absl::Status processes = co_await CheckProcesses(tools);
  if (!processes.ok()) co_return Refused(processes);
  const std::string name = NameOf(act);
  const absl::StatusOr<std::string> answer =
      co_await tools.AskHaproxy(absl::StrCat("set server ", name, " addr ", act.address(), " port ", act.port()));
  if (!answer.ok()) co_return ResultOf(answer.status());
  const absl::StatusOr<LbServerState> now = co_await ReadServerState(tools, act.backend(), act.server());
  if (!now.ok()) co_return ResultOf(now.status());
  if (now->address == act.address() && now->port == act.port()) co_return Done();
  co_return Failed(absl::StrCat("HAProxy was asked to reach ", name, " at ", act.address(), " port ", act.port(),
                                " and has ", now->address, " port ", now->port, ": ", WhatItSaid(*answer)));
}

}  // namespace jettyfleet
