// Follows the record of this host's maintenance tasks, whoever writes it, and what says that a reboot is due.
#ifndef JETTYFLEET_AGENT_ACT_MAINTAIN_MAINTENANCE_WATCH_H_
#define JETTYFLEET_AGENT_ACT_MAINTAIN_MAINTENANCE_WATCH_H_

#include <systemd/sd-event.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "agent/act/maintain/reboot_due.h"
#include "agent/act/maintain/record.h"
#include "agent/loop.h"
#include "common/clock.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Owned by the Agent; loop thread only. Changes nothing.
class MaintenanceWatch {
 public:
  struct Paths {
    std::string state_dir;
    RebootSigns reboot;
  };

  // `on_change` gets what has changed, never from inside a call.
  MaintenanceWatch(Loop& loop, const Clock& clock, Paths paths, std::function<void(const v1::HostChange&)> on_change);

  void Start();
  // Adds what is known now.
  void AddTo(v1::HostReport* report) const;

 private:
  static int OnFile(sd_event_source* source, const inotify_event* event, void* watch);
  void Look();
  void ReadRecord();
  v1::PatchFact ReadPatches() const;

  Loop& loop_;
  const Clock& clock_;
  const Paths paths_;
  const MaintenanceFiles files_;
  const std::function<void(const v1::HostChange&)> on_change_;
  v1::MaintenanceFact maintenance_;
  v1::PatchFact patches_;
  std::optional<std::string> reboot_reason_;
  EventSource source_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_MAINTAIN_MAINTENANCE_WATCH_H_
