#include "agent/act/tools.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

// No single answer of HAProxy takes longer unless it hangs.
constexpr absl::Duration kHaproxyTimeout = absl::Seconds(5);
// The CIB of 32 nodes with 500 resources has some 10 MiB.
constexpr std::size_t kOutputLimitBytes = 64 << 20;

}  // namespace

Task<CommandResult> Tools::Run(std::vector<std::string> argv) {
  Command command;
  command.argv = std::move(argv);
  return RunWithinAction(std::move(command));
}

Task<CommandResult> Tools::RunWithinAction(Command command) {
  command.timeout = Remaining();
  command.output_limit_bytes = kOutputLimitBytes;
  if (command.timeout <= absl::ZeroDuration()) {
    CommandResult late;
    late.status = absl::DeadlineExceededError(
        absl::StrCat("the action timed out before ", command.argv[0], " could be run"));
    co_return late;
  }
  CallbackAwaiter<CommandResult> ended([this, &command](std::function<void(CommandResult)> done) {
    processes_.Run(std::move(command), std::move(done));
  });
  co_return co_await ended;
}

Task<absl::StatusOr<std::string>> Tools::AskHaproxy(std::string command) {
  if (haproxy_ == nullptr) co_return absl::FailedPreconditionError("this host's agent has no HAProxy admin socket");
  const absl::Duration timeout = std::min(Remaining(), kHaproxyTimeout);
  if (timeout <= absl::ZeroDuration()) {
    co_return absl::DeadlineExceededError("the action timed out before HAProxy could be asked");
  }
  CallbackAwaiter<absl::StatusOr<std::string>> answered([&](std::function<void(absl::StatusOr<std::string>)> done) {
    haproxy_->Ask(std::move(command), timeout, std::move(done));
  });
  co_return co_await answered;
}

}  // namespace jettyfleet
