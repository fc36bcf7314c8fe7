// Jetty's units, from systemd over D-Bus: by event, with a reconciling re-read.
#ifndef JETTYFLEET_AGENT_OBSERVE_UNIT_OBSERVER_H_
#define JETTYFLEET_AGENT_OBSERVE_UNIT_OBSERVER_H_

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "agent/loop.h"
#include "agent/observe/unit_bus.h"
#include "agent/process.h"
#include "agent/sockets/java_processes.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Owned by HostObserver; loop thread only. Observes jetty*.service among unit files and loaded units, instances of
// templates too, and every unit that it is told of. Without a bus all facts are unknown (no active_state, `error` set)
// until it is back and everything has been read again.
class UnitObserver {
 public:
  // `on_change` gets facts that changed, at once and with the properties that the signal itself carried. What no signal
  // carries (control group, drop-ins, unit file) follows a moment later.
  UnitObserver(Loop& loop, ProcessRunner& processes, UnitBus::Open open_bus,
               std::function<void(v1::HostChange)> on_change);
  UnitObserver(const UnitObserver&) = delete;
  UnitObserver& operator=(const UnitObserver&) = delete;

  void Start();
  // Units to observe whatever they are called, with ".service".
  void SetWatched(std::set<std::string> units);
  // Reads everything again; `done` after the facts have been passed on, changed or not.
  void Read(std::function<void()> done);

  // Reads these units once, and passes them on with their listeners in a change that holds nothing else. They are not
  // observed afterwards. A unit that cannot be read has an `error`.
  void ReportApplications(const JavaListeners& listeners, std::function<void()> done);

  // Reports that the running `unit` fails its health check with this HTTP status. Its log is then read, at most every
  // few seconds, and passed on as its `last_failure`, `starting_log` and `failed_contexts`. The first readings for a
  // new run or a new status follow each other more closely.
  void NoteFailingHealthCheck(const std::string& unit, uint32_t status);
  // Reports that the health check of `unit` got no response. If the unit has been starting for a while, its latest log
  // lines are then read, at most every few seconds, and passed on as its `starting_log` and `failed_contexts`.
  void NoteMissingAnswer(const std::string& unit);

  // Reads the log of the unit's current run, and calls `done` after passing it on as the unit's `recent_log`.
  void ReadRecentLog(const std::string& unit, std::function<void()> done);

  const std::map<std::string, v1::UnitFact>& units() const { return units_; }
  // Says why the last listing has failed, in which case units() may be incomplete. It is empty after one that worked.
  const std::string& list_error() const { return list_error_; }
  // nullptr when it is not observed.
  const v1::UnitFact* Find(const std::string& unit) const;

 private:
  // One pass of listing and reading everything.
  struct Pass {
    std::set<std::string> names;
    std::set<std::string> unread;
    std::vector<std::function<void()>> done;
  };

  struct ApplicationReport {
    v1::HostChange change;
    std::size_t unread = 0;
    std::function<void()> done;
  };

  // Counts how often the log was read while one run has answered its health check with one status.
  struct HealthLogReadings {
    std::string invocation_id;
    uint32_t status = 0;
    int count = 0;
    absl::Time last_at;
  };

  void EndReport(std::list<ApplicationReport>::iterator report);
  void BeginPass();
  void OnListed(absl::StatusOr<std::set<std::string>> listed);
  void OnRead(const std::string& unit, absl::StatusOr<v1::UnitFact> fact);
  void EndPass();
  void SetListError(const std::string& error);
  // Reads one unit outside of a pass; once more where it is asked for again meanwhile.
  void Refresh(const std::string& unit);
  void RefreshSoon(const std::string& unit);
  void OnLost(const std::string& why);
  void OnProperties(const std::string& unit, const std::function<int(v1::UnitFact*)>& read);
  void OnUnit(const std::string& signal, const std::string& unit);
  void RelistSoon();
  void PublishUnknown(const std::string& why, bool even_if_same);
  void Publish(v1::UnitFact fact, bool even_if_same);
  void ReadJournalSoon(const v1::UnitFailure& failure);
  void TakeJournal(v1::UnitFailure failure, const CommandResult& result);
  void TakeStartingLog(const v1::UnitFailure& run, const CommandResult& result);

  Loop& loop_;
  ProcessRunner& processes_;
  const std::function<void(v1::HostChange)> on_change_;
  UnitBus bus_;
  std::string lost_because_ = "systemd has not been asked yet";
  std::string list_error_;
  std::set<std::string> watched_;
  std::map<std::string, v1::UnitFact> units_;
  std::optional<Pass> pass_;
  std::list<ApplicationReport> reports_;
  bool again_ = false;  // asked for while a pass was under way
  std::vector<std::function<void()>> waiting_;
  std::set<std::string> untold_;            // heard of by a signal, and not passed on yet
  std::map<std::string, bool> refreshing_;  // true: once more afterwards
  std::map<std::string, std::unique_ptr<Timer>> refresh_waits_;
  std::map<std::string, std::unique_ptr<Timer>> journal_waits_;
  std::map<std::string, HealthLogReadings> health_log_readings_;
  std::map<std::string, absl::Time> starting_log_read_at_;
  std::unique_ptr<Timer> reconcile_;
  std::unique_ptr<Timer> relist_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_UNIT_OBSERVER_H_
