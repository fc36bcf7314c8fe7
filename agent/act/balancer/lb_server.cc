#include "agent/act/balancer/lb_server.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "agent/act/balancer/haproxy_control.h"
#include "agent/act/balancer/server_control.h"
#include "agent/act/lease/lease_timer.h"
#include "agent/act/outcome.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "agent/haproxy/admin_socket.h"
#include "common/haproxy/server_state.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

using AdminState = v1::LbServerFact::AdminState;

// A lease whose end is this little before the one that is asked for keeps it: to arm another timer takes systemd longer
// than HAProxy takes for the server. Whoever asks ends what he does 5 s before a lease does.
constexpr absl::Duration kSameEnd = absl::Seconds(2);

constexpr char kOnlyHaproxyHasSettings[] =
    "jettyfleet sets weights and addresses only in HAProxy; change them in this load balancer's own configuration";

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
      return absl::StrCat("lease id ", act.lease_id(), " is already used for ", same_id->lease().target());
    }
    if (state == v1::LbServerFact::ADMIN_STATE_READY) return "";
    return absl::StrCat(NameOf(act), " was set to ", AdminWord(state), " outside jettyfleet; it is left unchanged");
  }
  if (held->lease().id() != act.lease_id()) {
    return absl::StrCat(NameOf(act), " is held by another lease: ", held->lease().id());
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
    const std::unique_ptr<ServerControl> control = ControlOf(tools, act.backend(), act.server());
    done.set_until_checked(co_await control->AwaitCheck(v1::LbServerFact::ADMIN_STATE_READY));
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
                                 act.lease_id(),
                                 " for that server. The state was set outside jettyfleet and is left unchanged"));
}

bool AskedFor(const v1::LeaseRecord& record, uint32_t weight) {
  return std::find(record.weights().begin(), record.weights().end(), weight) != record.weights().end();
}

// Empty: this action may set the server's weight. `held` is the weight's lease, if any.
std::string WhyNot(const v1::SetLbWeight& act, const v1::LeaseRecord* held, const v1::LeaseRecord* same_id,
                   uint32_t weight, absl::Time now) {
  if (held == nullptr) {
    if (same_id == nullptr || act.lease_id().empty()) return "";
    return absl::StrCat("lease id ", act.lease_id(), " is already used for ", same_id->lease().target());
  }
  if (held->lease().id() != act.lease_id()) {
    return absl::StrCat("the weight of ", NameOf(act), " is held by another lease: ", held->lease().id());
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
                                                       weight, " but it has ", now->weight, ": ",
                                                       ExplainHaproxyAnswer(*answer)));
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
  const std::unique_ptr<ServerControl> control = ControlOf(tools, backend, server);
  const absl::StatusOr<LbServerState> state = co_await control->Read();
  co_return state;
}

Task<absl::Status> SetServerState(Tools& tools, std::string backend, std::string server,
                                  v1::LbServerFact::AdminState state) {
  const std::unique_ptr<ServerControl> control = ControlOf(tools, backend, server);
  const absl::Status set = co_await control->Set(state);
  co_return set;
}

Task<v1::ActionResult> SetLbServer(Tools& tools, LeaseStore& leases, UndoCommandOf undo_command,
                                   std::string operation_id, v1::SetLbServer act) {
  if (IsHaproxyBackend(act.backend()) && !tools.has_haproxy()) {
    co_return Refused("this host's agent has no HAProxy admin socket (--haproxy-socket)");
  }
  if (act.state() == v1::LbServerFact::ADMIN_STATE_READY) {
    const v1::ActionResult ready = co_await MakeReady(tools, leases, act);
    co_return ready;
  }
  const std::unique_ptr<ServerControl> control = ControlOf(tools, act.backend(), act.server());
  const absl::Status allowed = co_await control->CheckMayTakeOut(act.may_be_last());
  if (!allowed.ok()) co_return Refused(allowed);
  const absl::StatusOr<LbServerState> state = co_await control->Read();
  if (!state.ok()) co_return Refused(state.status());
  const absl::Time now = tools.clock().WallNow();
  const v1::LeaseRecord* const held = leases.FindServer(kLbServerLease, act.backend(), act.server());
  const std::string why_not = WhyNot(act, held, leases.Find(act.lease_id()), state->admin, now);
  if (!why_not.empty()) co_return Refused(why_not);
  std::optional<v1::LeaseRecord> earlier;
  if (held != nullptr) earlier = *held;
  const absl::Time end = EndOf(held, now + FromProto(act.duration()));
  v1::LeaseRecord record = NewRecord(act, kLbServerLease, held, operation_id, now, end);
  if (!control->HasDrainState() && !AskedFor(record, v1::LbServerFact::ADMIN_STATE_MAINT)) {
    record.add_states(v1::LbServerFact::ADMIN_STATE_MAINT);
  }
  auto& states = *record.mutable_states();
  states.erase(std::remove(states.begin(), states.end(), act.state()), states.end());
  states.Add(act.state());  // the last one is what counts after a reload
  record.mutable_lease()->set_ends_in_silence(act.ends_in_silence());
  const absl::Status armed =
      co_await ArmTimedLease(tools, leases, std::move(record), earlier, undo_command(act.lease_id()));
  if (!armed.ok()) co_return Refused(armed);
  if (tools.clock().WallNow() >= end)
    co_return Refused("too late: the lease expired before the server's state could be changed");
  const absl::Status set = co_await control->Set(act.state());
  if (!set.ok()) co_return ResultOf(set);
  if (act.closes_connections() && act.state() == v1::LbServerFact::ADMIN_STATE_MAINT) {
    const absl::Status closed = co_await control->CloseConnections();
    if (!closed.ok()) co_return ResultOf(closed);
  }
  v1::ActionResult done = DoneUntil(end);
  done.set_message(control->Warning());
  if (act.until_checked() && act.state() == v1::LbServerFact::ADMIN_STATE_DRAIN) {
    done.set_until_checked(co_await control->AwaitCheck(act.state()));
  }
  co_return done;
}

Task<v1::ActionResult> UndoServerLease(Tools& tools, LeaseStore& leases, v1::LeaseRecord record, bool until_checked) {
  const std::string& target = record.lease().target();
  const std::unique_ptr<ServerControl> control = ControlOf(tools, record.backend(), record.server());
  const absl::StatusOr<LbServerState> state = co_await control->Read();
  std::string theirs;
  v1::ActionResult done = Done();
  if (absl::IsNotFound(state.status())) {
    LogWarning(
        absl::StrCat("lease ", record.lease().id(), ": ", state.status().message(), ", so there is nothing to undo"));
  } else if (!state.ok() || state->admin == v1::LbServerFact::ADMIN_STATE_READY) {
    const absl::Status withdrawn = co_await control->WithdrawPendingChange();
    if (!state.ok()) co_return ResultOf(state.status());
    if (!withdrawn.ok()) LogWarning(absl::StrCat(target, " is ready, but ", withdrawn.message()));
  } else if (AskedFor(record, state->admin)) {
    const absl::Status set = co_await control->Set(v1::LbServerFact::ADMIN_STATE_READY);
    if (!set.ok()) co_return ResultOf(set);
  } else {
    theirs = absl::StrCat(
        target, " is in ", AdminWord(state->admin), ", which lease ", record.lease().id(),
        " did not set. The server was changed outside jettyfleet and is left unchanged. The lease has ended");
  }
  if (until_checked && state.ok() && theirs.empty()) {
    const AdminState ready = v1::LbServerFact::ADMIN_STATE_READY;
    done.set_until_checked(co_await control->AwaitCheck(ready));
  }
  co_await EndTimedLease(tools, leases, record);
  if (!theirs.empty()) co_return Refused(theirs);
  co_return done;
}

Task<v1::ActionResult> SetLbWeight(Tools& tools, LeaseStore& leases, UndoCommandOf undo_command,
                                   std::string operation_id, v1::SetLbWeight act) {
  if (!IsHaproxyBackend(act.backend())) co_return Refused(kOnlyHaproxyHasSettings);
  if (!tools.has_haproxy()) co_return Refused("this host's agent has no HAProxy admin socket (--haproxy-socket)");
  if (act.mode() == v1::SetLbWeight::MODE_BACK) {
    const v1::LeaseRecord* const record = leases.Find(act.lease_id());
    if (record == nullptr) co_return Done();  // its timer was first
    if (record->lease().kind() != kLbWeightLease || record->lease().target() != NameOf(act)) {
      co_return Refused(absl::StrCat("lease ", act.lease_id(), " is of kind ", record->lease().kind(),
                                     " and applies to ", record->lease().target(), ", not to the weight of ",
                                     NameOf(act)));
    }
    co_return co_await UndoWeightLease(tools, leases, *record);
  }
  const absl::Status processes = co_await CheckHaproxyIsOneProcess(tools);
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
    theirs = absl::StrCat(
        target, " has weight ", state->weight, ", which lease ", record.lease().id(),
        " did not set. The server was changed outside jettyfleet and is left unchanged. The lease has ended");
  }
  co_await EndTimedLease(tools, leases, record);
  if (!theirs.empty()) co_return Refused(theirs);
  co_return Done();
}

Task<v1::ActionResult> SetLbAddress(Tools& tools, v1::SetLbAddress act) {
  if (!IsHaproxyBackend(act.backend())) co_return Refused(kOnlyHaproxyHasSettings);
  if (!tools.has_haproxy()) co_return Refused("this host's agent has no HAProxy admin socket (--haproxy-socket)");
  const absl::StatusOr<LbServerState> state = co_await ReadServerState(tools, act.backend(), act.server());
  if (!state.ok()) co_return Refused(state.status());
  if (state->address == act.address() && state->port == act.port()) co_return Done();
  const absl::Status processes = co_await CheckHaproxyIsOneProcess(tools);
  if (!processes.ok()) co_return Refused(processes);
  const std::string name = NameOf(act);
  const absl::StatusOr<std::string> answer =
      co_await tools.AskHaproxy(absl::StrCat("set server ", name, " addr ", act.address(), " port ", act.port()));
  if (!answer.ok()) co_return ResultOf(answer.status());
  const absl::StatusOr<LbServerState> now = co_await ReadServerState(tools, act.backend(), act.server());
  if (!now.ok()) co_return ResultOf(now.status());
  if (now->address == act.address() && now->port == act.port()) co_return Done();
  co_return Failed(absl::StrCat("HAProxy was asked to point ", name, " at ", act.address(), " port ", act.port(),
                                ", but it still has ", now->address, " port ", now->port, ": ",
                                ExplainHaproxyAnswer(*answer)));
}

}  // namespace jettyfleet
