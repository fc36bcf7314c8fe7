// A unit that is about to be broken: what systemd says of it, and the processes of its control group.
#ifndef JETTYFLEET_AGENT_ACT_FAULT_CONTROL_GROUP_H_
#define JETTYFLEET_AGENT_ACT_FAULT_CONTROL_GROUP_H_

#include <sys/types.h>

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "agent/act/fault/host_paths.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"

namespace jettyfleet {

// What systemd says of a unit that is about to be broken.

struct UnitCondition {
  std::string active_state;   // "active", "inactive", ...
  pid_t main_process = 0;     // 0: none
  std::string control_group;  // "/system.slice/jetty9.service"; empty: none
  // How long systemd waits for it to stop (TimeoutStopSec): a day at most. nullopt: not known.
  std::optional<absl::Duration> stop_timeout;
};

// One for each unit (without ".service"), in their order, from one question to systemd. Unavailable: it could not be
// asked, or its answer makes no sense.
Task<std::vector<absl::StatusOr<UnitCondition>>> ReadUnitStates(Tools& tools, std::vector<std::string> units);

// The same, of a unit that runs: active, with a control group. FailedPrecondition: it does not.
Task<absl::StatusOr<UnitCondition>> ReadRunningUnit(Tools& tools, std::string unit);

// A service's group as systemd names it: "/system.slice/jetty9.service", of bounded length and leading nowhere else.
bool IsServiceGroup(absl::string_view name);

// A value; loop thread only. Nothing is kept between calls: each reads what the kernel shows at that moment.
class ControlGroup {
 public:
  // `name`: of IsServiceGroup.
  ControlGroup(HostPaths paths, std::string name);

  const std::string& name() const { return name_; }

  // Of this group and those below it. NotFound: there is no such group (any more). ResourceExhausted: more than 4096.
  absl::StatusOr<std::set<pid_t>> Processes() const;
  // False too where that cannot be seen.
  bool Has(pid_t process) const;

  // Whether the kernel can freeze it: a group of the unified hierarchy that holds processes and has cgroup.freeze. In a
  // hybrid set-up systemd itself refuses to freeze, but the file is there and works.
  bool HasFreezer() const;
  // Asks for it. NotFound: there is no such group, or none with cgroup.freeze.
  absl::Status SetFrozen(bool frozen) const;
  // Waits, blocking, until the kernel says that every process stands still. DeadlineExceeded: not within `longest`.
  absl::Status AwaitFrozen(absl::Duration longest) const;

 private:
  // Of the group in the unified hierarchy; empty: there is none with this file.
  std::string UnifiedFile(absl::string_view file) const;

  const HostPaths paths_;
  const std::string name_;
};

// Holds on to the process first (pidfd), then asks `still_meant` whether it is the one that is meant, and only then
// signals it. NotFound: it is gone, or is another one. PermissionDenied and others: the kernel said no.
absl::Status SignalProcess(pid_t process, int signal, const std::function<bool()>& still_meant);

// `by_signal`: SIGSTOP to each, where the kernel cannot freeze the group; otherwise cgroup.freeze, and the kernel's
// word for it (blocks for half a second at most). Not OK: some may stand still and some not.
absl::Status StandStill(const ControlGroup& group, bool by_signal);

// By the same means. OK too where they run, or where there is no such group any more.
absl::Status LetRun(const ControlGroup& group, bool by_signal);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_FAULT_CONTROL_GROUP_H_
