// HAProxy's admin socket (its Runtime API), asked one command a connection, and what it says of a server's state.
#ifndef JETTYFLEET_AGENT_HAPROXY_ADMIN_SOCKET_H_
#define JETTYFLEET_AGENT_HAPROXY_ADMIN_SOCKET_H_

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "agent/loop.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Most that is read of one answer; a longer one is an error, never cut short silently.
inline constexpr std::size_t kAdminAnswerLimitBytes = 4 << 20;

// Owned by whoever asks (the observer and the actor have one each); loop thread only. Each command gets a connection of
// its own, which HAProxy closes after the answer, so commands are independent and may overlap. It knows nothing of what
// the commands mean: an answer that says "No such server." is an answer.
class AdminSocket {
 public:
  AdminSocket(Loop& loop, std::string path);
  // Outstanding commands are dropped; their `done` is not called.
  ~AdminSocket();
  AdminSocket(const AdminSocket&) = delete;
  AdminSocket& operator=(const AdminSocket&) = delete;

  // Calls `done` exactly once, never from inside Ask, with the whole answer as HAProxy wrote it. InvalidArgument: the
  // command is empty, too long, or holds a line break, ';' or a control character, which would make it another command.
  // Unavailable: nobody listens, or the connection broke. DeadlineExceeded: no whole answer within `timeout`.
  // ResourceExhausted: the answer passed kAdminAnswerLimitBytes.
  void Ask(std::string command, absl::Duration timeout, std::function<void(absl::StatusOr<std::string>)> done);

 private:
  class Exchange;

  void Remove(Exchange* exchange);

  Loop& loop_;
  const std::string path_;
  std::list<std::unique_ptr<Exchange>> exchanges_;
};

// What HAProxy's `show info` says of its processes. Pure.

// With `nbproc` (up to HAProxy 2.4) every process has its own states, checks and connections of each server, and an
// admin socket reaches one process: FailedPrecondition, in one line. InvalidArgument: not that text.
absl::Status CheckOneProcess(absl::string_view info);

// The process that answered; 0: it does not say.
pid_t AnsweringProcess(absl::string_view info);

// The state of one HAProxy server that can be set at run time, as `show servers state` prints it.

struct LbServerState {
  // READY, DRAIN or MAINT as somebody asked for it at run time or in the configuration; what health checks make of the
  // server is no part of it.
  v1::LbServerFact::AdminState admin = v1::LbServerFact::ADMIN_STATE_UNSPECIFIED;
  uint32_t weight = 0;             // as set at run time; no slow start in it
  uint32_t configured_weight = 0;  // what HAProxy started with
  std::string address;             // "-": none
  uint32_t port = 0;
  // What HAProxy's own checks make of it, where it makes any.
  bool is_checked = false;
  bool is_up = false;
  // The backend has another server, and one of those takes new clients.
  bool has_others = false;
  bool others_serve = false;
};

// NotFound: HAProxy has no such backend or server. InvalidArgument: not such an answer.
absl::StatusOr<LbServerState> ParseServerState(absl::string_view answer, const std::string& backend,
                                               const std::string& server);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_HAPROXY_ADMIN_SOCKET_H_
