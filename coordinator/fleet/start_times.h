// How long an application takes to start, which deadlines have to leave room for.
#ifndef JETTYFLEET_COORDINATOR_FLEET_START_TIMES_H_
#define JETTYFLEET_COORDINATOR_FLEET_START_TIMES_H_

#include <functional>
#include <map>
#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"

namespace jettyfleet {

// Owned by AgentDesk; core thread only. Each node's last start counts, from systemd's beginning to the first answer as
// described, by the node's own clock.
class StartTimes {
 public:
  // By "CLUSTER/RESOURCE/NODE".
  using Times = std::map<std::string, absl::Duration>;
  using Keeper = std::function<void(const std::string& key, absl::Duration took)>;

  // `known`: by an earlier life of the coordinator. `keeper` is told of each new one.
  void Begin(Times known, Keeper keeper);

  // Call this with each report of `host`; `answers` are the health checks in it. `is_first` marks the first report of a
  // connection. A start only counts if the unit was seen before it, because otherwise the application may have been
  // serving for a long time before the answer that arrives here first.
  void Take(const ClusterView& view, const HostView& host,
            const google::protobuf::RepeatedPtrField<v1::HttpFact>& answers, bool is_first);

  // Returns the longest start of each of the cluster's resources that was seen to start.
  std::map<std::string, absl::Duration> Longest(const std::string& cluster) const;

 private:
  Times took_;
  Keeper keeper_;
  // This has the same keys. The start at this time has been measured, or cannot be measured.
  std::map<std::string, absl::Time> settled_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_START_TIMES_H_
