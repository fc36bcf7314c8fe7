#include "agent/act/balancer/reload_watch.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "agent/act/balancer/lb_server.h"
#include "agent/act/balancer/server_control.h"
#include "agent/act/outcome.h"
#include "common/haproxy/server_state.h"
#include "common/log.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

using AdminState = v1::LbServerFact::AdminState;

constexpr absl::Duration kPoll = absl::Milliseconds(100);
constexpr absl::Duration kAnswerTimeout = absl::Seconds(2);
// From the writing of a state file until HAProxy's new process answers; its configuration is checked in between.
constexpr absl::Duration kLongestReload = absl::Seconds(10);
// A lease's timer runs in a process of its own, and must not end the lease while its server is set again.
constexpr absl::Duration kEndMargin = absl::Seconds(3);

// A state that the lease never asked for is somebody else's.
Task<absl::Status> Correct(Tools& tools, v1::LeaseRecord record, AdminState wanted) {
  const absl::StatusOr<LbServerState> state = co_await ReadServerState(tools, record.backend(), record.server());
  if (!state.ok()) co_return state.status();
  const bool is_ours = std::ranges::count(record.states(), state->admin) > 0;
  if (state->admin == wanted || (!is_ours && state->admin != v1::LbServerFact::ADMIN_STATE_READY)) {
    co_return absl::OkStatus();
  }
  LogWarning(absl::StrCat("a reload of HAProxy left ", record.lease().target(), " in ", AdminWord(state->admin),
                          "; it has been set to ", AdminWord(wanted), " again"));
  const absl::Status set = co_await SetServerState(tools, record.backend(), record.server(), wanted);
  co_return set;
}

}  // namespace

ReloadWatch::ReloadWatch(Loop& loop, std::string socket, const Clock& clock, LeaseStore& leases,
                         std::function<void()> on_reload)
    : loop_(loop), socket_(loop, std::move(socket)), clock_(clock), leases_(leases), on_reload_(std::move(on_reload)) {}

void ReloadWatch::NoticeLeases() {
  for (auto& [target, known] : servers_) known.ended_at = std::min(known.ended_at, clock_.MonotonicNow());
  for (const auto& [id, record] : leases_.leases()) {
    const bool holds_server = record.lease().kind() == kLbServerLease && IsHaproxyBackend(record.backend());
    if (holds_server && record.states_size() > 0) servers_[record.lease().target()] = {record};
  }
  if (!servers_.empty() && !std::exchange(is_watching_, true)) Ask();
}

void ReloadWatch::Ask() {
  socket_.Ask("show info", kAnswerTimeout, [this](const absl::StatusOr<std::string>& info) {
    const pid_t before = answering_;
    if (const pid_t now = info.ok() ? AnsweringProcess(*info) : 0; now != 0) answering_ = now;
    Forget();
    if (!is_watching_) return;
    next_ = loop_.After(
        kPoll, [this] { Ask(); }, kPoll / 10);
    if (before != 0 && before != answering_) on_reload_();
  });
}

void ReloadWatch::Forget() {
  const absl::Duration long_ago = clock_.MonotonicNow() - kLongestReload;
  std::erase_if(servers_, [long_ago](const auto& server) { return server.second.ended_at < long_ago; });
  is_watching_ = !servers_.empty();
  if (!is_watching_) answering_ = 0;
}

Task<v1::ActionResult> ReloadWatch::SetAgain(Tools& tools) {
  absl::Status status;
  const std::map<std::string, Known> servers = servers_;
  for (const auto& [target, known] : servers) {
    const v1::LeaseRecord& record = known.record;
    if (known.ended_at == absl::InfiniteDuration()) {
      if (FromProto(record.lease().ends_at()) - kEndMargin < clock_.WallNow()) continue;
      const absl::Status held = co_await Correct(tools, record, record.states(record.states_size() - 1));
      status.Update(held);
      // A person may have ended the lease meanwhile, with `jettyfleet-agent undo`.
      status.Update(leases_.Reload());
      if (leases_.Find(record.lease().id()) != nullptr) continue;
    }
    const absl::Status released = co_await Correct(tools, record, v1::LbServerFact::ADMIN_STATE_READY);
    status.Update(released);
  }
  if (status.ok()) co_return Done();
  LogWarning(absl::StrCat("HAProxy was reloaded, and jettyfleet's changes to its servers could not be reapplied: ",
                          status.message()));
  co_return Failed(status);
}

}  // namespace jettyfleet
