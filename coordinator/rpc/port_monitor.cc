#include "coordinator/rpc/port_monitor.h"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr int kProbesPerTimeout = 12;
constexpr int kStopCheckMilliseconds = 100;

// Returns false if `fd` is not ready by `deadline`, a time of the monotonic clock, or if a stop was requested.
bool WaitUntilReady(int fd, short events, absl::Duration deadline, const std::stop_token& stop) {
  pollfd polled = {.fd = fd, .events = events};
  while (poll(&polled, 1, kStopCheckMilliseconds) <= 0) {
    if (stop.stop_requested() || SystemClock().MonotonicNow() >= deadline) return false;
  }
  return true;
}

}  // namespace

PortMonitor::PortMonitor(const SocketAddress& address, absl::Duration watchdog_timeout, std::function<void()> on_alive)
    : address_(address),
      watchdog_timeout_(watchdog_timeout),
      on_alive_(std::move(on_alive)),
      thread_([this](const std::stop_token& stop) { Run(stop); }) {}

void PortMonitor::Run(const std::stop_token& stop) const {
  std::mutex mutex;
  std::condition_variable_any stopped;
  std::unique_lock lock(mutex);
  bool ever_answered = false;
  bool failing = false;
  while (true) {
    const absl::Status answer = Probe(stop);
    if (stop.stop_requested()) return;
    if (answer.ok() && failing) LogInfo("the coordinator answers on its own port again");
    if (!answer.ok() && !failing) {
      LogWarning(absl::StrCat(
          "the coordinator does not answer on its own port (", address_.Host(), " port ", address_.port(),
          "): ", answer.message(),
          ever_answered ? "; systemd's watchdog will stop the coordinator if this persists"
                        : "; allow connections from this host to the port, so that the watchdog can check it"));
    }
    failing = !answer.ok();
    ever_answered = ever_answered || answer.ok();
    if (answer.ok() || !ever_answered) on_alive_();
    stopped.wait_for(lock, stop, absl::ToChronoMilliseconds(watchdog_timeout_ / kProbesPerTimeout),
                     [] { return false; });
  }
}

absl::Status PortMonitor::Probe(const std::stop_token& stop) const {
  const absl::Duration deadline = SystemClock().MonotonicNow() + watchdog_timeout_ / 2;
  const UniqueFd fd(socket(address_.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.ok() || (connect(fd.get(), address_.get(), address_.size()) != 0 && errno != EINPROGRESS)) {
    return absl::ErrnoToStatus(errno, "connecting");
  }
  if (!WaitUntilReady(fd.get(), POLLOUT, deadline, stop)) return absl::DeadlineExceededError("connection timed out");
  int error = 0;
  socklen_t size = sizeof error;
  if (getsockopt(fd.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  if (error != 0) return absl::ErrnoToStatus(error, "connecting");
  // The kernel completes connections by itself. Only a server that accepts and reads this one notices its end.
  shutdown(fd.get(), SHUT_WR);
  if (!WaitUntilReady(fd.get(), POLLIN, deadline, stop)) return absl::DeadlineExceededError("no answer in time");
  return absl::OkStatus();
}

}  // namespace jettyfleet
