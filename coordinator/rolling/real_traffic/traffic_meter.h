// Turns HAProxy's counters into the requests that real clients sent to each node, interval by interval.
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
#include "coordinator/rolling/real_traffic/probe_share.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// HAProxy and the probe are not read at the same instant. `requests` and `time_ms` of a single interval can therefore
// be too high or even negative, which the next interval makes up for.
struct RealTraffic {
  double requests = 0;
  double status_4xx = 0;
  // This includes requests that got no complete response.
  double status_5xx = 0;
  // This is the sum of the response times.
  double time_ms = 0;

  void Add(const RealTraffic& other);
};

struct NodeTraffic {
  RealTraffic real;
  // This exceeds `real.requests` if it is uncertain which nodes got the probe's requests.
  double requests_at_most = 0;
  // This is HAProxy's moving average at the end of the interval.
  double average_ms = 0;
  // The node is in maintenance at every load balancer.
  bool is_disabled = true;
  bool is_down = true;
};

struct TrafficInterval {
  absl::Duration length;
  std::map<std::string, NodeTraffic> nodes;
  double probe_requests = 0;
  // This is false if an agent is too old to report 4xx and response times.
  bool has_details = true;
};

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
  // Call this whenever `view` has changed. It returns an interval if all load balancers have just been read again, but
  // at most about once a second. An interval in which HAProxy was reloaded is dropped.
  std::optional<TrafficInterval> Read(const ClusterView& view, const std::string& resource, const TrafficView& traffic,
                                      absl::Time now);

 private:
  struct Reading {
    absl::Time at = absl::InfinitePast();
    std::map<std::string, v1::ClientCount> by_server;
    ProbeCounts probe;
  };

  TrafficInterval IntervalBetween(const Reading& before, const Reading& now, ProbeShare probe,
                                  const std::vector<ServerRef>& servers);

  absl::Time counters_read_at_ = absl::InfinitePast();
  Reading last_;
  // These two show whether the probe's requests pass through these servers at all.
  double all_requests_ = 0;
  double probe_requests_ = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_TRAFFIC_METER_H_
