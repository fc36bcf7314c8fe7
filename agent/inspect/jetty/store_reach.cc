#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "agent/inspect/jetty/session_stores.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr absl::string_view kPing = "PING\r\n";
constexpr std::size_t kMaxAnswer = 512;
constexpr char kSilent[] = "accepts the connection, but does not answer";

// False: the time is over.
bool Wait(int socket, short events, absl::Time until) {
  for (;;) {
    pollfd wait = {socket, events, 0};
    const int64_t left = absl::ToInt64Milliseconds(until - absl::Now());
    if (left < 0) return false;
    const int ready = poll(&wait, 1, static_cast<int>(left + 1));
    if (ready > 0) return true;
    if (ready == 0 || errno != EINTR) return false;
  }
}

// One connection's bytes, with TLS or without.
class Stream {
 public:
  Stream(int socket, absl::Time until) : socket_(socket), until_(until) {}

  // Empty, or what is wrong.
  std::string StartTls(const std::string& host) {
    context_.reset(SSL_CTX_new(TLS_client_method()));
    if (context_ != nullptr) tls_.reset(SSL_new(context_.get()));
    if (tls_ == nullptr || SSL_set_fd(tls_.get(), socket_) != 1) return "OpenSSL is out of memory";
    // Jetty's trust store is Java's, so that only it can judge the certificate.
    SSL_set_verify(tls_.get(), SSL_VERIFY_NONE, nullptr);
    // Refused for an address, which needs none.
    if (SSL_set_tlsext_host_name(tls_.get(), host.c_str()) != 1) ERR_clear_error();
    for (;;) {
      const int result = SSL_connect(tls_.get());
      if (result == 1) return "";
      if (std::string error = Retry(result); !error.empty()) return absl::StrCat("TLS: ", error);
    }
  }

  // Bytes, or 0 and `*error`.
  std::size_t Read(char* buffer, std::size_t size, std::string* error) {
    for (;;) {
      ERR_clear_error();
      const auto got =
          tls_ != nullptr ? SSL_read(tls_.get(), buffer, static_cast<int>(size)) : recv(socket_, buffer, size, 0);
      if (got > 0) return static_cast<std::size_t>(got);
      *error = tls_ != nullptr ? Retry(static_cast<int>(got)) : RetrySocket(got, POLLIN);
      if (!error->empty()) return 0;
    }
  }

  std::string Write(absl::string_view text) {
    while (!text.empty()) {
      ERR_clear_error();
      const auto put = tls_ != nullptr ? SSL_write(tls_.get(), text.data(), static_cast<int>(text.size()))
                                       : send(socket_, text.data(), text.size(), MSG_NOSIGNAL);
      if (put > 0) {
        text.remove_prefix(static_cast<std::size_t>(put));
        continue;
      }
      std::string error = tls_ != nullptr ? Retry(static_cast<int>(put)) : RetrySocket(put, POLLOUT);
      if (!error.empty()) return error;
    }
    return "";
  }

 private:
  struct Free {
    void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
    void operator()(SSL* tls) const { SSL_free(tls); }
  };

  // Empty: try again.
  std::string Retry(int result) {
    const int error = SSL_get_error(tls_.get(), result);
    if (error == SSL_ERROR_WANT_READ) return Wait(socket_, POLLIN, until_) ? "" : kSilent;
    if (error == SSL_ERROR_WANT_WRITE) return Wait(socket_, POLLOUT, until_) ? "" : kSilent;
    const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
    return reason != nullptr ? reason : "the connection was closed";
  }

  std::string RetrySocket(ssize_t result, short events) const {
    if (result == 0) return "closed the connection without an answer";
    if (errno == EINTR) return "";
    if (errno != EAGAIN) return std::strerror(errno);
    return Wait(socket_, events, until_) ? "" : kSilent;
  }

  const int socket_;
  const absl::Time until_;
  std::unique_ptr<SSL_CTX, Free> context_;
  std::unique_ptr<SSL, Free> tls_;
};

// The text comes from outside.
std::string Shown(absl::string_view text) {
  std::string shown(text.substr(0, std::min<std::size_t>(text.size(), 80)));
  for (char& c : shown) {
    if (!absl::ascii_isprint(c)) c = '?';
  }
  return shown;
}

std::string Ping(Stream* stream) {
  if (std::string error = stream->Write(kPing); !error.empty()) return error;
  std::string answer;
  while (answer.find('\n') == std::string::npos && answer.size() < kMaxAnswer) {
    char buffer[kMaxAnswer];
    std::string error;
    const std::size_t got = stream->Read(buffer, sizeof buffer, &error);
    if (got == 0) return error;
    answer.append(buffer, got);
  }
  const absl::string_view line = absl::StripAsciiWhitespace(absl::string_view(answer).substr(0, answer.find('\n')));
  if (line == "+PONG" || absl::StartsWith(line, "-NOAUTH") || absl::StartsWith(line, "-NOPERM")) return "";
  return absl::StrCat("answered PING with \"", Shown(line), "\"");
}

// TLS where the address says so, then PING where it is Redis, over a connected non-blocking socket, which stays the
// caller's. Empty: it answered. Otherwise one line that says what it did instead. Any thread.
std::string TalkToStore(int socket, const StoreAddress& address, absl::Time until) {
  Stream stream(socket, until);
  if (address.tls) {
    if (std::string error = stream.StartTls(address.host); !error.empty()) return error;
  }
  return address.kind == "redis" ? Ping(&stream) : "";
}

constexpr std::size_t kMaxAddresses = 16;

v1::StoreFact Failed(v1::StoreFact fact, absl::string_view why) {
  fact.set_reachable(v1::ANSWER_NO);
  fact.set_error(std::string(why));
  return fact;
}

// A name server may take its time: this runs on the store's own thread, which is given up at the deadline.
std::vector<sockaddr_storage> Resolve(const StoreAddress& address, std::string* error) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int result = getaddrinfo(address.host.c_str(), absl::StrCat(address.port).c_str(), &hints, &found);
  if (result != 0) {
    *error =
        absl::StrCat("its name cannot be resolved: ", result == EAI_SYSTEM ? strerror(errno) : gai_strerror(result));
    return {};
  }
  std::vector<sockaddr_storage> addresses;
  for (const addrinfo* one = found; one != nullptr && addresses.size() < kMaxAddresses; one = one->ai_next) {
    sockaddr_storage storage = {};
    memcpy(&storage, one->ai_addr, std::min<std::size_t>(one->ai_addrlen, sizeof storage));
    addresses.push_back(storage);
  }
  freeaddrinfo(found);
  return addresses;
}

// Begins to connect. Negative: failed, with the reason in errno.
int Begin(const sockaddr_storage& to, bool hold_back) {
  const int fd = socket(to.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return -1;
  if (hold_back) {
    // The last step of the handshake waits, and the reset comes instead of it: the server's program never hears of it.
    const int off = 0;
    const linger reset = {1, 0};
    setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof off);
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  }
  const socklen_t size = to.ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  if (connect(fd, reinterpret_cast<const sockaddr*>(&to), size) == 0 || errno == EINPROGRESS) return fd;
  const int error = errno;
  close(fd);
  errno = error;
  return -1;
}

// All at once; the first that is connected. `*error` is the last failure's where none is.
UniqueFd ConnectAny(const std::vector<sockaddr_storage>& addresses, bool hold_back, absl::Time until,
                    std::string* error) {
  std::vector<UniqueFd> sockets(addresses.size());
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    sockets[i] = UniqueFd(Begin(addresses[i], hold_back));
    if (!sockets[i].ok()) *error = strerror(errno);
  }
  for (;;) {
    std::vector<pollfd> waits;
    for (const UniqueFd& socket : sockets) {
      if (socket.ok()) waits.push_back({socket.get(), POLLOUT, 0});
    }
    if (waits.empty()) return UniqueFd();
    const int64_t left = absl::ToInt64Milliseconds(until - absl::Now());
    const int ready = left < 0 ? 0 : poll(waits.data(), waits.size(), static_cast<int>(left + 1));
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) {
      *error = "does not answer";
      return UniqueFd();
    }
    for (const pollfd& wait : waits) {
      if (wait.revents == 0) continue;
      const auto socket =
          std::find_if(sockets.begin(), sockets.end(), [&](const UniqueFd& s) { return s.get() == wait.fd; });
      int failure = 0;
      socklen_t size = sizeof failure;
      getsockopt(wait.fd, SOL_SOCKET, SO_ERROR, &failure, &size);
      if (failure == 0) return std::move(*socket);
      *error = strerror(failure);
      *socket = UniqueFd();
    }
  }
}

v1::StoreFact AskServer(const StoreAddress& address, v1::StoreFact fact, absl::Time until) {
  std::string error;
  const std::vector<sockaddr_storage> addresses = Resolve(address, &error);
  if (!error.empty()) return Failed(std::move(fact), error);
  const bool talks = address.tls || address.kind == "redis";
  const absl::Time start = absl::Now();
  const UniqueFd socket = ConnectAny(addresses, !talks, until, &error);
  if (!socket.ok()) return Failed(std::move(fact), error);
  if (talks) error = TalkToStore(socket.get(), address, until);
  if (!error.empty()) return Failed(std::move(fact), error);
  fact.set_reachable(v1::ANSWER_YES);
  fact.set_latency_us(static_cast<uint32_t>(absl::ToInt64Microseconds(absl::Now() - start)));
  return fact;
}

v1::StoreFact AskDirectory(const StoreAddress& address, v1::StoreFact fact) {
  const absl::Time start = absl::Now();
  const int fd = open(address.directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return Failed(std::move(fact), strerror(errno));
  close(fd);
  fact.set_reachable(v1::ANSWER_YES);
  fact.set_latency_us(static_cast<uint32_t>(absl::ToInt64Microseconds(absl::Now() - start)));
  return fact;
}

// On a thread of its own that nobody waits for. False: the system has none left.
bool Start(std::function<void()> run) {
  try {
    std::thread([run = std::move(run)] {
      // A store that hangs up while it is written to must not end the program.
      sigset_t signals;
      sigemptyset(&signals);
      sigaddset(&signals, SIGPIPE);
      pthread_sigmask(SIG_BLOCK, &signals, nullptr);
      run();
    }).detach();
  } catch (const std::system_error&) {
    return false;
  }
  return true;
}

}  // namespace

std::vector<v1::StoreFact> ReachStores(const std::vector<StoreAddress>& addresses, absl::Duration deadline) {
  // A little earlier than all is given up, so that a connection that does not come says so itself.
  const absl::Time until = absl::Now() + deadline * 0.95;
  std::vector<v1::StoreFact> facts;
  std::map<std::size_t, std::future<v1::StoreFact>> answers;  // by their place among the facts
  for (const StoreAddress& address : addresses) {
    v1::StoreFact& fact = facts.emplace_back();
    fact.set_address(StoreAddressText(address));
    fact.set_kind(address.kind);
    fact.set_error(address.error);
    if (!address.error.empty() || fact.address().empty()) continue;
    // The task outlives whoever waits, for the sake of a thread that comes too late.
    const auto ask = std::make_shared<std::packaged_task<v1::StoreFact()>>([address, fact, until] {
      return address.directory.empty() ? AskServer(address, fact, until) : AskDirectory(address, fact);
    });
    std::future<v1::StoreFact> answer = ask->get_future();
    if (Start([ask] { (*ask)(); })) {
      answers[facts.size() - 1] = std::move(answer);
    } else {
      fact.set_error("the agent could not start a thread for this check");
    }
  }
  const auto end = std::chrono::steady_clock::now() + absl::ToChronoMilliseconds(deadline);
  for (auto& [i, answer] : answers) {
    facts[i] = answer.wait_until(end) == std::future_status::ready ? answer.get() : Failed(facts[i], "does not answer");
  }
  return facts;
}

}  // namespace jettyfleet
