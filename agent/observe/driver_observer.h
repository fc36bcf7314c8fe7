// Reports the servers of load balancers that are steered by drivers (agent/driver/driver.h).
#ifndef JETTYFLEET_AGENT_OBSERVE_DRIVER_OBSERVER_H_
#define JETTYFLEET_AGENT_OBSERVE_DRIVER_OBSERVER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "agent/driver/driver.h"
#include "agent/loop.h"
#include "agent/observe/server_observer.h"
#include "agent/process.h"

namespace jettyfleet {

// It runs `status` for each backend every few seconds and on request, but never twice at once. Each backend is reported
// as soon as its driver has answered. A request does not wait for a driver that hangs, whose servers have an error.
class DriverObserver final : public ServerObserver {
 public:
  DriverObserver(Loop& loop, ProcessRunner& processes, DriverDirectories directories,
                 std::function<void(v1::HostChange)> on_change);

  void SetWatched(std::vector<v1::WatchedServer> servers) override;
  void Read(std::function<void()> done) override;
  const std::vector<v1::LbServerFact>& servers() const override { return servers_; }

 private:
  using Listing = absl::StatusOr<std::vector<v1::LbServerFact>>;
  using Callbacks = std::vector<std::function<void()>>;

  // A backend stays here once it was watched, so that a running driver can refer to it.
  struct Backend {
    std::string name;
    std::vector<v1::WatchedServer> watched;
    std::vector<v1::LbServerFact> servers;
    // For each server, this holds its count of requests and the reading of the monotonic clock when that was first
    // seen.
    std::map<std::string, std::pair<uint64_t, absl::Duration>> request_counts;
    bool is_running = false;
    bool is_hanging = false;
    // Its driver has answered slowly before, so a slow answer does not mean that it hangs.
    bool is_slow = false;
    // A request that arrives during a run is answered by the next run.
    Callbacks awaiting_this_run;
    Callbacks awaiting_next_run;
    // This is a reading of the monotonic clock.
    absl::Duration last_ended = -absl::InfiniteDuration();
    // This starts the next run, or during a run notices that the driver hangs.
    std::unique_ptr<Timer> timer;
  };

  void RunAfterPause(Backend& backend);
  void Run(Backend& backend);
  void OnHanging(Backend& backend);
  void OnEnded(Backend& backend, const Listing& listed);
  void Publish(Backend& backend, const Listing& listed);
  bool HasOtherBackends(const Backend& backend) const;

  Loop& loop_;
  ProcessRunner& processes_;
  const DriverDirectories directories_;
  const std::function<void(v1::HostChange)> on_change_;
  std::map<std::string, Backend> backends_;
  std::vector<v1::LbServerFact> servers_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_DRIVER_OBSERVER_H_
