#include "coordinator/server/agent/agent_session.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/rpc/grpc_status.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kQueueLimit = 1024;

}  // namespace

AgentSession::AgentSession(CoreLoop& core, AgentSessionHandler& handler, Caller caller)
    : core_(core), handler_(handler), caller_(std::move(caller)) {}

AgentSession* AgentSession::Begin(CoreLoop& core, AgentSessionHandler& handler, const absl::StatusOr<Caller>& caller) {
  const std::shared_ptr<AgentSession> session(new AgentSession(core, handler, caller.value_or(Caller())));
  session->self_ = session;
  caller.ok() ? session->StartRead(&session->incoming_) : session->Close(caller.status());
  return session.get();
}

void AgentSession::Send(v1::CoordinatorMessage message) {
  {
    const MutexLock lock(mutex_);
    if (closed_) return;
    if (outgoing_.size() < kQueueLimit) {
      outgoing_.push_back(std::move(message));
      if (outgoing_.size() == 1) StartWrite(&outgoing_.front());
      return;
    }
  }
  Close(absl::ResourceExhaustedError("the agent is not reading its messages; reconnect"));
}

void AgentSession::Close(const absl::Status& status) {
  {
    const MutexLock lock(mutex_);
    if (closed_) return;
    closed_ = true;
  }
  Finish(ToGrpc(status));
}

void AgentSession::OnReadDone(bool ok) {
  if (!ok) return Close(absl::OkStatus());
  core_.Post([self = self_] {
    self->Take(self);
    self->ReadNext();
  });
}

void AgentSession::Take(const std::shared_ptr<AgentSession>& self) {
  if (greeted_) return handler_.OnMessage(self, incoming_);
  if (!incoming_.has_hello()) {
    return Close(absl::FailedPreconditionError("the first message must be the handshake (hello)"));
  }
  const absl::Status verdict = handler_.OnHello(self, caller_.identity, incoming_.hello());
  if (!verdict.ok()) return Close(verdict);
  greeted_ = true;
}

void AgentSession::ReadNext() {
  incoming_.Clear();
  const MutexLock lock(mutex_);
  if (!closed_) StartRead(&incoming_);
}

void AgentSession::OnWriteDone(bool ok) {
  if (!ok) return Close(absl::OkStatus());
  const MutexLock lock(mutex_);
  if (closed_) return;
  outgoing_.pop_front();
  if (!outgoing_.empty()) StartWrite(&outgoing_.front());
}

void AgentSession::OnCancel() { Close(absl::CancelledError()); }

void AgentSession::OnDone() {
  if (caller_.open != nullptr) caller_.open->Close();
  core_.Post([self = std::move(self_)] {
    if (self->greeted_) self->handler_.OnClosed(self);
  });
}

std::string Arrivals::OnConnected(const std::string& boot_id, std::string usual, absl::Duration now) {
  std::string text = Judge(boot_id, std::move(usual), now);
  told_ = !text.empty();
  return text;
}

std::string Arrivals::Judge(const std::string& boot_id, std::string usual, absl::Duration now) {
  latest_.push_back(now);
  if (latest_.size() > kMostInAWhile) latest_.pop_front();
  if (boot_id != boot_id_) {
    // No host has the same boot twice, with another between.
    const bool is_twin = boot_id == earlier_boot_id_;
    earlier_boot_id_ = std::exchange(boot_id_, boot_id);
    if (is_twin) {
      if (now - twins_told_at_ < kTwinsAgain) return "";
      twins_told_at_ = now;
      return "two hosts take turns connecting with this certificate, so the reported state may belong to either; stop "
             "jettyfleet-agent on the cloned host, and give that host its own certificate";
    }
  }
  const bool often = latest_.size() == kMostInAWhile && now - latest_.front() < kWhile;
  if (!often) {
    often_ = false;
    return usual;
  }
  if (std::exchange(often_, true)) return "";
  return absl::StrCat(usual, ", ", kMostInAWhile, " times within ", absl::FormatDuration(kWhile),
                      ": its connection keeps breaking, or another host uses the same certificate. Further connections "
                      "are not recorded until they become less frequent");
}

}  // namespace jettyfleet
