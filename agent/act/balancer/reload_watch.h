// Keeps the states of HAProxy's servers right across its reloads. Without a state file its new process has every server
// ready; with one it has the states of the moment at which the file was written, and misses what was set since.
#ifndef JETTYFLEET_AGENT_ACT_BALANCER_RELOAD_WATCH_H_
#define JETTYFLEET_AGENT_ACT_BALANCER_RELOAD_WATCH_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/time/time.h"
#include "agent/act/lease/lease_store.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "agent/haproxy/admin_socket.h"
#include "agent/loop.h"
#include "common/clock.h"
#include "proto/action.pb.h"
#include "proto/agent_state.pb.h"

namespace jettyfleet {

// Owned by the Actor; loop thread only. HAProxy has no events, so it is asked which process answers: while a lease
// holds one of its servers, and for some seconds after. What people set without a reload is left alone.
class ReloadWatch {
 public:
  // `on_reload` is to have SetAgain run between two actions.
  ReloadWatch(Loop& loop, std::string socket, const Clock& clock, LeaseStore& leases, std::function<void()> on_reload);

  // To be called whenever the leases may have changed.
  void NoticeLeases();
  // Gives each server the state that its lease asked for last, or makes it ready if that lease has just ended.
  Task<v1::ActionResult> SetAgain(Tools& tools);

 private:
  struct Known {
    v1::LeaseRecord record;
    absl::Duration ended_at = absl::InfiniteDuration();  // by the monotonic clock
  };

  void Ask();
  void Forget();

  Loop& loop_;
  AdminSocket socket_;
  const Clock& clock_;
  LeaseStore& leases_;
  const std::function<void()> on_reload_;
  std::map<std::string, Known> servers_;  // by BACKEND/SERVER
  bool is_watching_ = false;
  pid_t answering_ = 0;
  std::unique_ptr<Timer> next_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_BALANCER_RELOAD_WATCH_H_
