// What an action may reach: programs, and HAProxy's admin socket, within the action's time.
#ifndef JETTYFLEET_AGENT_ACT_TOOLS_H_
#define JETTYFLEET_AGENT_ACT_TOOLS_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "agent/act/task.h"
#include "agent/driver/driver.h"
#include "agent/haproxy/admin_socket.h"
#include "agent/process.h"
#include "common/clock.h"
#include "common/file.h"

namespace jettyfleet {

// One for each action, owned by whoever runs it; loop thread only.
class Tools {
 public:
  // `haproxy` may be null: this host has none. `until` is on `clock`'s monotonic scale.
  Tools(ProcessRunner& processes, AdminSocket* haproxy, const Clock& clock, absl::Duration until,
        DriverDirectories drivers = {})
      : processes_(processes), haproxy_(haproxy), clock_(clock), until_(until), drivers_(std::move(drivers)) {}

  // Once the action's time is over nothing is run and the status is DeadlineExceeded.
  Task<CommandResult> Run(std::vector<std::string> argv);
  // This replaces the command's limits with those of the action.
  Task<CommandResult> RunWithinAction(Command command);
  Task<absl::StatusOr<std::string>> AskHaproxy(std::string command);

  bool has_haproxy() const { return haproxy_ != nullptr; }
  const DriverDirectories& drivers() const { return drivers_; }
  const Clock& clock() const { return clock_; }

 private:
  absl::Duration Remaining() const { return until_ - clock_.MonotonicNow(); }

  ProcessRunner& processes_;
  AdminSocket* const haproxy_;
  const Clock& clock_;
  const absl::Duration until_;
  const DriverDirectories drivers_;
};

// A private file that an action hands to a program. Removed however the action ends, also when the agent stops in the
// middle of it.
class ScratchFile {
 public:
  explicit ScratchFile(std::string path) : path_(std::move(path)) {}
  ~ScratchFile() { RemoveFile(path_).IgnoreError(); }
  ScratchFile(const ScratchFile&) = delete;
  ScratchFile& operator=(const ScratchFile&) = delete;

  absl::Status Write(absl::string_view content) const { return ReplaceFile(path_, content); }
  void Swap(ScratchFile& other) { path_.swap(other.path_); }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_TOOLS_H_
