// The agent's stream to the coordinator: dials, says hello, keeps one bidirectional stream, dials again when it ends.
#ifndef JETTYFLEET_AGENT_LINK_COORDINATOR_LINK_H_
#define JETTYFLEET_AGENT_LINK_COORDINATOR_LINK_H_

#include <grpcpp/channel.h>
#include <grpcpp/completion_queue.h>
#include <grpcpp/security/credentials.h>

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "agent/loop.h"
#include "proto/agent_service.grpc.pb.h"
#include "proto/session.pb.h"

namespace jettyfleet {

// Largest message in either direction; a snapshot of a seven-node cluster's CIB is far below it.
inline constexpr int kMaxMessageBytes = 4 << 20;

// Owned by main. Every method and every handler runs on the loop's thread; a thread that waits for gRPC only posts to
// it. That thread sleeps until something comes. gRPC's callback API would need none of ours, but looks on Linux several
// times a second whether there is anything.
class CoordinatorLink {
 public:
  struct Options {
    // "HOST:PORT"; tried in turn.
    std::vector<std::string> coordinators;
    absl::Duration first_backoff = absl::Milliseconds(200);
    absl::Duration longest_backoff = absl::Seconds(5);
    // Messages waiting to be sent; more than this ends the stream, and the next one begins with a full snapshot.
    std::size_t queue_limit = 1024;
  };

  struct Handlers {
    std::function<v1::Hello()> make_hello;
    // A coordinator has welcomed us: send the snapshot now.
    std::function<void(const v1::Welcome&)> on_welcome;
    std::function<void(const v1::CoordinatorMessage&)> on_message;
    std::function<void()> on_lost;
    // How the stream is, in one line; may be left out.
    std::function<void(const std::string& words)> on_state = [](const std::string&) {};
  };
  // Asked for each connection: certificates are renewed while the agent runs.
  using Credentials = std::function<std::shared_ptr<grpc::ChannelCredentials>()>;

  CoordinatorLink(Loop& loop, Credentials credentials, Options options, Handlers handlers);
  ~CoordinatorLink();
  CoordinatorLink(const CoordinatorLink&) = delete;
  CoordinatorLink& operator=(const CoordinatorLink&) = delete;

  void Start();

  // Dropped while there is no welcomed stream: the next snapshot says it all.
  void Send(v1::AgentMessage message);

  bool welcomed() const { return welcomed_; }

  // The numeric address of the coordinator that has welcomed us; empty: there is none, or it is not known.
  std::string CoordinatorAddress() const;

  // Ends the stream and dials again; for when the peer broke the protocol.
  void Restart(const std::string& why);

 private:
  class Stream;
  // What to do when gRPC has done what it was asked for, or could not.
  using Event = std::function<void(bool ok)>;

  void Dial();
  void OnRead(Stream* stream, v1::CoordinatorMessage message);
  void OnDone(Stream* stream, const grpc::Status& status);

  Loop& loop_;
  const Credentials credentials_;
  const Options options_;
  const Handlers handlers_;
  std::size_t next_coordinator_ = 0;
  std::size_t dials_ = 0;  // since the last welcome
  grpc::CompletionQueue queue_;  // of pointers to Event
  std::thread queue_thread_;
  std::string dialled_;
  std::string last_problem_;
  absl::Duration backoff_;
  bool welcomed_ = false;
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<v1::AgentService::Stub> stub_;
  // Lives from Dial to its own OnDone; gRPC may still be using it in between.
  std::unique_ptr<Stream> stream_;
  std::unique_ptr<Timer> redial_;
};

// The host at the other end of a connection.

// "10.0.0.1" of "ipv4:10.0.0.1:7411", "fd00::1" of "ipv6:%5Bfd00::1%5D:7411" (gRPC 1.51) or "ipv6:[fd00::1]:7411".
// Empty: it is none of these (a Unix socket, or nothing).
std::string AddressOfPeer(absl::string_view peer);

// This process's connections to `peer`, as gRPC writes it ("ipv4:10.0.0.1:7411"), end when nothing was heard from that
// host for 10 s, idle or not. Kernel asks kernel: a coordinator that stands still does not lose its agents, and neither
// program wakes up for it. NotFound: there is no such connection, or it is not by TCP.
absl::Status WatchHostOf(absl::string_view peer);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_LINK_COORDINATOR_LINK_H_
