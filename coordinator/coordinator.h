// The coordinator as a whole, but for its process.
#ifndef JETTYFLEET_COORDINATOR_COORDINATOR_H_
#define JETTYFLEET_COORDINATOR_COORDINATOR_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "coordinator/history/history_sweep.h"
#include "coordinator/server/page/page_port.h"

namespace jettyfleet {

struct CoordinatorSettings {
  // This is the file from which the others were read. It need not exist.
  std::string config;
  std::string listen = "0.0.0.0:7411";
  std::string pki = "/etc/jettyfleet/pki";
  std::string deny_list;
  std::string access;  // the access file
  std::string state = "/var/lib/jettyfleet-coordinator";
  std::string host;  // this host's name, where it may be a node of a cluster
  RetentionSettings retention;
  // ADDRESS:PORT for Prometheus; empty: it is not served.
  std::string metrics;
  PageSettings page;
  // jettyfleet-notify's socket.
  std::string notify = "/run/jettyfleet-notify.socket";
  // Clusters that schedules drill at the same time.
  int drills_at_once = 1;
  // When the coordinator is moved to its other host, to see that it can be; empty: never by itself.
  std::string takeover_drill;
  // These are about lines of the settings file that are accepted although `jettyfleet validate` refuses them.
  std::vector<std::string> warnings;
  bool is_run_by_pacemaker = false;
  bool insecure = false;
  // If `feed_watchdog` is set, the core thread calls it several times in `watchdog_timeout`, as long as the coordinator
  // answers on its own port.
  absl::Duration watchdog_timeout;
  std::function<void()> feed_watchdog;
};

// Returns the files and directories that the settings name and a backup has to hold, by the names of the settings.
std::map<std::string, std::string> PathSettingsOf(const CoordinatorSettings& settings);

// Owns everything that the coordinator consists of: its stores, its core and the threads, the desks, and the gRPC
// server.
class Coordinator {
 public:
  // Takes up what an earlier one left unfinished, and listens. An error is one line for the log.
  static absl::StatusOr<std::unique_ptr<Coordinator>> Start(const CoordinatorSettings& settings);

  // An operation under way is a pause for whoever starts next: the journal has it, leases bound it.
  virtual ~Coordinator() = default;

  // On which it listens.
  virtual int port() const = 0;
  // No operation has a cluster, and no backup is being made or sent: a restart is felt by nobody. Not from its own
  // threads.
  virtual bool Idle() = 0;
  // `status` shows these problems until the next call. A new one is logged, and people are notified of it.
  virtual void SetHostProblems(const std::vector<std::string>& problems) = 0;
  // "coordinator UUID of fleet F, epoch N, listening on ADDRESS"
  virtual std::string Words() const = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_COORDINATOR_H_
