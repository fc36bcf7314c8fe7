// One agent's stream on the coordinator's side, whether the agent is still there, and which of its connections are
// news.
#ifndef JETTYFLEET_COORDINATOR_SERVER_AGENT_AGENT_SESSION_H_
#define JETTYFLEET_COORDINATOR_SERVER_AGENT_AGENT_SESSION_H_

#include <grpcpp/support/server_callback.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "common/mutex.h"
#include "common/tls/caller.h"
#include "coordinator/core/core_loop.h"
#include "proto/session.pb.h"

namespace jettyfleet {

class AgentSession;

// What the core does with agents' messages. Every method runs on the core thread.
class AgentSessionHandler {
 public:
  virtual ~AgentSessionHandler() = default;
  // `caller` is who the certificate says it is; the handler checks the hello against it. OK: welcome has been sent or
  // will be. Anything else ends the stream with that status.
  virtual absl::Status OnHello(const std::shared_ptr<AgentSession>& session, const Identity& caller,
                               const v1::Hello& hello) = 0;
  virtual void OnMessage(const std::shared_ptr<AgentSession>& session, const v1::AgentMessage& message) = 0;
  virtual void OnClosed(const std::shared_ptr<AgentSession>& session) = 0;
};

// Made by the service for each call, owned by itself until gRPC is done with it and by whoever holds a shared_ptr.
// gRPC's threads call the On... methods, which post and return; Send and Close may be called from any thread.
class AgentSession final : public grpc::ServerBidiReactor<v1::AgentMessage, v1::CoordinatorMessage> {
 public:
  // A caller that may not come in at all is answered its error and nothing else.
  static AgentSession* Begin(CoreLoop& core, AgentSessionHandler& handler, const absl::StatusOr<Caller>& caller);

  // Queues; a peer that does not read until 1024 messages wait loses the stream.
  void Send(v1::CoordinatorMessage message);
  void Close(const absl::Status& status);

  // Serial and end of the certificate that it was opened with.
  const std::string& serial() const { return caller_.serial; }
  absl::Time certificate_ends_at() const { return caller_.ends_at; }

  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnCancel() override;
  void OnDone() override;

 private:
  AgentSession(CoreLoop& core, AgentSessionHandler& handler, Caller caller);

  // Core thread. The next message is read when the core has taken the last: until then HTTP/2's flow control holds the
  // agent back.
  void Take(const std::shared_ptr<AgentSession>& self);
  void ReadNext();

  CoreLoop& core_;
  AgentSessionHandler& handler_;
  const Caller caller_;
  std::shared_ptr<AgentSession> self_;  // until OnDone
  bool greeted_ = false;                // core thread only
  v1::AgentMessage incoming_;           // the one read in flight
  Mutex mutex_;
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
  std::deque<v1::CoordinatorMessage> outgoing_ ABSL_GUARDED_BY(mutex_);  // the front is being written
};

// Connections of agents: whether one is still there, and which of them are news. Pure.

// Of one connected agent. Times are of the monotonic clock.
class Pulse {
 public:
  explicit Pulse(absl::Duration now) : heard_at_(now) {}

  void Heard(absl::Duration now) {
    heard_at_ = now;
    unanswered_since_ = absl::InfiniteDuration();
  }

  // Whatever TCP thinks.
  bool IsGone(absl::Duration now) const { return now - unanswered_since_ > kSilence; }

  // This is called every few seconds, and returns true if the agent is to be pinged now. `busy` says that it relies on
  // regular pings. It gets one more after that, from which it learns that an operation has ended.
  bool Beat(bool busy, absl::Duration now) {
    if (!busy && !busy_ && now - heard_at_ < kQuiet) return false;
    busy_ = busy;
    unanswered_since_ = std::min(unanswered_since_, now);
    return true;
  }

 private:
  static constexpr absl::Duration kSilence = absl::Seconds(15);
  // May go by without a word where no operation runs: that its host is gone the kernel finds out (KeepAlive).
  static constexpr absl::Duration kQuiet = absl::Seconds(30);

  absl::Duration heard_at_;
  absl::Duration unanswered_since_ = absl::InfiniteDuration();  // the first ping that nothing has come after
  bool busy_ = false;                                           // as it was told
};

// Which connections of one host's agent are news: whoever comes again and again would fill the journal. Pure.

// `now` is of the monotonic clock.
class Arrivals {
 public:
  // An agent has connected. Returns what is to be told of; empty: nothing. `usual` is what is told of one that comes
  // now and then.
  std::string OnConnected(const std::string& boot_id, std::string usual, absl::Duration now);
  // Whether its end is news as well.
  bool told() const { return told_; }

 private:
  static constexpr int kMostInAWhile = 10;
  static constexpr absl::Duration kWhile = absl::Hours(1);
  static constexpr absl::Duration kTwinsAgain = absl::Hours(24);

  std::string Judge(const std::string& boot_id, std::string usual, absl::Duration now);

  std::string boot_id_;
  std::string earlier_boot_id_;
  std::deque<absl::Duration> latest_;  // kMostInAWhile at most
  bool often_ = false;
  bool told_ = true;
  absl::Duration twins_told_at_ = -absl::InfiniteDuration();
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_AGENT_AGENT_SESSION_H_
