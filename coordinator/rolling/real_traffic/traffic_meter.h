// Turns the counters of HAProxy or the nodes, and those of the traffic probe, into the requests that each node got,
// interval by interval.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_TRAFFIC_METER_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_TRAFFIC_METER_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/real_traffic/node_response_meter.h"
#include "coordinator/rolling/real_traffic/probe_share.h"
#include "coordinator/rolling/real_traffic/probe_spread.h"
#include "coordinator/rolling/real_traffic/reading_rounds.h"
#include "coordinator/rolling/real_traffic/slow_answers.h"
#include "coordinator/rolling/real_traffic/traffic_interval.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Returns the servers of `resource` whose responses a connected load balancer counts by status.
std::vector<ServerRef> ServersWithStatuses(const ClusterView& view, const std::string& resource);

// Returns the sum of the response times between two readings of one server, in milliseconds. HAProxy rounds its
// average, so the result can be wrong by kAverageWindow, or by 1 for each response if that is more.
double ResponseTimeBetween(const v1::ClientCount& before, const v1::ClientCount& now);
// HAProxy's `rtime` is the plain mean of a server's first 512 responses. Each later one has a weight of 1/512.
inline constexpr double kAverageWindow = 512;

// An ApplicationTrafficWatch owns one meter, which adds up the counters of all load balancers.
class TrafficMeter {
 public:
  // Call this whenever `view` has changed. It returns an interval about once a second, if possible when all load
  // balancers have just been read again. An interval in which HAProxy was reloaded or an agent has restarted has no
  // counts of real clients.
  std::optional<TrafficInterval> Read(const ClusterView& view, const std::string& resource,
                                      const std::vector<std::string>& nodes, const TrafficView& traffic,
                                      absl::Time now);

  bool is_counted_by_nodes() const { return is_counted_by_nodes_; }
  // Returns why the nodes have not counted all their responses, or "".
  std::string ProblemOfNodes() const { return is_counted_by_nodes_ ? node_meter_.Problem() : ""; }

 private:
  using CountsByServer = std::map<std::string, v1::ClientCount>;

  bool HaveCountersJustArrived(const std::vector<ServerRef>& servers);
  void AddServerCounts(const CountsByServer& before, const std::vector<ServerRef>& servers, TrafficInterval* interval);
  void AddNodeCounts(const ClusterView& view, const std::string& resource, const std::vector<std::string>& nodes,
                     const ProbeShare& probe, TrafficInterval* interval);
  void SubtractProbe(const ProbeShare& probe, const v1::TrafficDescription& described, bool spreads_each_client,
                     TrafficInterval* interval);

  bool is_counted_by_nodes_ = false;
  NodeResponseMeter node_meter_;
  ProbeSpread probe_spread_;
  ReadingRounds rounds_of_balancers_;
  absl::Time interval_began_at_ = absl::InfinitePast();
  // These two were read when the present interval began.
  CountsByServer server_counts_;
  ProbeCounts probe_counts_;
  // Each server had so many open requests then.
  std::map<std::string, uint32_t> open_requests_;
  std::map<std::string, SlowAnswerDetector> slow_answers_by_node_;
  // These two show whether the probe's requests pass through these servers at all.
  double all_requests_ = 0;
  double probe_requests_ = 0;
  // The probe had counted these failures in the previous interval, and HAProxy had not yet.
  double early_4xx_ = 0;
  double early_5xx_ = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_TRAFFIC_METER_H_
