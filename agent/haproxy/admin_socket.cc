#include "agent/haproxy/admin_socket.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/text.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kCommandLimitBytes = 4096;

absl::Status CheckCommand(const std::string& command) {
  if (command.empty() || command.size() > kCommandLimitBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("the HAProxy command has ", command.size(), " bytes; 1 to ", kCommandLimitBytes, " are allowed"));
  }
  const bool plain =
      std::none_of(command.begin(), command.end(), [](char c) { return absl::ascii_iscntrl(c) || c == ';'; });
  if (!plain) return absl::InvalidArgumentError("an HAProxy command must not contain ';' or a control character");
  return absl::OkStatus();
}

// srv_admin_state of HAProxy's management guide: forced maintenance, forced drain. 0x04 only says that the
// configuration disables the server, and stays when it is made ready (seen on 2.6).
constexpr int kForcedMaint = 0x01;
constexpr int kForcedDrain = 0x08;
constexpr int kInheritedDrain = 0x10;
constexpr uint32_t kMostWeight = 256;  // HAProxy's own limit
// srv_check_state: a check is configured and goes on.
constexpr int kCheckEnabled = 0x04;
constexpr int kCheckPaused = 0x08;
// srv_op_state: up, and up with a slow start. 0 is down, and 3 "stopping": no new clients.
constexpr int kStarting = 1;
constexpr int kRunning = 2;

}  // namespace

// One command on one connection. Owned by the AdminSocket; ends by calling `done` and removing itself.
class AdminSocket::Exchange {
 public:
  Exchange(AdminSocket& owner, std::string command, std::function<void(absl::StatusOr<std::string>)> done)
      : owner_(owner), unsent_(std::move(command)), done_(std::move(done)) {}

  void Begin(absl::Duration timeout) {
    if (const absl::Status status = CheckCommand(unsent_); !status.ok()) return EndLater(status);
    unsent_ += '\n';
    if (const absl::Status status = Connect(); !status.ok()) return EndLater(status);
    timer_ = owner_.loop_.After(timeout, [this, timeout] {
      End(absl::DeadlineExceededError(
          absl::StrCat("HAProxy at ", owner_.path_, " did not answer within ", absl::FormatDuration(timeout))));
    });
  }

 private:
  absl::Status Broken(const char* what, int error) {
    return absl::UnavailableError(
        absl::StrCat("HAProxy's admin socket ", owner_.path_, ": ", what, ": ", std::strerror(error)));
  }

  absl::Status Connect() {
    sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    if (owner_.path_.empty() || owner_.path_.size() >= sizeof address.sun_path) {
      return absl::UnavailableError(absl::StrCat("HAProxy's admin socket path '", owner_.path_, "' must have 1 to ",
                                                 sizeof address.sun_path - 1, " bytes"));
    }
    std::memcpy(address.sun_path, owner_.path_.data(), owner_.path_.size());
    fd_ = UniqueFd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!fd_.ok()) return Broken("socket", errno);
    // A Unix stream connects at once or not at all; EAGAIN is a full backlog.
    if (connect(fd_.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) < 0) return Broken("connect", errno);
    const int added =
        sd_event_add_io(owner_.loop_.event(), source_.place(), fd_.get(), EPOLLIN | EPOLLOUT, &Exchange::OnReady, this);
    if (added < 0) return Broken("watch", -added);
    return absl::OkStatus();
  }

  static int OnReady(sd_event_source*, int, uint32_t events, void* exchange) {
    static_cast<Exchange*>(exchange)->OnEvents(events);
    return 0;
  }

  void OnEvents(uint32_t events) {
    if ((events & EPOLLOUT) != 0 && !unsent_.empty()) {
      if (const absl::Status sent = Send(); !sent.ok()) return End(sent);
    }
    if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) Receive();
  }

  absl::Status Send() {
    const ssize_t sent = send(fd_.get(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
    if (sent < 0) return errno == EAGAIN || errno == EINTR ? absl::OkStatus() : Broken("write", errno);
    unsent_.erase(0, static_cast<std::size_t>(sent));
    if (unsent_.empty()) sd_event_source_set_io_events(source_.get(), EPOLLIN);
    return absl::OkStatus();
  }

  void Receive() {
    char buffer[16384];
    const ssize_t got = recv(fd_.get(), buffer, sizeof buffer, 0);
    if (got < 0) {
      if (errno == EAGAIN || errno == EINTR) return;
      return End(Broken("read", errno));
    }
    if (got == 0) {
      // HAProxy ends every answer with an empty line, and then closes: without that the answer was cut short.
      if (answer_ != "\n" && !absl::EndsWith(answer_, "\n\n")) {
        return End(
            absl::UnavailableError(absl::StrCat("HAProxy at ", owner_.path_, " closed the connection mid-response")));
      }
      return End(std::move(answer_));
    }
    if (answer_.size() + static_cast<std::size_t>(got) > kAdminAnswerLimitBytes) {
      return End(absl::ResourceExhaustedError(
          absl::StrCat("HAProxy at ", owner_.path_, " sent more than ", kAdminAnswerLimitBytes, " bytes")));
    }
    answer_.append(buffer, static_cast<std::size_t>(got));
  }

  void EndLater(absl::Status status) {
    timer_ = owner_.loop_.After(absl::ZeroDuration(), [this, status = std::move(status)] { End(status); });
  }

  void End(absl::StatusOr<std::string> result) {
    const auto done = std::move(done_);
    owner_.Remove(this);  // deletes this
    done(std::move(result));
  }

  AdminSocket& owner_;
  std::string unsent_;
  std::string answer_;
  std::function<void(absl::StatusOr<std::string>)> done_;
  UniqueFd fd_;
  EventSource source_;
  std::unique_ptr<Timer> timer_;
};

AdminSocket::AdminSocket(Loop& loop, std::string path) : loop_(loop), path_(std::move(path)) {}

AdminSocket::~AdminSocket() = default;

void AdminSocket::Ask(std::string command, absl::Duration timeout,
                      std::function<void(absl::StatusOr<std::string>)> done) {
  exchanges_.push_back(std::make_unique<Exchange>(*this, std::move(command), std::move(done)));
  exchanges_.back()->Begin(timeout);
}

void AdminSocket::Remove(Exchange* exchange) {
  exchanges_.remove_if([exchange](const std::unique_ptr<Exchange>& held) { return held.get() == exchange; });
}

absl::Status CheckOneProcess(absl::string_view info) {
  bool has_version = false;
  for (absl::string_view line : absl::StrSplit(info, '\n')) {
    has_version = has_version || absl::StartsWith(line, "Version: ");
    if (!absl::ConsumePrefix(&line, "Nbproc: ")) continue;
    uint32_t processes = 0;
    if (!absl::SimpleAtoi(absl::StripAsciiWhitespace(line), &processes)) {
      return absl::InvalidArgumentError("HAProxy's 'show info' has an invalid Nbproc");
    }
    if (processes <= 1) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("HAProxy runs ", processes,
                     " processes (nbproc), each with its own server states, but its admin socket reaches only one of "
                     "them; use one process with threads (nbthread)"));
  }
  // HAProxy may say no more of what it has no more.
  return has_version ? absl::OkStatus() : absl::InvalidArgumentError("HAProxy's 'show info' has no version");
}

pid_t AnsweringProcess(absl::string_view info) {
  for (absl::string_view line : absl::StrSplit(info, '\n')) {
    pid_t pid = 0;
    if (absl::ConsumePrefix(&line, "Pid: ") && absl::SimpleAtoi(line, &pid) && pid > 0) return pid;
  }
  return 0;
}

absl::StatusOr<LbServerState> ParseServerState(absl::string_view answer, const std::string& backend,
                                               const std::string& server) {
  if (absl::StartsWith(answer, "Can't find backend")) {
    return absl::NotFoundError(absl::StrCat("HAProxy has no backend ", backend));
  }
  const std::vector<absl::string_view> lines = absl::StrSplit(answer, '\n', absl::SkipWhitespace());
  if (lines.size() < 2 || lines[0] != "1" || !absl::StartsWith(lines[1], "# ")) {
    return absl::InvalidArgumentError(absl::StrCat("HAProxy's server states are not in format 1: ", OneLine(answer)));
  }
  const std::vector<absl::string_view> columns = absl::StrSplit(lines[1].substr(2), ' ', absl::SkipEmpty());
  const auto index_of = [&columns](absl::string_view name) {
    return static_cast<std::size_t>(std::find(columns.begin(), columns.end(), name) - columns.begin());
  };
  const std::size_t backend_at = index_of("be_name");
  const std::size_t server_at = index_of("srv_name");
  const std::size_t state_at = index_of("srv_admin_state");
  const std::size_t weight_at = index_of("srv_uweight");
  const std::size_t configured_at = index_of("srv_iweight");
  const std::size_t address_at = index_of("srv_addr");
  const std::size_t port_at = index_of("srv_port");
  const std::size_t check_at = index_of("srv_check_state");
  const std::size_t operation_at = index_of("srv_op_state");
  absl::StatusOr<LbServerState> found =
      absl::NotFoundError(absl::StrCat("HAProxy's backend ", backend, " has no server ", server));
  bool has_others = false;
  bool others_serve = false;
  for (std::size_t i = 2; i < lines.size(); ++i) {
    const std::vector<absl::string_view> fields = absl::StrSplit(lines[i], ' ', absl::SkipEmpty());
    if (fields.size() <= std::max({backend_at, server_at, state_at, weight_at, configured_at, address_at, port_at})) {
      continue;
    }
    if (fields[backend_at] != backend) continue;
    int flags = 0;
    int check = 0;
    int operation = 0;
    const bool is_told = std::max(check_at, operation_at) < fields.size() &&
                         absl::SimpleAtoi(fields[check_at], &check) &&
                         absl::SimpleAtoi(fields[operation_at], &operation);
    const bool is_up = is_told && (operation == kStarting || operation == kRunning);
    const bool has_flags = absl::SimpleAtoi(fields[state_at], &flags);
    if (fields[server_at] != server) {
      has_others = true;
      others_serve = others_serve || (is_up && has_flags && (flags & (kForcedDrain | kInheritedDrain)) == 0);
      continue;
    }
    LbServerState state;
    if (!has_flags || !absl::SimpleAtoi(fields[weight_at], &state.weight) ||
        !absl::SimpleAtoi(fields[configured_at], &state.configured_weight) ||
        !absl::SimpleAtoi(fields[port_at], &state.port) || state.weight > kMostWeight ||
        state.configured_weight > kMostWeight || state.port > 65535) {
      return absl::InvalidArgumentError(
          absl::StrCat("HAProxy's server state, weight or port is not a valid number: ", OneLine(lines[i])));
    }
    state.address = std::string(fields[address_at]);
    // In maint checks rest, and begin again with its end.
    const bool rests = (check & kCheckPaused) != 0 && (flags & kForcedMaint) == 0;
    state.is_checked = is_told && (check & kCheckEnabled) != 0 && !rests;
    state.is_up = is_up;
    state.admin = (flags & kForcedMaint) != 0   ? v1::LbServerFact::ADMIN_STATE_MAINT
                  : (flags & kForcedDrain) != 0 ? v1::LbServerFact::ADMIN_STATE_DRAIN
                                                : v1::LbServerFact::ADMIN_STATE_READY;
    found = std::move(state);
  }
  if (!found.ok()) return found;
  found->has_others = has_others;
  found->others_serve = others_serve;
  return found;
}

}  // namespace jettyfleet
