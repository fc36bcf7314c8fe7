#include "agent/process_runner.h"

#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <list>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "agent/unit_output.h"
#include "common/log.h"
#include "common/run_command.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

// SIGKILL is not instant, and a process that hangs in the kernel does not die at all: `done` waits no longer than this.
constexpr absl::Duration kKillGrace = absl::Seconds(1);

constexpr int kDrainTurns = 64;
constexpr absl::Duration kTrimInterval = absl::Milliseconds(50);

// What comes through one pipe from a child. Owned by whoever started it; loop thread only.
class ChildOutput {
 public:
  // Returns 0 or an errno. On 0 `*write_end` is the child's side, to be closed here once the child has it.
  int Open(sd_event* event, const Command& command, UniqueFd* write_end) {
    limit_bytes_ = command.output_limit_bytes;
    keep_tail_ = command.keep_tail;
    if (const int error = OpenPipe(&fd_, write_end); error != 0) return error;
    return std::max(0, -sd_event_add_io(event, source_.place(), fd_.get(), EPOLLIN, &ChildOutput::OnReadable, this));
  }

  // Takes what is there without waiting for more, then stops. A pipe holds little, so this ends soon even where a
  // process that left the group goes on writing.
  void Drain() {
    for (int turn = 0; turn < kDrainTurns && source_.get() != nullptr && ReadOnce(); ++turn) {
    }
    source_.Stop();
  }

  bool overflowed() const { return overflowed_; }
  std::string TakeText() { return std::move(text_); }

 private:
  // One buffer a turn of the loop, so that a child that never stops writing starves nobody.
  static int OnReadable(sd_event_source*, int, uint32_t, void* output) {
    static_cast<ChildOutput*>(output)->ReadOnce();
    return 0;
  }

  // False: nothing there now.
  bool ReadOnce() {
    char buffer[65536];
    const ssize_t got = read(fd_.get(), buffer, sizeof buffer);
    if (got < 0 && errno == EINTR) return true;
    if (got < 0 && errno == EAGAIN) return false;
    if (got <= 0) {
      source_.Stop();
      return false;
    }
    const std::size_t size = static_cast<std::size_t>(got);
    if (keep_tail_) {
      text_.append(buffer, size);
      text_.erase(0, text_.size() - std::min(text_.size(), limit_bytes_));
      return true;
    }
    const std::size_t keep = std::min(size, limit_bytes_ - text_.size());
    text_.append(buffer, keep);
    overflowed_ = overflowed_ || keep < size;
    return true;
  }

  UniqueFd fd_;
  EventSource source_;
  std::size_t limit_bytes_ = 0;
  bool keep_tail_ = false;
  std::string text_;
  bool overflowed_ = false;
};

class Runner;

// One command from its start until it is reaped. Owned by the Runner.
class Child {
 public:
  Child(Runner& owner, Loop& loop, Command command, std::function<void(CommandResult)> done)
      : owner_(owner), loop_(loop), command_(std::move(command)), done_(std::move(done)) {}
  ~Child();

  void Begin();

 private:
  // An empty message: it runs.
  std::string Start();
  static int OnExitEvent(sd_event_source*, int, uint32_t, void* child) {
    static_cast<Child*>(child)->OnExit();
    return 0;
  }
  void OnDeadline();
  void KeepUnitOutputSmall();
  void OnExit();
  void Report(absl::Status status);
  absl::Status Overflow() const;

  Runner& owner_;
  Loop& loop_;
  const Command command_;
  std::function<void(CommandResult)> done_;  // empty once it was called
  CommandResult result_;
  pid_t pid_ = -1;  // until reaped
  UniqueFd pidfd_;
  EventSource exit_source_;
  ChildOutput out_;
  ChildOutput err_;
  UnitOutput unit_out_;
  UnitOutput unit_err_;
  std::unique_ptr<Timer> trim_timer_;
  bool killed_ = false;
  std::unique_ptr<Timer> timer_;
};

class Runner final : public ProcessRunner {
 public:
  explicit Runner(Loop& loop) : loop_(loop) {}

  void Run(Command command, std::function<void(CommandResult)> done) override {
    children_.push_back(std::make_unique<Child>(*this, loop_, std::move(command), std::move(done)));
    children_.back()->Begin();
  }

  // Deletes `child`.
  void Remove(Child* child) {
    children_.remove_if([child](const std::unique_ptr<Child>& held) { return held.get() == child; });
  }

 private:
  Loop& loop_;
  std::list<std::unique_ptr<Child>> children_;
};

Child::~Child() {
  if (pid_ < 0) return;
  kill(-pid_, SIGKILL);
  // Reap it, but do not hang on a process that hangs in the kernel.
  pollfd waiting = {.fd = pidfd_.get(), .events = POLLIN, .revents = 0};
  if (!pidfd_.ok() || poll(&waiting, 1, static_cast<int>(absl::ToInt64Milliseconds(kKillGrace))) > 0) {
    waitpid(pid_, nullptr, 0);
  }
}

void Child::Begin() {
  const std::string problem = Start();
  if (problem.empty()) {
    timer_ = loop_.After(command_.timeout, [this] { OnDeadline(); });
    if (!command_.unit_out_path.empty() || !command_.unit_err_path.empty()) KeepUnitOutputSmall();
    return;
  }
  const std::string name = command_.argv.empty() ? "(no program)" : command_.argv[0];
  result_.status = absl::UnavailableError(absl::StrCat("cannot run ", name, ": ", problem));
  timer_ = loop_.After(absl::ZeroDuration(), [this] {
    const auto done = std::move(done_);
    CommandResult result = std::move(result_);
    owner_.Remove(this);
    done(std::move(result));
  });
}

std::string Child::Start() {
  if (command_.argv.empty()) return "its argv is empty";
  const std::string program = FindProgram(command_.argv[0]);
  if (program.empty()) return "no such program in /usr/sbin, /usr/bin, /sbin, /bin; install its package";
  absl::Status created;
  if (!command_.unit_out_path.empty())
    created.Update(unit_out_.Create(command_.unit_out_path, command_.output_limit_bytes));
  if (!command_.unit_err_path.empty())
    created.Update(unit_err_.Create(command_.unit_err_path, command_.output_limit_bytes));
  if (!created.ok()) return std::string(created.message());
  UniqueFd out_end;
  UniqueFd err_end;
  int error = out_.Open(loop_.event(), command_, &out_end);
  if (error == 0 && !command_.keep_tail) error = err_.Open(loop_.event(), command_, &err_end);
  const ChildSide side = {.out = out_end.get(), .err = command_.keep_tail ? out_end.get() : err_end.get()};
  if (error == 0) error = SpawnInOwnGroup(program, command_.argv, side, &pid_);
  if (error != 0) {
    pid_ = -1;
    return std::strerror(error);
  }
  // Not yet reaped, so the id is still this child's.
  // Not pidfd_open(2): glibc 2.36 declares it without C linkage.
  pidfd_ = UniqueFd(static_cast<int>(syscall(SYS_pidfd_open, pid_, 0)));
  if (!pidfd_.ok()) return absl::StrCat("pidfd_open: ", std::strerror(errno));
  error = -sd_event_add_io(loop_.event(), exit_source_.place(), pidfd_.get(), EPOLLIN, &Child::OnExitEvent, this);
  if (error > 0) return absl::StrCat("sd_event_add_io: ", std::strerror(error));
  return "";
}

void Child::KeepUnitOutputSmall() {
  unit_out_.Trim();
  unit_err_.Trim();
  trim_timer_ = loop_.After(kTrimInterval, [this] { KeepUnitOutputSmall(); });
}

void Child::OnDeadline() {
  killed_ = true;
  kill(-pid_, SIGKILL);
  timer_ = loop_.After(kKillGrace, [this] {
    LogWarning(
        absl::StrCat(command_.argv[0], " (process ", pid_, ") did not exit after SIGKILL; no longer waiting for it"));
    Report(absl::DeadlineExceededError(absl::StrCat(command_.argv[0], " did not end within ",
                                                    absl::FormatDuration(command_.timeout), " and cannot be killed")));
  });
}

void Child::OnExit() {
  // Before it is reaped: while the zombie holds the id, the group's id cannot be another's.
  kill(-pid_, SIGKILL);
  siginfo_t info = {};
  if (waitid(P_PIDFD, static_cast<id_t>(pidfd_.get()), &info, WEXITED) < 0) {
    LogError(absl::StrCat("waitid: ", std::strerror(errno)));
  }
  pid_ = -1;
  result_.exit_code = info.si_code == CLD_EXITED ? info.si_status : -1;
  result_.signal = info.si_code == CLD_EXITED ? 0 : info.si_status;
  std::unique_ptr<Timer> timer = std::move(timer_);
  if (done_ != nullptr) {
    Report(killed_
               ? absl::DeadlineExceededError(absl::StrCat(command_.argv[0], " did not end within ",
                                                          absl::FormatDuration(command_.timeout), " and was killed"))
               : absl::OkStatus());
    return;
  }
  owner_.Remove(this);
}

void Child::Report(absl::Status status) {
  out_.Drain();
  err_.Drain();
  if (status.ok()) status = Overflow();
  result_.status = std::move(status);
  result_.out = out_.TakeText() + unit_out_.ReadTail();
  result_.err = err_.TakeText() + unit_err_.ReadTail();
  const auto done = std::move(done_);
  done_ = nullptr;
  CommandResult result = std::move(result_);
  if (pid_ < 0) owner_.Remove(this);
  done(std::move(result));
}

absl::Status Child::Overflow() const {
  const bool has_unit_overflowed = !command_.keep_tail && (unit_out_.IsOverLimit() || unit_err_.IsOverLimit());
  if (!out_.overflowed() && !err_.overflowed() && !has_unit_overflowed) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat(command_.argv[0], " printed more than ", command_.output_limit_bytes, " bytes"));
}

}  // namespace

std::unique_ptr<ProcessRunner> CreateProcessRunner(Loop& loop) { return std::make_unique<Runner>(loop); }

}  // namespace jettyfleet
