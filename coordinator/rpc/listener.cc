#include "coordinator/rpc/listener.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <limits>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/clock.h"
#include "common/log.h"
#include "coordinator/rpc/keep_alive.h"

namespace jettyfleet {
namespace {

constexpr uint64_t kMaxReservedFiles = 2048;
constexpr absl::Duration kAcceptRetryDelay = absl::Milliseconds(100);
constexpr absl::Duration kProblemDuration = absl::Minutes(1);
constexpr char kRaiseLimit[] =
    "; see who is connected with 'ss -tn' on its host, or raise LimitNOFILE of jettyfleet-coordinator.service";

uint64_t FileLimit() {
  rlimit limit = {};
  return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : std::numeric_limits<uint64_t>::max();
}

// Opens a listening socket. Returns 0 or an errno.
int ListenOn(const SocketAddress& address, UniqueFd* listener) {
  UniqueFd fd(socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int on = 1;
  const int off = 0;
  // Connections inherit TCP_NODELAY. The kernel cuts the backlog down to net.core.somaxconn.
  if (!fd.ok() || setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
      (address.family() == AF_INET6 && setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off) != 0) ||
      bind(fd.get(), address.get(), address.size()) != 0 || listen(fd.get(), std::numeric_limits<int>::max()) != 0) {
    return errno;
  }
  *listener = std::move(fd);
  return 0;
}

bool IsFromThisHost(int connection) {
  const SocketAddress peer = SocketAddress::PeerOf(connection);
  return peer.IsLoopback() || peer.Host() == SocketAddress::LocalOf(connection).Host();
}

}  // namespace

uint64_t ConnectionCeiling(uint64_t file_limit, bool from_this_host) {
  const uint64_t reserve = std::min(file_limit / 4, kMaxReservedFiles);
  return file_limit - (from_this_host ? reserve / 2 : reserve);
}

absl::StatusOr<std::unique_ptr<PortListener>> PortListener::Open(const std::string& host_and_port) {
  const std::string failure = absl::StrCat("cannot listen on ", host_and_port);
  absl::StatusOr<std::vector<SocketAddress>> addresses = ResolveListenAddress(host_and_port);
  if (!addresses.ok()) return absl::UnavailableError(absl::StrCat(failure, ": ", addresses.status().message()));

  std::vector<UniqueFd> sockets;
  SocketAddress first;
  int error = 0;
  for (SocketAddress& address : *addresses) {
    // If the kernel chose the port, the other addresses get the same one.
    if (!sockets.empty()) address.set_port(first.port());
    UniqueFd listener;
    error = ListenOn(address, &listener);
    if (error == EADDRINUSE) {
      return absl::UnavailableError(absl::StrCat(failure, ": is another coordinator listening on this port?"));
    }
    // A name may have addresses that this host lacks, such as ::1 without IPv6.
    if (error != 0) continue;
    if (const absl::Status set = KeepAlive(listener.get()); !set.ok()) return set;
    if (sockets.empty()) first = SocketAddress::LocalOf(listener.get());
    sockets.push_back(std::move(listener));
    if (address.IsWildcard()) break;
  }
  if (sockets.empty()) return absl::ErrnoToStatus(error, failure);
  const SocketAddress reachable = first.IsWildcard() ? SocketAddress::Loopback(first.port()) : first;
  return std::unique_ptr<PortListener>(new PortListener(std::move(sockets), reachable));
}

void PortListener::Stop() {
  stopping_ = true;
  // Shutting a listening socket down wakes the thread that polls it.
  for (const UniqueFd& listener : sockets_) shutdown(listener.get(), SHUT_RDWR);
  if (thread_.joinable()) thread_.join();
}

void PortListener::Start(Handler handler) {
  thread_ = std::thread([this, handler = std::move(handler)] { Run(handler); });
}

std::string PortListener::Problem() const {
  const MutexLock lock(mutex_);
  return SystemClock().MonotonicNow() < problem_at_ + kProblemDuration ? problem_ : "";
}

void PortListener::Run(const Handler& handler) {
  std::vector<pollfd> polled;
  polled.reserve(sockets_.size());
  for (const UniqueFd& listener : sockets_) polled.push_back({.fd = listener.get(), .events = POLLIN});
  while (!stopping_) {
    if (poll(polled.data(), polled.size(), -1) < 0) {
      absl::SleepFor(kAcceptRetryDelay);
      continue;
    }
    for (const pollfd& listener : polled) {
      if (listener.revents != 0) Accept(listener.fd, handler);
    }
  }
}

void PortListener::Accept(int listener, const Handler& handler) {
  const int connection = accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (connection < 0) {
    const int error = errno;
    if (stopping_ || error == EAGAIN || error == EINTR || error == ECONNABORTED) return;
    const absl::Status failed = absl::ErrnoToStatus(error, "port cannot accept connections");
    RecordProblem(absl::StrCat(failed.message(), error == EMFILE ? kRaiseLimit : "; it keeps trying"));
    // The connection stays in the backlog, so poll(2) would return at once.
    absl::SleepFor(kAcceptRetryDelay);
    return;
  }
  // gRPC does not report when it closes a connection, so they cannot be counted. But the kernel hands out the lowest
  // free descriptor: this one's number says that at least so many files are open.
  const uint64_t limit = FileLimit();
  const auto open_files = static_cast<uint64_t>(connection);
  if (open_files < ConnectionCeiling(limit, false) ||
      (open_files < ConnectionCeiling(limit, true) && IsFromThisHost(connection))) {
    handler(listener, connection);
    return;
  }
  RecordProblem(absl::StrCat("port refuses new connections: the process is near its limit of ", limit, " open files",
                             kRaiseLimit));
  close(connection);
}

void PortListener::RecordProblem(std::string problem) {
  const MutexLock lock(mutex_);
  problem_ = std::move(problem);
  problem_at_ = SystemClock().MonotonicNow();
  if (problem_at_ < logged_at_ + kProblemDuration) return;
  logged_at_ = problem_at_;
  LogWarning(absl::StrCat("the coordinator's ", problem_));
}

}  // namespace jettyfleet
